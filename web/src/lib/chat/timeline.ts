/**
 * A room as people see it, made of its entries. Edits, reactions and deletions change messages, and
 * are no rows of their own. Entries may come in any order, also twice: the view is the same. The
 * mirror of the terminal's `Timeline`, with the same test vectors.
 */

import { bareEmoji } from '../emoji-comparison.ts';
import { type Changed, type Content, decodeContent, type File, FIRST_NOTE, type LineAddress, type Text } from './content.ts';
import type { Entry } from './entries.ts';

/** How long authors may change what they wrote. */
const EDIT_US = 24 * 3_600 * 1_000_000;
const MOST_SYMBOL_BYTES = 64;

export type Reaction = { symbol: string; keys: readonly string[] };
export type MessageItem = {
  kind: 'message';
  index: number;
  author: string;
  key: string;
  timeUs: number;
  /** When it was said elsewhere, of what was imported. */
  saidUs: number | null;
  /** Who said it there, by the word of its author. */
  nick?: string;
  text: string;
  /** The text before all edits. */
  firstText: string;
  isEdited: boolean;
  isDeleted: boolean;
  /** The name of who deleted it, once that is known. */
  deletedBy: string | null;
  reply: number | null;
  file: File | null;
  reactions: readonly Reaction[];
  notify: readonly string[];
  /** The message that it reports to a moderator. */
  reported: LineAddress | null;
  /** Of a kind that this version does not know. */
  isUnknown: boolean;
};
export type ChangeItem = Omit<Changed, 'kind'> & { kind: 'change'; index: number; author: string; key: string; timeUs: number };
export type RenamingItem = { kind: 'renaming'; title: string; index: number; author: string; key: string; timeUs: number };
export type Item = MessageItem | ChangeItem | RenamingItem;

type Known = { entry: Entry; content: Content };
type Effect = { kind: 'edit' | 'reaction' | 'hidden'; index: number };

const isEffect = (content: Content): content is Content & Effect => ['edit', 'reaction', 'hidden'].includes(content.kind);

export class Timeline {
  readonly #known = new Map<number, Known>();
  /** What edits, reactions and deletions there are for an index, by their own. */
  readonly #effects = new Map<number, Map<number, Known>>();
  readonly #view = new Map<number, Item>();
  /** Rows to be made anew once somebody looks: much may be done to one before that. */
  readonly #changed = new Set<number>();
  #items: readonly Item[] | null = [];

  take(entry: Entry): void {
    const known = this.#known.get(entry.index);
    if (known !== undefined && (known.entry.isHidden || !entry.isHidden)) {
      return;
    }
    this.drop(entry.index);
    const content = entry.isHidden ? contentOfHidden(entry.content) : decodeContent(entry.content);
    const one = { entry, content };
    this.#known.set(entry.index, one);
    if (isEffect(content)) {
      const effects = this.#effects.get(content.index) ?? new Map<number, Known>();
      this.#effects.set(content.index, effects.set(entry.index, one));
      this.#change(content.index);
    }
  }

  /** Forgets an entry, as if it had never come. */
  drop(index: number): void {
    const content = this.#known.get(index)?.content;
    this.#known.delete(index);
    if (content !== undefined && isEffect(content)) {
      this.#effects.get(content.index)?.delete(index);
      this.#change(content.index);
    }
    this.#change(index);
  }

  /** All rows, by index. The same array until something changes. */
  items(): readonly Item[] {
    this.#renew();
    this.#items ??= [...this.#view.values()].sort((a, b) => a.index - b.index);
    return this.#items;
  }

  /** The indexes of all edits of a message, also those that do not count. */
  editsOf(index: number): number[] {
    return this.#effectsOn(index).flatMap(({ entry, content }) => (content.kind === 'edit' ? entry.index : []));
  }

  item(index: number): Item | undefined {
    this.#renew();
    return this.#view.get(index);
  }

