/** The state of the user's own devices, and the warnings and prompts about them. */

import { coalesced } from 'outvote-client/browser';
import { nextKey } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { type MyDevices, readMyDevices } from '../../lib/devices/responses.ts';
import { type SignInRecord, dropOldSecrets } from '../../lib/devices/sign-in-record.ts';
import { type CodeUse, type DeviceRecord, DeviceChain } from '../../lib/devices/lists.ts';
import { DAY_US } from '../../lib/devices/list-rules.ts';
import { saveSetting, readSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';
import type { RoomPins } from './room-pins.svelte.ts';
import type { DeviceSync } from './sync.ts';

/**
 * After a device has been inactive this long, the user is asked about it. The question repeats at
 * the same interval.
 */
const SLEEP_US = 90 * DAY_US;
/** A link code in the address. Messengers may escape the `=`, or append punctuation. */
const OFFER_ADDRESS = /^#device(?:=|%3D(?=[0-9a-z]{12}))/i;
/** The interval at which an open tab deletes expired recovery secrets. */
const SWEEP_MS = 600_000;

export class OwnDevices {
  /** The method with which this browser is being linked to an existing user, or `null`. */
  signInMethod = $state<'device' | 'code' | null>(null);
  /** The device link code from the URL, if any. */
  offered = $state('');
  mine = $state.raw<MyDevices | null>(null);
  lists = $state.raw<DeviceChain | null>(null);
  /** How this browser was just linked or recovered, while the notice about that is shown. */
  signInRecord = $state.raw<SignInRecord | null>(null);
  /** K14: the pins in the notebook, once `loadPins` has finished. */
  pins = $state.raw<RoomPins | null>(null);
  /** The block as of which the device state is known to be current. */
  block = -1;
  readonly #chat: Chat;
  /**
   * The list numbers of recovery code uses that the user has responded to, and of those postponed
   * for this visit.
   */
  #answered = $state.raw<readonly number[]>([]);
  #putOff = $state.raw<readonly number[]>([]);
  /** For each inactive device, the time at which the user last chose to keep it. */
  #keptUs = $state.raw<Record<string, number>>({});
  /** Whether the user has closed the dialog of the newest recovery code without saving the code. */
  #isCodeUnsaved = $state(false);
  #isCodeDeclined = $state(false);
  #notified = 0;
  #notebook: Promise<DeviceSync> | null = null;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Returns the `localStorage` key for an item that belongs to a device. */
  place(what: string, device = this.#chat.device): string {
    return `outvote.${what}.${toHex(this.#chat.committee.cluster)}.${device}`;
  }

  /** Restores the state from the last visit, and resumes unfinished work once `connected`. */
  begin(connected: Promise<unknown>): void {
    this.read();
    this.readAddress();
    this.signInRecord = readSetting(this.place('came')) as SignInRecord | null;
    void this.refresh();
    void connected.then(() => this.#resume());
  }

  #resume(): void {
    // Failures are retried on the next visit. An expired recovery secret gets this last attempt
    // before it is deleted, even if the attempt needs a reload.
    void this.#finish()
      .catch(() => undefined)
      .then(() => this.isReplaced || dropOldSecrets(Date.now()));
    setInterval(() => dropOldSecrets(Date.now()), SWEEP_MS);
  }

  async #finish(): Promise<void> {
    const chat = this.#chat;
    const next = await nextKey(toHex(chat.committee.cluster));
    const unsupplied = (['code', 'device'] as const).map((what) => ({ what, key: readSetting(this.place(`${what}-to-supply`)) }));
    if (next !== null || this.signInRecord !== null) {
      await (await import('../../components/lazy.ts')).finishSignIn(chat, next);
    }
    for (const { what, key } of unsupplied) {
      if (typeof key === 'string') {
        await (await import('../../components/lazy.ts')).supply(chat, what, key);
      }
    }
  }

  /** Returns the synchronisation between devices, and starts it on the first call. */
  notebook(): Promise<DeviceSync> {
    return (this.#notebook ??= import('../../components/lazy.ts').then(({ DeviceSync }) => new DeviceSync(this.#chat)));
  }

  /** Returns the pins, and starts exchanging them on the first call. */
  async loadPins(): Promise<RoomPins> {
    const { RoomPins } = await import('../../components/lazy.ts');
    return (this.pins ??= new RoomPins(this.#chat));
  }

  /** When this device was linked or recovered, or `null` if it has seen the user's rooms itself. */
  get addedMs(): number | null {
    return readSetting(this.place('added')) as number | null;
  }

  /** Reloads the stored state, because another tab may have changed it. */
  read(): void {
    if (readSetting(this.place('replaced')) === 'signed-out') {
      sessionStorage.clear();
    }
    this.#answered = this.#readAnswered();
    this.#isCodeUnsaved = readSetting(this.place('code-unsaved')) === true;
    this.#isCodeDeclined = readSetting(this.place('code-declined')) === true;
    this.#keptUs = (readSetting(this.place('sleepers')) as Record<string, number> | null) ?? {};
  }

  /** Returns true if the address contains another device's link code. */
  readAddress(): boolean {
    const isOffer = OFFER_ADDRESS.test(location.hash);
    if (isOffer) {
      this.signInMethod = 'device';
      this.offered = location.hash;
    }
    return isOffer;
  }

  /** Switches to the other linking method, or cancels linking if `signInMethod` is `null`. */
  turn(signInMethod: 'device' | 'code' | null): void {
    if (OFFER_ADDRESS.test(location.hash)) {
      history.replaceState(null, '', location.pathname + location.search);
    }
    this.signInMethod = signInMethod;
    this.offered = '';
    if (signInMethod === null) {
      this.#chat.follow();
    }
  }

  /** If this browser has no name now, the names under which it previously used this chat. */
  get lostNames(): string[] {
    const { name, key, me } = this.#chat;
    const isOthers = (slot: string) => slot.startsWith(this.#chat.nameSlotOf('')) && !slot.endsWith(me);
    const slots = name === null && !key.isStandIn ? Object.keys(localStorage).filter(isOthers) : [];
    return slots.map((slot) => localStorage.getItem(slot) ?? '');
  }

  readonly refresh = coalesced(async () => {
    const { source, name, key } = this.#chat;
    if (source.hasDevices && (name !== null || (!key.isNew && this.block < 0))) {
      await this.load();
    }
  });

  /** Loads the device list, even if this browser does not know its user's name yet. */
  async load(): Promise<void> {
    const { source, lists, me } = this.#chat;
    const { mark } = source;
    try {
      const mine = readMyDevices(await source.ask({ kind: 'my-devices' }));
      this.lists = mine.number === 0 ? new DeviceChain(me) : await lists.of(me, mine.number);
      this.mine = mine;
      this.block = mark;
      this.#notify();
      this.#checkSignedLists(this.lists).catch(() => undefined);
      if (this.others.length > 0 || this.signInRecord !== null) {
        this.notebook().catch(() => (this.#notebook = null));
      }
      if (this.listed.length > 1 || this.addedMs !== null) {
        this.loadPins().catch(() => undefined);
      }
    } catch {
      // Retry the query later, unless this key has no name.
      this.block = this.#chat.name === null && readSetting(this.place('code-due')) === null ? mark : -1;
    }
  }

  /** K11: warns about a list that a copy of this device has signed. */
  async #checkSignedLists(lists: DeviceChain): Promise<void> {
    const chat = this.#chat;
    // After signing out, nothing may be stored again.
    if (this.isRevoked || this.isReplaced) {
      return;
    }
    const place = `outvote.lists-checked.${chat.device}`;
    const signed = lists.signedBy(chat.device);
    const isFirst = readSetting(place) === null;
    if (signed.length > 0) {
      await (await import('../../components/lazy.ts')).checkSignedLists(chat, signed, isFirst);
    }
    if (isFirst) {
      saveSetting(place, true);
    }
  }

  #notify(): void {
    const list = this.warning ?? 0;
    if (list > this.#notified && 'Notification' in globalThis && Notification.permission === 'granted') {
      this.#notified = list;
      this.#chat.notifications.show({
        room: '',
        index: list,
        title: 'Your recovery code was used',
        body: 'Not you?',
        hasSound: true,
      });
    }
  }

  /** This device's entry in the user's device lists. */
  get own(): DeviceRecord | undefined {
    return this.lists?.ever.get(this.#chat.device);
  }

  /** True if a signed device list has revoked this device. A replica's claim alone never does. */
  get isRevoked(): boolean {
    return (this.own?.revocation ?? null) !== null;
  }

  /** True if another tab has changed this browser's device key or signed out. */
  get isReplaced(): boolean {
    return localStorage.getItem(this.place('replaced')) !== null;
  }

  get listed(): DeviceRecord[] {
    return this.lists?.keys ?? [];
  }

  /** The visitor's other devices. */
  get others(): DeviceRecord[] {
    return this.listed.filter(({ key, isCode }) => !isCode && key !== this.#chat.device);
  }

  /** The uses of a recovery code since this device was added. */
  get codeUses(): CodeUse[] {
    return this.lists?.codeUses.filter(({ list }) => list > (this.own?.age ?? Infinity)) ?? [];
  }

  /**
   * The list number of the first recovery code use that the user has not responded to, or `null`.
   */
  get warning(): number | null {
    return this.codeUses.find(({ list }) => !this.#answered.includes(list) && !this.#putOff.includes(list))?.list ?? null;
  }

  #readAnswered(): number[] {
    return (readSetting(this.place('code-uses')) as number[] | null) ?? [];
  }

  /**
   * Records that the user has responded to this use of the code. The dialog stays open until
   * `putOff` is called.
   */
  answer(list: number): void {
    saveSetting(this.place('code-uses'), [...new Set([...this.#readAnswered(), list])]);
  }

  putOff(list: number): void {
    this.#putOff = [...this.#putOff, list];
    this.read();
  }

  usedUs({ key, sinceUs }: DeviceRecord): number {
    return Math.max(this.mine?.usedUs.get(key) ?? 0, sinceUs);
  }

  isInactive(device: DeviceRecord): boolean {
    return this.#chat.source.nowUs - this.usedUs(device) >= SLEEP_US;
  }

  /** An inactive device to ask the user about, because a forgotten device still has access. */
  get inactiveDevice(): DeviceRecord | undefined {
    const { nowUs } = this.#chat.source;
    return this.others.find((one) => this.isInactive(one) && nowUs - (this.#keptUs[one.key] ?? 0) >= SLEEP_US);
  }

  keepInactiveDevice(key: string): void {
    this.#keptUs = { ...this.#keptUs, [key]: this.#chat.source.nowUs };
    saveSetting(this.place('sleepers'), this.#keptUs);
  }

  setCodeUnsaved(isUnsaved: boolean): void {
    this.#isCodeUnsaved = isUnsaved;
    saveSetting(this.place('code-unsaved'), isUnsaved);
  }

  /** True if a recovery code is listed, unless the user may never have written it down. */
  get hasCode(): boolean {
    return !this.#isCodeUnsaved && this.listed.some(({ isCode }) => isCode);
  }

  /** True if the user has saved no recovery code, and has not said that they want none. */
  get wantsCode(): boolean {
    return !this.#chat.committee.demo && this.lists !== null && !this.hasCode && !this.#isCodeDeclined;
  }

  /**
   * Records that this device is about to register, so that its user gets a recovery code even if a
   * slow connection or a reload interrupts the first steps.
   */
  expectCode(): void {
    saveSetting(this.place('code-due'), true);
  }

  /** Returns true, only once, if this device has registered and its user still wants a code. */
  takeDueCode(): boolean {
    const place = this.place('code-due');
    const isDue = this.lists !== null && readSetting(place) === true;
    if (isDue) {
      localStorage.removeItem(place);
    }
    return isDue && this.wantsCode;
  }

  declineCode(): void {
    this.#isCodeDeclined = true;
    saveSetting(this.place('code-declined'), true);
  }
}
