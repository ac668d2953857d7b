/** The visitor's own devices: how they stand, and what there is to tell of them. */

import { toHex } from '../../lib/bytes.ts';
import { LOBBY } from '../../lib/chat/rooms.ts';
import { type MyDevices, readMyDevices } from '../../lib/devices/answers.ts';
import { type Came, dropOldSecrets } from '../../lib/devices/came.ts';
import { type CodeUse, type Known, Lists } from '../../lib/devices/lists.ts';
import { DAY_US } from '../../lib/devices/votes.ts';
import { forgetful } from '../../lib/home-screen.ts';
import { keep, readKept } from '../../lib/kept.ts';
import { nextKey } from '../../lib/keys.ts';
import { coalesced } from '../../lib/tasks.ts';
import type { Chat } from '../chat.svelte.ts';
import type { Notebook } from './notebook.ts';

/** The others ask about a device that did nothing for so long, and ask again as much later. */
const SLEEP_US = 90 * DAY_US;
/** Who has no recovery code is offered one so often. */
const OFFER_US = 30 * DAY_US;
/** A link code in the address. Messengers may escape the `=`, or append punctuation. */
const OFFER_ADDRESS = /^#device(?:=|%3D(?=[0-9a-z]{12}))/i;
/** A page that stays open looks so often for a recovery code's secret that has grown old. */
const SWEEP_MS = 600_000;

export class OwnDevices {
  /** How this browser asks for a name that exists, while it does. */
  way = $state<'device' | 'code' | null>(null);
  /** Another device's code that the address names. */
  offered = $state('');
  mine = $state.raw<MyDevices | null>(null);
  lists = $state.raw<Lists | null>(null);
  /** How this browser came, while that is told. */
  came = $state.raw<Came | null>(null);
  /** Whether the browser has promised not to delete the key. A private window never does. */
  isPersistent = $state(false);
  /** What is known holds for this block or a later one. */
  block = -1;
  readonly #chat: Chat;
  /** Lists by a code of which the visitor said who it was, and those put off for this visit. */
  #answered = $state.raw<readonly number[]>([]);
  #putOff = $state.raw<readonly number[]>([]);
  /** When the visitor last wished to keep each device that sleeps. */
  #keptUs = $state.raw<Record<string, number>>({});
  /** Whether this is the first visit with a name, or a later one at which a code is offered. */
  #visit: string | null = null;
  #notified = 0;
  #notebook: Promise<Notebook> | null = null;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Where the browser keeps something about this device. */
  place(what: string, device = this.#chat.device): string {
    return `outvote.${what}.${toHex(this.#chat.committee.cluster)}.${device}`;
  }

  /** Takes up what the last visit left. */
  begin(): void {
    this.read();
    this.readAddress();
    this.came = readKept(this.place('came')) as Came | null;
    this.#visit = this.#countVisit();
    void navigator.storage?.persisted().then(
      (isPersistent) => (this.isPersistent = isPersistent),
      () => undefined,
    );
    void this.look();
    // What fails is left for the next visit. An old secret gets this last try, also where the page
    // is loaded anew for it.
    void this.#finish()
      .catch(() => undefined)
      .then(() => this.isReplaced || dropOldSecrets(Date.now()));
    setInterval(() => dropOldSecrets(Date.now()), SWEEP_MS);
  }

