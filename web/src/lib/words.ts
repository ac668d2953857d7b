/** Small numbers as words, and other things that sentences are made of. */

const NUMBERS = ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six', 'Seven', 'Eight', 'Nine', 'Ten', 'Eleven', 'Twelve'];
const ORDINALS = [
  '',
  'first',
  'second',
  'third',
  'fourth',
  'fifth',
  'sixth',
  'seventh',
  'eighth',
  'ninth',
  'tenth',
  'eleventh',
  'twelfth',
];

/** As a sentence begins. */
export function capital(count: number): string {
  return NUMBERS[count] ?? String(count);
}

/** Within a sentence. */
export function number(count: number): string {
  return capital(count).toLowerCase();
}

export function ordinal(count: number): string {
  return ORDINALS[count] ?? `${count}th`;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** Several names as one part of a sentence. */
export function list(names: readonly (string | number)[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** A refusal of a concealed operation has "…" for each name: whoever asked knows which. */
export function unblanked(refusal: string): string {
  return refusal
    .replace(/the (room|name) "…"/g, 'this $1')
    .replace('the key …', 'this person')
    .replace('a room "…"', 'such a room')
    .replace('no room "…"', 'no such room');
}

/** What a replica says, as a sentence of its own; nothing stays nothing. */
export function sentence(text: string): string {
  return text === '' ? '' : `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

/** What everybody is to know before they write. */
export function readAlong(machines = 4): string {
  const them = machines === 1 ? 'the machine' : `one of the ${number(machines)} machines`;
  return `Not encrypted yet: whoever runs ${them} can read along.`;
}
