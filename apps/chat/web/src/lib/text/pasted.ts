/**
 * Cleans links, codes and public identities that have passed through a messenger, a mail program or
 * an editor. This mirrors `crates/support/text/src/pasted.rs`.
 */

/** The most text that is cleaned. */
const MAX_CHARACTERS = 65_536;
const ENTITIES: Record<string, string> = { quot: '"', gt: '>', lt: '<', nbsp: ' ' };

const percentDecoded = (text: string): string =>
  text.replace(/(?:%[\da-f]{2})+/gi, (escapes) =>
    new TextDecoder('utf-8', { ignoreBOM: true }).decode(
      Uint8Array.from(escapes.slice(1).split('%'), (digits) => parseInt(digits, 16)),
    ),
  );

/**
 * Undoes percent-encoding, Markdown and HTML escapes, and typographic substitutions. Each line
 * break or invisible character becomes one space, together with a `=` before it and the quoting
 * marks or indentation after it.
 */
export function clean(text: string): string {
  return percentDecoded(percentDecoded(percentDecoded(text.slice(0, MAX_CHARACTERS))))
    .replace(/&(quot|gt|lt|nbsp);/g, (_, name: string) => ENTITIES[name] ?? '')
    .replace(/(\\["\\])|\\/g, '$1')
    .replace(/[\u2010-\u2015\u2212]/g, '-')
    .replace(/[\u201c-\u201f«»\u2033]/g, '"')
    .replace(/\P{ASCII}/gu, (sign) => (/\P{ASCII}/u.test(sign.normalize('NFKC')) ? sign : sign.normalize('NFKC')))
    .replace(/(=?[\s>|\u2502\p{Cc}\p{Default_Ignorable_Code_Point}])+/gu, ' ');
}