  async #finish(): Promise<void> {
    const chat = this.#chat;
    const [next, code] = [await nextKey(toHex(chat.committee.cluster)), readKept(this.place('code-to-supply'))];
    if (next !== null || this.came !== null) {
      await (await import('../../components/later.ts')).finishJoining(chat, next);
    }
    if (typeof code === 'string') {
      await (await import('../../components/later.ts')).supplyCode(chat, code);
    }
  }

  /** It begins its work when it is first asked for. */
  notebook(): Promise<Notebook> {
    return (this.#notebook ??= import('../../components/later.ts').then(({ Notebook }) => new Notebook(this.#chat)));
  }

  /** Takes what another tab may have changed. */
  read(): void {
    if (readKept(this.place('replaced')) === 'signed-out') {
      sessionStorage.clear();
    }
    this.#answered = this.#readAnswered();
    this.#keptUs = (readKept(this.place('sleepers')) as Record<string, number> | null) ?? {};
  }

  /** Returns true if the address contains another device's link code. */
  readAddress(): boolean {
    const isOffer = OFFER_ADDRESS.test(location.hash);
    if (isOffer) {
      [this.way, this.offered] = ['device', location.hash];
    }
    return isOffer;
  }

  /** The visitor turns back, or to the other way. */
  turn(way: 'device' | 'code' | null): void {
    if (OFFER_ADDRESS.test(location.hash)) {
      history.replaceState(null, '', location.pathname + location.search);
    }
    [this.way, this.offered] = [way, ''];
    if (way === null) {
      this.#chat.follow();
    }
  }

  /** Returns `first` for a visit that begins without a name, and then `true` once a month. */
  #countVisit(): string | null {
    const [place, { name, source }] = [this.place('code-offered'), this.#chat];
    if (name === null) {
      sessionStorage.setItem(place, 'first');
    } else if (sessionStorage.getItem(place) === null) {
      const isDue = source.nowUs - Number(readKept(place)) >= OFFER_US;
      if (isDue) {
        keep(place, source.nowUs);
      }
      sessionStorage.setItem(place, String(isDue));
    }
    return sessionStorage.getItem(place);
  }

  /** The names for which this browser had a key in this chat, if it has no name now. */
  get lostNames(): string[] {
    const { name, key, me } = this.#chat;
    const isOthers = (slot: string) => slot.startsWith(this.#chat.nameSlotOf('')) && !slot.endsWith(me);
    const slots = name === null && !key.isStandIn ? Object.keys(localStorage).filter(isOthers) : [];
    return slots.map((slot) => localStorage.getItem(slot) ?? '');
  }

  readonly look = coalesced(async () => {
    const { source, lists, me, name, key } = this.#chat;
    const { mark } = source;
    if (!source.hasDevices || (name === null && (key.isNew || this.block >= 0))) {
      return;
    }
    try {
      const mine = readMyDevices(await source.ask({ kind: 'my-devices' }));
      [this.lists, this.mine] = [mine.number === 0 ? new Lists(me) : await lists.of(me, mine.number), mine];
      this.block = mark;
      this.#notify();
      if (this.others.length > 0 || this.came !== null) {
        this.notebook().catch(() => (this.#notebook = null));
      }
    } catch {
      // It is asked again, unless this key has no name.
      this.block = name === null ? mark : -1;
    }
  });

  #notify(): void {
    const list = this.warning ?? 0;
    if (list > this.#notified && 'Notification' in globalThis && Notification.permission === 'granted') {
      this.#notified = list;
      this.#chat.notifications.show({
        room: '',
        index: list,
        title: 'Your recovery code was used',
        body: 'Not you?',
        isLoud: true,
      });
    }
  }

  /** This device. */
  get own(): Known | undefined {
    return this.lists?.ever.get(this.#chat.device);
  }

  /** By a list that was signed: no replica's word removes a device. */
  get isStruckOff(): boolean {
    return (this.own?.struck ?? null) !== null;
  }

  /** Whether another tab has made this browser another device. */
  get isReplaced(): boolean {
    return localStorage.getItem(this.place('replaced')) !== null;
  }

  get listed(): Known[] {
    return this.lists?.keys ?? [];
  }

  /** The visitor's other devices. */
  get others(): Known[] {
    return this.listed.filter(({ key, isCode }) => !isCode && key !== this.#chat.device);
  }

  /** Uses of a code since this device came. */
  get codeUses(): CodeUse[] {
    return this.lists?.codeUses.filter(({ list }) => list > (this.own?.age ?? Infinity)) ?? [];
  }

  /** The first list by a code that the visitor has to be asked about. */
  get warning(): number | null {
    return this.codeUses.find(({ list }) => !this.#answered.includes(list) && !this.#putOff.includes(list))?.list ?? null;
  }

  #readAnswered(): number[] {
    return (readKept(this.place('code-uses')) as number[] | null) ?? [];
  }

  /** The visitor said who used the code. The dialog stays until it is put off. */
  answer(list: number): void {
    keep(this.place('code-uses'), [...new Set([...this.#readAnswered(), list])]);
  }

  putOff(list: number): void {
    this.#putOff = [...this.#putOff, list];
    this.read();
  }

  usedUs({ key, sinceUs }: Known): number {
    return Math.max(this.mine?.usedUs.get(key) ?? 0, sinceUs);
  }

  isAsleep(device: Known): boolean {
    return this.#chat.source.nowUs - this.usedUs(device) >= SLEEP_US;
  }

  /** A device that the visitor is to be asked about: in a drawer it would stay a way in. */
  get sleeper(): Known | undefined {
    const { nowUs } = this.#chat.source;
    return this.others.find((one) => this.isAsleep(one) && nowUs - (this.#keptUs[one.key] ?? 0) >= SLEEP_US);
  }

  keepSleeper(key: string): void {
    this.#keptUs = { ...this.#keptUs, [key]: this.#chat.source.nowUs };
    keep(this.place('sleepers'), this.#keptUs);
  }

  /** Whether to offer a recovery code. Owners are always asked, since others depend on them. */
  get wantsCode(): boolean {
    const { committee, rooms, ownMachine } = this.#chat;
    if (committee.demo || this.lists === null || this.listed.some(({ isCode }) => isCode)) {
      return false;
    }
    const isAtRisk = !this.isPersistent || forgetful(navigator) !== null;
    const isDue = this.#visit === 'true' || (this.#visit === 'first' && isAtRisk);
    return ownMachine !== null || rooms.info(LOBBY)?.role === 'owner' || (isDue && this.listed.length === 1);
  }
}
