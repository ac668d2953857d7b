/** Signs this browser out. Each function returns why it failed, or `''` as the web app reloads. */

import { toHex } from '../../lib/bytes.ts';
import { nextList } from '../../lib/devices/plans.ts';
import { wipe } from '../../lib/devices/wipe.ts';
import { clustersOf } from '../../lib/handover.ts';
import { keep } from '../../lib/kept.ts';
import type { Chat } from '../chat.svelte.ts';
import { setDevices, troubleOf } from './changes.ts';

/** Revokes this device, and then deletes its keys. The person must have another device. */
export async function signOut(chat: Chat): Promise<string> {
  const trouble = await setDevices(
    () => chat.lists.fresh(chat.me),
    (lists) => {
      const staying = lists.keys.filter(({ key }) => key !== chat.device);
      if (staying.every(({ isCode }) => isCode)) {
        throw new Error('your other devices were removed just now, so this is your only one');
      }
      return staying.length === lists.keys.length ? null : nextList(lists, staying);
    },
    (list) => chat.order({ kind: 'set-devices', ...list }),
  );
  return trouble || forgetThisDevice(chat);
}

/** Deletes the person's keys and data from this browser, without changing the device list. */
export async function forgetThisDevice(chat: Chat): Promise<string> {
  const cluster = toHex(chat.committee.cluster);
  const keys = [chat.me, chat.device, ...(chat.devices.lists?.ever.keys() ?? [])];
  const owner = { clusters: [cluster, ...clustersOf(chat.description, chat.committee)], keys };
  // Running tabs may still write something, so the next start deletes everything once more.
  keep(`outvote.signing-out.${cluster}`, owner);
  try {
    await wipe(owner);
  } catch (error) {
    return `${troubleOf(error)} Clear this site’s data in the browser’s settings.`;
  }
  keep(chat.devices.place('replaced'), 'signed-out');
  history.replaceState(null, '', location.pathname + location.search);
  location.reload();
  return '';
}
