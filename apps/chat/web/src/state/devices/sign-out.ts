/** Signs this browser out. Each function returns why it failed, or `''` as the web app reloads. */

import { forceReload } from '../../lib/browser/leaving.ts';
import { toHex } from 'outvote-client/encoding';
import { nextList } from '../../lib/devices/plans.ts';
import { wipe } from '../../lib/devices/wipe.ts';
import { clustersOf } from '../../lib/committee/handover.ts';
import { saveSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';
import { setDevices, errorMessageOf } from './changes.ts';
import { submitList } from './signed-lists.ts';

/** Revokes this device, and then deletes its keys. The person must have another device. */
export async function signOut(chat: Chat): Promise<string> {
  const errorText = await setDevices(
    () => chat.lists.fresh(chat.me),
    (lists) => {
      const remaining = lists.keys.filter(({ key }) => key !== chat.device);
      if (remaining.every(({ isCode }) => isCode)) {
        throw new Error('your other devices were removed just now, so this is your only one');
      }
      return remaining.length === lists.keys.length ? null : nextList(lists, remaining);
    },
    (list) => submitList(chat, list),
  );
  return errorText || forgetThisDevice(chat);
}

/** Deletes the person's keys and data from this browser, without changing the device list. */
export async function forgetThisDevice(chat: Chat): Promise<string> {
  const cluster = toHex(chat.committee.cluster);
  const keys = [chat.me, chat.device, ...(chat.devices.lists?.ever.keys() ?? [])];
  const owner = { clusters: [cluster, ...clustersOf(chat.description, chat.committee)], keys };
  // Running tabs may still write something, so the next start deletes everything once more.
  saveSetting(`outvote.signing-out.${cluster}`, owner);
  try {
    await wipe(owner);
  } catch (error) {
    return `${errorMessageOf(error)} Clear this site’s data in the browser’s settings.`;
  }
  saveSetting(chat.devices.place('replaced'), 'signed-out');
  const invitation = chat.invitationFlow.invitation === null ? '' : location.hash;
  history.replaceState(null, '', location.pathname + location.search + invitation);
  forceReload();
  return '';
}
