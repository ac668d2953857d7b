/**
 * Changes to the user's device list, made from a listed device. Each action returns an error
 * message, or `''` on success.
 */

import { toHex } from 'outvote-client/encoding';
import { listedCode, readRecoveryCode, recoveryKeys } from '../../lib/devices/codes.ts';
import { labelOf } from '../../lib/devices/labels.ts';
import { type DeviceList, type Listed, MAX_DEVICES } from '../../lib/devices/list.ts';
import type { CodeUse, DeviceRecord, DeviceChain } from '../../lib/devices/lists.ts';
import { addedBy, nextList, withoutUse } from '../../lib/devices/plans.ts';
import { saveSetting } from '../../lib/storage/settings.ts';
import { sentence } from '../../lib/text/english.ts';
import { failureMessage } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingState } from '../outgoing-request.ts';
import { submitList } from './signed-lists.ts';

/** The maximum number of attempts when a concurrent change to the list gets in first. */
const MAX_TRIES = 4;

export const TOO_MANY = `You have reached the limit of ${MAX_DEVICES} devices. Remove one first.`;

export const NO_CODE = 'That is not your code. Compare it with the one that you wrote down.';

export const errorMessageOf = (error: unknown): string => sentence(error instanceof Error ? error.message : String(error));

/**
 * Submits the list that `plan` derives from the current lists, and retries on a conflict. `plan`
 * returns `null` if there is nothing to change.
 */
export async function setDevices(
  fetch: () => Promise<DeviceChain>,
  plan: (lists: DeviceChain) => DeviceList | null,
  order: (list: DeviceList) => Promise<OutgoingState>,
): Promise<string> {
  try {
    for (let tried = 1; ; tried += 1) {
      const list = plan(await fetch());
      if (list === null || list.devices.length > MAX_DEVICES) {
        return list === null ? '' : TOO_MANY;
      }
      const end = await order(list);
      if (end.kind !== 'rejected' || end.code !== 'list-changed' || tried === MAX_TRIES) {
        return failureMessage(end);
      }
    }
  } catch (error) {
    return errorMessageOf(error);
  }
}

export async function changeList(chat: Chat, plan: (lists: DeviceChain) => DeviceList | null): Promise<string> {
  const errorText = await setDevices(
    () => chat.lists.fresh(chat.me),
    plan,
    (list) => submitList(chat, list),
  );
  await chat.devices.refresh();
  return errorText;
}

/** Returns this device's label, because a user's first device has none until it signs a list. */
const name = (chat: Chat) => ({ key: chat.device, label: labelOf(navigator) });

export function addDevice(chat: Chat, device: Listed): Promise<string> {
  return changeList(chat, (lists) =>
    lists.ever.has(device.key) ? null : nextList(lists, lists.keys, { devices: [device], name: name(chat) }),
  );
}

function keepOnly(chat: Chat, remaining: (lists: DeviceChain) => DeviceRecord[]): Promise<string> {
  return changeList(chat, (lists) =>
    remaining(lists).length === lists.keys.length ? null : nextList(lists, remaining(lists), { name: name(chat) }),
  );
}

/**
 * Revokes a lost device and `keys`. Also revokes every key that the lost device added and that the
 * user was not `shown`.
 */
export function revokeDevices(chat: Chat, lost: string, keys: readonly string[], shown: readonly string[]): Promise<string> {
  return keepOnly(chat, (lists) => {
    const unseen = addedBy(lists, lost)
      .map(({ key }) => key)
      .filter((key) => !shown.includes(key));
    return lists.keys.filter(({ key }) => ![lost, ...keys, ...unseen].includes(key));
  });
}

/** Shares the keys of all encrypted rooms with a newly listed device or recovery code. */
async function shareWith(chat: Chat, key: string): Promise<string> {
  // K14: the pins come first. If they fail, the keys still matter, and the pins are tried again.
  await chat.devices
    .loadPins()
    .then((pins) => pins.write())
    .catch(() => undefined);
  return chat.encryption
    .loadSharing()
    .then((sharing) => sharing.shareWith(key))
    .then(() => '', errorMessageOf);
}

/**
 * Shares all room keys with a new recovery code or device. If the tab closes first, the next visit
 * finishes the job. A code cannot request keys, and a device cannot request older history.
 */
export async function supply(chat: Chat, what: 'code' | 'device', key: string): Promise<string> {
  const place = chat.devices.place(`${what}-to-supply`);
  saveSetting(place, key);
  const errorText = await shareWith(chat, key);
  if (errorText === '') {
    localStorage.removeItem(place);
  }
  return errorText;
}

/** Replaces the user's recovery codes with this one, and shares all room keys with it. */
export async function listCode(chat: Chat, code: string): Promise<string> {
  const listed = await listedCode(code, chat.me);
  const devices = (lists: DeviceChain) => lists.keys.filter(({ isCode }) => !isCode);
  const errorText = await changeList(chat, (lists) =>
    lists.ever.has(listed.key) ? null : nextList(lists, devices(lists), { codes: [listed], name: name(chat) }),
  );
  return errorText || supply(chat, 'code', listed.key);
}

/**
 * Returns another device that can override a recovery code together with this one. Both must be
 * allowed to sign overrides and be at least as old as the code.
 */
export function secondAgainst(chat: Chat, lists: DeviceChain, code: string): DeviceRecord | undefined {
  const age = lists.ever.get(code)?.age ?? 0;
  const able = lists.keys.filter((one) => !one.isCode && one.age <= age && lists.hasVote(one.key, chat.source.nowUs));
  return able.some(({ key }) => key === chat.device) ? able.find(({ key }) => key !== chat.device) : undefined;
}

/**
 * Revokes a recovery code and every key that it added. A revoked code can still sign an override,
 * so the same list is then submitted again as a ballot. It becomes an override when a second device
 * does the same.
 */
export async function stopCode(chat: Chat, use: CodeUse): Promise<string> {
  const isOpen = (lists: DeviceChain) =>
    lists.hasVote(use.code, chat.source.nowUs) && secondAgainst(chat, lists, use.code) !== undefined;
  return (
    (await keepOnly(chat, (lists) => withoutUse(lists, use))) ||
    changeList(chat, (lists) => (isOpen(lists) ? nextList(lists, lists.keys) : null))
  );
}

/**
 * Permanently disables a recovery code by having it sign a list without itself. The code cannot
 * undo that override, because a later override of the same age loses.
 */
export async function endCode(chat: Chat, code: string, typed: string): Promise<string> {
  const letters = readRecoveryCode(typed);
  const signer = letters === null ? null : recoveryKeys(letters).signer;
  if (signer === null || toHex(signer.publicKey) !== code) {
    return NO_CODE;
  }
  const errorText = await setDevices(
    () => chat.lists.fresh(chat.me),
    (lists) =>
      nextList(
        lists,
        lists.keys.filter(({ key }) => key !== code),
      ),
    async (list) => {
      const end = await chat.order({ kind: 'set-devices', ...list }, signer);
      if (end.kind === 'agreed') {
        chat.devices.answer(list.number);
      }
      return end;
    },
  );
  await chat.devices.refresh();
  return errorText;
}
