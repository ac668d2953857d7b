/**
 * Builds a room's visible rows from its entries. Edits, reactions and deletions modify messages and
 * get no rows of their own. The result is the same if entries arrive out of order or twice. This
 * mirrors the command-line client's `Timeline` and uses the same test vectors.
 */

import { hasEditTag, isTag, isTaggedEdit, pollSummary, readPoll, votedPoll } from '../polls/format.ts';
import { bareEmoji } from '../text/emoji-comparison.ts';
import {
  type Changed,
  type Content,
  decodeContent,
  type File,
  FIRST_NOTE,
  type MessageAddress,
  type Names,
  type Poll,
  type Text,
} from './content.ts';
import type { Entry } from './entries.ts';
import { conversationOrder, messageId, NAME_DELAY_US, NAME_REACH } from './order.ts';

/** How long after posting an author may edit a message. */
const EDIT_US = 24 * 3_600 * 1_000_000;
/** U5: a message counts as delayed if it was confirmed this long after it was written. */
export const DELAYED_US = 120_000_000;
const MAX_SYMBOL_BYTES = 64;

export type Reaction = { symbol: string; keys: readonly string[] };
export type MessageItem = {
  kind: 'message';
  index: number;
  author: string;
  key: string;
  timeUs: number;
  /** The original time of an imported message. */
  originalTimeUs: number | null;
  /** The original author of an imported message, as claimed by the importing user. */
  nick?: string;
  /** For a delayed message, when its author claims to have written it. */
  writtenUs?: number;
  text: string;
  /** The text before all edits, unless that is erased. */
  firstText: string;
  /** G93: set if an edit has erased the original text. */
  isErased?: true;
  /** The index of the edit that has the message's text, if it is loaded. */
  lastEdit?: number;
  isEdited: boolean;
  isDeleted: boolean;
  /** The name of the user who deleted the message, if known. */
  deletedBy: string | null;
  reply: number | null;
  /** The ID of the quoted message, if that was unconfirmed. `reply` is set while it is loaded. */
  quoted?: string | undefined;
  /** U17: if the message has moved down, the highest index among the rows above it. */
  below?: number;
  file: File | null;
  /** Set for a valid poll, whose `text` is then its question and its choices. */
  poll?: Poll;
  /** For a poll, the index of the newest entry with its vote tag that has been loaded. */
  lastVote?: number | undefined;
  reactions: readonly Reaction[];
  notify: readonly string[];
  /** The message that this message reports to a moderator. */
  reported: MessageAddress | null;
  /** True if this version of the web app does not know the content's kind. */
  isUnknown: boolean;
};
export type ChangeItem = Omit<Changed, 'kind'> & { kind: 'change'; index: number; author: string; key: string; timeUs: number };
export type RenamingItem = { kind: 'renaming'; title: string; index: number; author: string; key: string; timeUs: number };
export type Item = MessageItem | ChangeItem | RenamingItem;

type Known = { entry: Entry; content: Content; id?: string };
type Effect = { kind: 'edit' | 'reaction' | 'hidden'; index: number };

const isEffect = (content: Content): content is Content & Effect => ['edit', 'reaction', 'hidden'].includes(content.kind);

export class Timeline {
  readonly #known = new Map<number, Known>();
  /**
   * The edits, reactions and deletions, keyed by their target's index and then by their own index.
   */
  readonly #effects = new Map<number, Map<number, Known>>();
  readonly #view = new Map<number, Item>();
  /**
   * The rows to rebuild on the next read. Rebuilding is lazy, because a row may change many times
   * first.
   */
  readonly #changed = new Set<number>();
  #items: readonly Item[] | null = [];
  /** The texts that name other messages. */
  readonly #naming = new Map<number, Names>();
  /** The indexes of the texts with each ID. A text is hashed only once an ID is looked up. */
  readonly #byId = new Map<string, number[]>();
  readonly #unhashed = new Set<number>();
  /** The index of each poll's newest vote. */
  readonly #lastVotes = new Map<number, number>();

