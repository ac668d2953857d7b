/**
 * Synchronises notification preferences and drafts between the user's devices. They are sent as
 * encrypted messages in the user's direct message room with themselves (the "notebook"). Local
 * changes that have not been sent yet are never overwritten.
 *
 * Read positions travel as read marks (U34), which cost no block. A device with an earlier release
 * still writes them as notes, so those are read here.
 */

import { linesOf, type Note, notesIn } from '../../lib/devices/notes.ts';
import { draftStore, saveDraft, readDraft, type Written } from '../../lib/chat/drafts.ts';
import { LEVELS } from '../../lib/notifications/preferences.ts';
import { saveSetting, readSetting } from '../../lib/storage/settings.ts';
import { scoped } from '../../lib/storage/scope.ts';
import { coalesced } from 'outvote-client/browser';
import type { Chat } from '../chat.svelte.ts';
import { notificationSettings } from '../notification-settings.svelte.ts';

const POLL_MS = 2_000;
/**
 * An update is sent after `QUIET_MS` without changes, and at least `PAUSE_MS` after the previous
 * one.
 */
const QUIET_MS = 10_000;
const PAUSE_MS = 30_000;
const NO_DRAFT: Written = { text: '', reply: null };

/**
 * The synchronised state: the latest note of each kind for each room, and the index of the last
 * notebook entry read.
 */
type Published = { last: number; notes: Map<string, Note> };

const nameOf = (kind: Note['kind'], room: string) => `${kind} ${room}`;
const spelled = ({ text, reply }: Written) => JSON.stringify(text === '' ? NO_DRAFT : { text, reply });
const levelIn = (room: string) => LEVELS.indexOf(notificationSettings.chosenLevel(room));

function valueOf({ notes }: Published, kind: 'read' | 'preference', room: string): number {
  const note = notes.get(nameOf(kind, room));
  return note?.kind === 'read' ? note.next : note?.kind === 'preference' ? note.level : 0;
}

export class DeviceSync {
  readonly #chat: Chat;
  /**
   * The freshness mark and key count at the last read of the notebook, used to skip redundant
   * reads.
   */
  #read = '';
  #waiting = { notes: '', sinceMs: 0 };
  #wroteMs = -Infinity;

  constructor(chat: Chat) {
    this.#chat = chat;
    setInterval(() => void this.#poll(), POLL_MS);
    // Send updates when the tab loses focus, because the user may be switching to another device.
    const leave = () => this.#write(this.#unpublished());
    addEventListener('blur', leave);
    document.addEventListener('visibilitychange', () => document.visibilityState === 'hidden' && leave());
    void this.#poll();
  }

  /** Loads the synchronised state from `localStorage`, which all tabs share. */
  #load(): Published {
    const kept = readSetting(this.#chat.devices.place('notebook')) as { last: number; notes: Note[] } | null;
    return { last: kept?.last ?? -1, notes: new Map(kept?.notes.map((note) => [nameOf(note.kind, note.room), note])) };
  }

  #save({ last, notes }: Published): void {
    saveSetting(this.#chat.devices.place('notebook'), { last, notes: [...notes.values()] });
  }

  /**
   * Returns the storage key for the draft that this tab last sent or received. It is stored with
   * the drafts.
   */
  #agreedPlace(room: string): string {
    return scoped(`outvote.draft-told.${room}`);
  }

  #agreed(room: string): string {
    return draftStore().getItem(this.#agreedPlace(room)) ?? spelled(NO_DRAFT);
  }

  readonly #poll = coalesced(async () => {
    const { encryption, source, isOutside } = this.#chat;
    if (isOutside) {
      return;
    }
    const state = `${source.mark} ${encryption.known(encryption.notebook)?.keys.size}`;
    if (state !== this.#read) {
      const found = await encryption.notes(this.#load().last).catch(() => null);
      if (found === null) {
        return;
      }
      this.#read = state;
      this.#take(found.contents.flatMap(notesIn), found.last);
    }
    this.#showDrafts();
    const notes = this.#unpublished();
    const nowMs = performance.now();
    if (JSON.stringify(notes) !== this.#waiting.notes) {
      this.#waiting = { notes: JSON.stringify(notes), sinceMs: nowMs };
    }
    // Report a cleared draft at once, so that the user does not send it again from another device.
    const isUrgent = notes.some((note) => note.kind === 'draft' && note.text === '');
    if (isUrgent || (nowMs - this.#waiting.sinceMs >= QUIET_MS && nowMs - this.#wroteMs >= PAUSE_MS)) {
      this.#write(notes);
    }
  });

  #take(notes: readonly Note[], last: number): void {
    const published = this.#load();
    const { rooms } = this.#chat;
    // Another tab may have processed these notes already.
    if (last <= published.last) {
      return;
    }
    for (const note of notes) {
      const { kind, room } = note;
      if (kind === 'preference' && levelIn(room) === valueOf(published, kind, room)) {
        notificationSettings.savePreference(room, LEVELS[note.level]);
      } else if (kind === 'read' && note.next > valueOf(published, kind, room)) {
        // This device's own notes are already in `published`, and must not remove its "New" line.
        rooms.readElsewhere(room, note.next);
      } else if (kind === 'read') {
        rooms.reading.markRead(room, note.next);
      }
      if (kind !== 'read' || note.next > valueOf(published, kind, room)) {
        published.notes.set(nameOf(kind, room), note);
      }
    }
    this.#save({ ...published, last });
    // Reload the room list, because the replicas compute the unread counts.
    void rooms.refresh();
  }

  #showDrafts(): void {
    const { rooms } = this.#chat;
    for (const note of this.#load().notes.values()) {
      const agreed = this.#agreed(note.room);
      if (note.kind !== 'draft' || spelled(note) === agreed) {
        continue;
      }
      if (spelled(readDraft(note.room, draftStore())) === agreed) {
        saveDraft(note.room, note, draftStore());
        rooms.opened.find(({ name }) => name === note.room)?.composer.takeDraft(note);
        void rooms.refresh();
      }
      draftStore().setItem(this.#agreedPlace(note.room), spelled(note));
    }
  }

  /** Returns the notes that the other devices have not received, or every note if `all` is set. */
  #unpublished(all = false): Note[] {
    const published = this.#load();
    return this.#chat.rooms.list.flatMap(({ name: room }): Note[] => {
      const level = levelIn(room);
      const draft = readDraft(room, draftStore());
      return [
        ...(level !== valueOf(published, 'preference', room) || (all && level > 0)
          ? [{ kind: 'preference', room, level } as const]
          : []),
        ...(spelled(draft) !== this.#agreed(room) || (all && draft.text !== '')
          ? [{ kind: 'draft', room, ...draft } as const]
          : []),
      ];
    });
  }

  /**
   * Sends the complete state for a newly linked device, which reads only the latest notebook
   * entries.
   */
  publishAll(): void {
    this.#write(this.#unpublished(true));
  }

  #write(notes: readonly Note[]): void {
    const { devices, encryption, isOutside } = this.#chat;
    if (notes.length === 0 || devices.others.length === 0 || isOutside) {
      return;
    }
    const published = this.#load();
    for (const note of notes) {
      published.notes.set(nameOf(note.kind, note.room), note);
      if (note.kind === 'draft') {
        draftStore().setItem(this.#agreedPlace(note.room), spelled(note));
      }
    }
    this.#save(published);
    this.#wroteMs = performance.now();
    linesOf(notes).forEach((line) => void encryption.note(line));
  }
}