  /** What people did to a message, but for what was taken back. */
  #effectsOn(index: number): Known[] {
    const effects = [...(this.#effects.get(index)?.values() ?? [])].sort((a, b) => a.entry.index - b.entry.index);
    const isTakenBack = (done?: Map<number, Known>) =>
      done !== undefined && [...done.values()].some(({ content }) => content.kind === 'hidden');
    return effects.filter(({ entry }) => !isTakenBack(this.#effects.get(entry.index)));
  }

  /** What stands here changed, or what was done to it; and so did what this was done to. */
  #change(index: number): void {
    const content = this.#known.get(index)?.content;
    this.#changed.add(index);
    if (content !== undefined && isEffect(content)) {
      this.#changed.add(content.index);
    }
  }

  #renew(): void {
    for (const index of this.#changed) {
      const one = this.#known.get(index);
      const item = one === undefined ? null : this.#made(one);
      if (item !== null) {
        this.#view.set(index, item);
        this.#items = null;
      } else if (this.#view.delete(index)) {
        this.#items = null;
      }
    }
    this.#changed.clear();
  }

  #made({ entry, content }: Known): Item | null {
    const { index, author, key, timeUs } = entry;
    switch (content.kind) {
      case 'changed':
        return { ...content, kind: 'change', index, author, key, timeUs };
      case 'renamed':
        return { kind: 'renaming', title: content.title, index, author, key, timeUs };
      case 'text':
      case 'file':
        return this.#message(entry, content);
      case 'unknown':
        return content.isNote
          ? null
          : { ...this.#message(entry, { kind: 'text', text: '', reply: null, saidUs: null }), isUnknown: true };
      default:
        return null;
    }
  }

  #message(entry: Entry, said: Text | File): MessageItem {
    const { index, author, key, timeUs, notify } = entry;
    const effects = this.#effectsOn(index);
    const hidden = effects.find(({ content }) => content.kind === 'hidden');
    const isDeleted = entry.isHidden || hidden !== undefined;
    const edits = effects.filter(
      (one) =>
        one.content.kind === 'edit' &&
        one.entry.key === key &&
        one.entry.timeUs - timeUs <= EDIT_US &&
        (one.content.text !== '' || said.kind === 'file'),
    );
    const edit = edits.at(-1);
    const text = edit?.content.kind === 'edit' ? edit.content.text : said.text;
    return {
      kind: 'message',
      index,
      author,
      key,
      timeUs,
      saidUs: isDeleted ? null : said.saidUs,
      ...(said.nick !== undefined && !isDeleted && { nick: said.nick }),
      text: isDeleted ? '' : text,
      firstText: isDeleted ? '' : said.text,
      isEdited: !isDeleted && edit !== undefined,
      isDeleted,
      deletedBy: hidden?.entry.author ?? null,
      reply: isDeleted ? null : said.reply,
      file: said.kind === 'file' && !isDeleted ? said : null,
      reactions: isDeleted ? [] : reactions(effects),
      notify: isDeleted ? [] : [...new Set([...notify, ...edits.flatMap((one) => one.entry.notify)])],
      reported: said.kind === 'text' && !isDeleted ? (said.reported ?? null) : null,
      isUnknown: false,
    };
  }
}

/** Of what was hidden its kind is left: a reaction or an edit leaves no row behind. */
function contentOfHidden(kind: string): Content {
  const isMessage = !['01', '02', '05'].includes(kind) && Number.parseInt(kind || '0', 16) < FIRST_NOTE;
  return isMessage ? { kind: 'text', text: '', reply: null, saidUs: null } : { kind: 'unknown', isNote: true };
}

/**
 * Per person and sign the last one counts. Signs and people stand in the order of those that do,
 * and a sign in its fullest form.
 */
function reactions(effects: readonly Known[]): Reaction[] {
  const last = new Map<string, { symbol: string; key: string; isOn: boolean }>();
  for (const { entry, content } of effects) {
    if (
      content.kind === 'reaction' &&
      bareEmoji(content.symbol) !== '' &&
      // A unit of a string takes three bytes at most.
      (3 * content.symbol.length <= MOST_SYMBOL_BYTES || new TextEncoder().encode(content.symbol).length <= MOST_SYMBOL_BYTES)
    ) {
      const name = `${entry.key} ${bareEmoji(content.symbol)}`;
      last.delete(name);
      last.set(name, { symbol: content.symbol, key: entry.key, isOn: content.isOn });
    }
  }
  const signs = new Map<string, { symbol: string; keys: string[] }>();
  for (const { symbol, key } of [...last.values()].filter(({ isOn }) => isOn)) {
    const sign = signs.get(bareEmoji(symbol)) ?? { symbol, keys: [] };
    sign.keys.push(key);
    sign.symbol = symbol.length > sign.symbol.length ? symbol : sign.symbol;
    signs.set(bareEmoji(symbol), sign);
  }
  return [...signs.values()];
}
