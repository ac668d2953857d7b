/** G83, G84: follows all users' profiles, and changes the user's own. */

import { coalesced } from 'outvote-client/browser';
import { NUMBERS, type ProfileChange } from '../../lib/chat/operations.ts';
import { readSetting, saveSetting } from '../../lib/storage/settings.ts';
import { readTwins, readUserProfiles, type UserProfile } from '../../lib/user-profiles/format.ts';
import { failureMessage } from '../actions.ts';
import { blocked } from '../blocked.svelte.ts';
import type { Chat } from '../chat.svelte.ts';
import { ProfilePictures } from './pictures.ts';

/** The pause between two queries that hints or failures cause. */
const HINTED_MS = 1_000;
/** While blocks arrive, profiles are also queried this often, because a hint may be withheld. */
const UNHINTED_MS = 30_000;

const BANNED = 'You are banned from the lobby, so you cannot set a display name or a picture.';

export class UserProfiles {
  /** The revision up to which the profiles are known, or `null` before the first response. */
  revision = $state<number | null>(null);
  readonly #chat: Chat;
  readonly #pictures: ProfilePictures;
  #byUser = $state.raw<ReadonlyMap<string, UserProfile>>(new Map());
  /**
   * The revision of the user's profile when they switched read marks off, until a later profile
   * arrives. That one may say "on" again, because another device can have changed it since.
   */
  #switchedOffAt = $state<number | null>(null);
  #isHinted = true;
  #isAsking = false;
  #asked = { atMs: -Infinity, mark: -1, connection: -1 };

  constructor(chat: Chat) {
    this.#chat = chat;
    this.#pictures = new ProfilePictures(chat);
    const readSwitch = () => {
      const stored = readSetting(this.#switchPlace);
      this.#switchedOffAt = typeof stored === 'number' ? stored : null;
    };
    readSwitch();
    addEventListener('storage', readSwitch);
  }

  get #switchPlace(): string {
    return this.#chat.devices.place('read-marks-off');
  }

  get own(): UserProfile | undefined {
    return this.#byUser.get(this.#chat.me);
  }

  /** False while the profiles may have changed, for example in a tab that was idle. */
  get isCurrent(): boolean {
    return this.revision !== null && !this.#isHinted && !this.#isAsking;
  }

  /** U29: returns true if the user has read marks switched on, as far as this device knows. */
  sharesReading(user: string): boolean {
    const isOffHere = user === this.#chat.me && this.#switchedOffAt !== null;
    return this.revision !== null && !isOffHere && this.#byUser.get(user)?.sharesReading !== false;
  }

  /** Returns the URL of a user's picture, unless they have none or are blocked. */
  pictureOf(user: string): string | undefined {
    const digest = this.#byUser.get(user)?.picture ?? null;
    return digest === null || blocked.has(user) ? undefined : this.#pictures.urlOf(user, digest);
  }

  hint(): void {
    this.#isHinted = true;
  }

  /** Called regularly, except in an idle tab. `connection` changes whenever the stream reopens. */
  follow(connection: number): void {
    const { mark, isUpgrading } = this.#chat.source;
    const sinceMs = performance.now() - this.#asked.atMs;
    const isBehind = mark > this.#asked.mark && (sinceMs >= UNHINTED_MS || connection !== this.#asked.connection);
    if (!isUpgrading && sinceMs >= HINTED_MS && (this.#isHinted || isBehind)) {
      this.#isHinted = false;
      this.#asked = { atMs: performance.now(), mark, connection };
      this.#isAsking = true;
      void this.#refresh()
        .catch(() => this.hint())
        .finally(() => (this.#isAsking = false));
    }
  }

  readonly #refresh = coalesced(async () => {
    const { people, sender, source } = this.#chat;
    const changed: UserProfile[] = [];
    if (this.revision === null) {
      // The twins never change.
      people.noteTwins(readTwins(await source.ask({ kind: 'twins' })));
    }
    let after = this.revision ?? 0;
    for (let isMore = true; isMore;) {
      const { profiles, newest } = readUserProfiles(await source.ask({ kind: 'user-profiles', after }));
      const last = profiles.at(-1)?.revision ?? after;
      changed.push(...profiles);
      isMore = last > after && last < newest;
      after = last;
    }
    if (changed.length > 0) {
      this.#byUser = new Map([...this.#byUser, ...changed.map((profile) => [profile.key, profile] as const)]);
      // K13: `noteName` never replaces a verified name.
      changed.forEach(({ key, name }) => people.noteName(key, name));
      people.setDisplayNames([...this.#byUser.values()]);
    }
    this.revision = after;
    const isChanging = sender.waiting.some(({ isOpen, payload }) => isOpen && payload[0] === NUMBERS['set-profile']);
    if ((this.own?.revision ?? 0) > (this.#switchedOffAt ?? Infinity) && !isChanging) {
      this.#setSwitchingOff(false);
    }
  });

  #setSwitchingOff(isOff: boolean): void {
    this.#switchedOffAt = isOff ? (this.own?.revision ?? 0) : null;
    saveSetting(this.#switchPlace, this.#switchedOffAt);
  }

  /** Changes the user's profile. Returns an error message, or `''` on success. */
  async change(change: ProfileChange): Promise<string> {
    if (change.sharesReading !== undefined) {
      this.#setSwitchingOff(!change.sharesReading);
    }
    const end = await this.#chat.sender.send({ kind: 'set-profile', ...change }).end;
    if (end.kind === 'agreed') {
      this.#chat.reached(end.verdict);
      await this.#refresh().catch(() => this.hint());
    } else if (change.sharesReading === false) {
      // The switch must not look off while the user's other devices keep sharing.
      this.#setSwitchingOff(false);
    }
    return end.kind === 'rejected' && end.code === 'banned' ? BANNED : failureMessage(end);
  }
}
