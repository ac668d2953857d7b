/** Stores each room's draft, so that a reload does not lose unsent text. */

import { isInstalled } from '../browser/home-screen.ts';
import type { PollForm } from '../polls/form.ts';
import { scoped } from '../storage/scope.ts';

type Drafts = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>;
/** A draft's text, and the index of the message that it replies to. */
export type Written = { text: string; reply: number | null };
/**
 * An unfinished edit of one of the user's messages. `isOpen` is false while the user writes a reply
 * instead.
 */
export type Edit = { index: number; text: string; isOpen: boolean };

const textPlace = (room: string) => scoped(`outvote.draft.${room}`);
const replyPlace = (room: string) => scoped(`outvote.reply.${room}`);
const editPlace = (room: string) => scoped(`outvote.edit.${room}`);
const pollPlace = (room: string) => scoped(`outvote.poll-draft.${room}`);

const KINDS = ['draft', 'draft-told', 'reply', 'open-room', 'poll-draft'];

const draftNamesIn = (store: Storage) =>
  Object.keys(store).filter((name) => KINDS.some((kind) => name.startsWith(scoped(`outvote.${kind}.`))));

/**
 * Each tab has its own drafts. Those of the installed app must outlive its window, which a phone
 * closes without asking. Edits never do, because they contain the decrypted text of a sent message.
 */
export const draftStore = (): Storage => (isInstalled() ? localStorage : sessionStorage);

/** Deletes this tab's state and the installed app's drafts, when the browser loses its user. */
export function clearDrafts(): void {
  draftNamesIn(localStorage).forEach((name) => localStorage.removeItem(name));
  sessionStorage.clear();
}

/**
 * Moves a window's drafts to the installed app's storage. They were typed in an earlier version, or
 * in the tab that became the app's window.
 */
export function moveDraftsToInstalledApp(): void {
  for (const name of isInstalled() ? draftNamesIn(sessionStorage) : []) {
    localStorage.setItem(name, sessionStorage.getItem(name) ?? '');
    sessionStorage.removeItem(name);
  }
}

/** H40: drops the edits and the replies' targets, once after the chat has moved to `cluster`. */
export function detachDrafts(cluster: string, store: Storage): void {
  if (store.getItem(scoped('outvote.moved')) !== cluster) {
    Object.keys(store)
      .filter((name) => name.startsWith(replyPlace('')) || name.startsWith(editPlace('')))
      .forEach((name) => store.removeItem(name));
    keep(scoped('outvote.moved'), cluster, store);
  }
}

export function readDraft(room: string, store: Drafts): Written {
  const reply = store.getItem(replyPlace(room));
  return { text: store.getItem(textPlace(room)) ?? '', reply: reply === null ? null : Number(reply) };
}

export function saveDraft(room: string, { text, reply }: Written, store: Drafts): void {
  keep(textPlace(room), text, store);
  keep(replyPlace(room), reply === null ? '' : String(reply), store);
}

export function readEdit(room: string, store: Drafts): Edit | null {
  const [, index, state, text = ''] = /^(\d+) (open|aside) (.*)$/s.exec(store.getItem(editPlace(room)) ?? '') ?? [];
  return index === undefined ? null : { index: Number(index), text, isOpen: state === 'open' };
}

export function saveEdit(room: string, edit: Edit | null, store: Drafts): void {
  keep(editPlace(room), edit === null ? '' : `${edit.index} ${edit.isOpen ? 'open' : 'aside'} ${edit.text}`, store);
}

/** Returns the poll that the user has begun in this room, and neither sent nor cancelled. */
export function readPollDraft(room: string, store: Drafts): PollForm | null {
  return JSON.parse(store.getItem(pollPlace(room)) ?? 'null') as PollForm | null;
}

export function savePollDraft(room: string, form: PollForm | null, store: Drafts): void {
  keep(pollPlace(room), form === null ? '' : JSON.stringify(form), store);
}

/** The room that this tab had open last. `person` is the user's key. */
export function readOpenRoom(person: string, store: Drafts): string | null {
  return store.getItem(scoped(`outvote.open-room.${person}`));
}

/** An empty name clears the stored room. */
export function saveOpenRoom(person: string, room: string, store: Drafts): void {
  keep(scoped(`outvote.open-room.${person}`), room, store);
}

function keep(place: string, value: string, store: Drafts): void {
  try {
    if (value === '') {
      store.removeItem(place);
    } else {
      store.setItem(place, value);
    }
  } catch {
    // The storage is full, so the draft will not survive a reload.
  }
}