  take(entry: Entry): void {
    const known = this.#known.get(entry.index);
    if (known !== undefined && (known.entry.isHidden || !entry.isHidden)) {
      return;
    }
    this.drop(entry.index);
    const poll = votedPoll(entry);
    if (poll !== null) {
      // G81: a vote is not a reaction, and is counted only from the response to the `Poll` query.
      this.#lastVotes.set(poll, Math.max(entry.index, this.#lastVotes.get(poll) ?? 0));
      this.#changed.add(poll);
      return;
    } else if (isTaggedEdit(entry)) {
      return;
    }
    const content = entry.isHidden ? contentOfHidden(entry.content) : decodeContent(entry.content);
    const one = { entry, content };
    this.#known.set(entry.index, one);
    if (content.kind === 'text' && !entry.isHidden) {
      this.#unhashed.add(entry.index);
      if (content.names !== undefined && (content.names.after.length > 0 || content.names.quoted !== null)) {
        this.#naming.set(entry.index, content.names);
      }
    }
    if (isEffect(content)) {
      const effects = this.#effects.get(content.index) ?? new Map<number, Known>();
      this.#effects.set(content.index, effects.set(entry.index, one));
      this.#change(content.index);
    }
  }

  /** Removes an entry and undoes its effects. */
  drop(index: number): void {
    const { content, id = '' } = this.#known.get(index) ?? {};
    const sameId = this.#byId.get(id)?.filter((other) => other !== index) ?? [];
    void (sameId.length > 0 ? this.#byId.set(id, sameId) : this.#byId.delete(id));
    [this.#known, this.#naming, this.#unhashed].forEach((table) => table.delete(index));
    if (content !== undefined && isEffect(content)) {
      this.#effects.get(content.index)?.delete(index);
      this.#change(content.index);
    }
    this.#change(index);
  }

  /** Returns all rows in the order of their display. The array stays the same until one changes. */
  items(): readonly Item[] {
    this.#renew();
    this.#items ??= this.#inOrder([...this.#view.values()].sort((a, b) => a.index - b.index));
    return this.#items;
  }

  /** U17: moves each text below those that it names. */
  #inOrder(items: readonly Item[]): readonly Item[] {
    const named = new Map<number, number[]>();
    for (const [index, { after }] of this.#naming) {
      named.set(index, this.#isDeleted(index) ? [] : after.flatMap((id) => this.find(id, index) ?? []));
    }
    if (![...named].some(([index, names]) => names.some((name) => name > index))) {
      return items;
    }
    let below = -1;
    const indexes = items.map(({ index }) => index);
    return conversationOrder(indexes, (index) => named.get(index) ?? []).flatMap((index) => {
      const item = this.#view.get(index) ?? [];
      below = Math.max(below, index);
      return index < below ? { ...(item as MessageItem), below } : item;
    });
  }

  /** Returns the index of the first text with this ID that the entry at `from` can name. */
  find(id: string, from: number): number | undefined {
    this.#unhashed.forEach((index) => this.idOf(index));
    const timeOf = (index: number) => this.#known.get(index)?.entry.timeUs ?? 0;
    const isNear = (index: number) => Math.abs(index - from) <= NAME_REACH && timeOf(index) - timeOf(from) <= NAME_DELAY_US;
    const found = this.#byId.get(id)?.filter((index) => isNear(index) && !this.#isDeleted(index));
    return found?.length ? Math.min(...found) : undefined;
  }

  /** U16: returns true if a text names a message that is missing, and so may still move down. */
  mayMove(index: number): boolean {
    return !this.#isDeleted(index) && this.#naming.get(index)?.after.some((id) => this.find(id, index) === undefined) === true;
  }

  /** Returns the ID of a text. */
  idOf(index: number): string | undefined {
    const known = this.#known.get(index);
    if (known !== undefined && this.#unhashed.delete(index)) {
      known.id = messageId(known.entry);
      this.#byId.set(known.id, [...(this.#byId.get(known.id) ?? []), index]);
    }
    return known?.id;
  }

  #isDeleted(index: number): boolean {
    return this.#effects.has(index) && this.#effectsOn(index).some(({ content }) => content.kind === 'hidden');
  }

  /** Returns the indexes of all edits of a message, including invalid edits. */
  editsOf(index: number): number[] {
    return this.#effectsOn(index).flatMap(({ entry, content }) => (content.kind === 'edit' ? entry.index : []));
  }

  item(index: number): Item | undefined {
    this.#renew();
    return this.#view.get(index);
  }

  /**
   * Returns the edits, reactions and deletions of a message, except those that were themselves
   * deleted.
   */
  #effectsOn(index: number): Known[] {
    const effects = [...(this.#effects.get(index)?.values() ?? [])].sort((a, b) => a.entry.index - b.entry.index);
    const isTakenBack = (done?: Map<number, Known>) =>
      done !== undefined && [...done.values()].some(({ content }) => content.kind === 'hidden');
    return effects.filter(({ entry }) => !isTakenBack(this.#effects.get(entry.index)));
  }

  /**
   * Marks a row for rebuilding. If the entry is an edit, reaction or deletion, also marks its
   * target.
   */
  #change(index: number): void {
    const content = this.#known.get(index)?.content;
    this.#changed.add(index);
    if (content !== undefined && isEffect(content)) {
      this.#changed.add(content.index);
    }
  }

  #renew(): void {
    // A quoted message may have been loaded or deleted since.
    for (const [index, { quoted }] of this.#changed.size > 0 ? this.#naming : []) {
      if (quoted !== null) {
        this.#changed.add(index);
      }
    }
    for (const index of this.#changed) {
      const one = this.#known.get(index);
      const item = one === undefined ? null : this.#toItem(one);
      if (item !== null) {
        this.#view.set(index, item);
        this.#items = null;
      } else if (this.#view.delete(index)) {
        this.#items = null;
      }
    }
    this.#changed.clear();
  }

  #toItem({ entry, content }: Known): Item | null {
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
          : { ...this.#message(entry, { kind: 'text', text: '', reply: null, originalTimeUs: null }), isUnknown: true };
      default:
        return null;
    }
  }

  #message(entry: Entry, body: Text | File): MessageItem {
    const { index, author, key, timeUs, notify } = entry;
    const effects = this.#effectsOn(index);
    const hidden = effects.find(({ content }) => content.kind === 'hidden');
    const isDeleted = entry.isHidden || hidden !== undefined;
    const poll = readPoll(entry, body);
    // G78: a poll cannot be edited.
    const edits = effects.filter(
      (one) =>
        poll === null &&
        one.content.kind === 'edit' &&
        one.entry.key === key &&
        one.entry.timeUs - timeUs <= EDIT_US &&
        (one.content.text !== '' || body.kind === 'file'),
    );
    const edit = edits.at(-1);
    const firstText = poll === null ? body.text : pollSummary(poll);
    const text = edit?.content.kind === 'edit' ? edit.content.text : firstText;
    const writtenUs = (body.kind === 'text' && !isDeleted ? body.writtenUs : undefined) ?? timeUs;
    const quoted = isDeleted || body.reply !== null ? null : (this.#naming.get(index)?.quoted ?? null);
    return {
      kind: 'message',
      index,
      author,
      key,
      timeUs,
      originalTimeUs: isDeleted ? null : body.originalTimeUs,
      ...(body.nick !== undefined && !isDeleted && { nick: body.nick }),
      ...(timeUs - writtenUs > DELAYED_US && { writtenUs }),
      text: isDeleted ? '' : text,
      firstText: isDeleted ? '' : firstText,
      ...(hasEditTag(notify) && { isErased: true as const }),
      ...(edit !== undefined && !isDeleted && { lastEdit: edit.entry.index }),
      isEdited: !isDeleted && (edit !== undefined || hasEditTag(notify)),
      isDeleted,
      deletedBy: hidden?.entry.author ?? null,
      reply: isDeleted ? null : quoted === null ? body.reply : (this.find(quoted, index) ?? null),
      ...(quoted !== null && { quoted }),
      file: body.kind === 'file' && !isDeleted ? body : null,
      ...(poll !== null && !isDeleted && { poll, lastVote: this.#lastVotes.get(index) }),
      reactions: isDeleted ? [] : reactions(effects),
      notify: isDeleted
        ? []
        : [...new Set([...notify, ...edits.flatMap((one) => one.entry.notify)])].filter((one) => !isTag(one)),
      reported: body.kind === 'text' && !isDeleted ? (body.reported ?? null) : null,
      isUnknown: false,
    };
  }
}

/**
 * Returns placeholder content for a deleted entry, of which only the kind remains. Deleted
 * reactions and edits get no row.
 */
function contentOfHidden(kind: string): Content {
  const isMessage = !['01', '02', '05'].includes(kind) && Number.parseInt(kind || '0', 16) < FIRST_NOTE;
  return isMessage ? { kind: 'text', text: '', reply: null, originalTimeUs: null } : { kind: 'unknown', isNote: true };
}

/**
 * Groups a message's reactions by emoji. Only each user's last reaction with an emoji counts, and
 * those reactions determine the order. Each emoji is shown in its longest spelling.
 */
function reactions(effects: readonly Known[]): Reaction[] {
  const last = new Map<string, { symbol: string; key: string; isOn: boolean }>();
  for (const { entry, content } of effects) {
    if (
      content.kind === 'reaction' &&
      bareEmoji(content.symbol) !== '' &&
      // A UTF-16 code unit needs at most three bytes in UTF-8, so short strings need not be
      // encoded.
      (3 * content.symbol.length <= MAX_SYMBOL_BYTES || new TextEncoder().encode(content.symbol).length <= MAX_SYMBOL_BYTES)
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
