/**
 * K11: reports device lists that this device's key has signed without its knowledge. A copy of the
 * device could otherwise keep reading through a device or a recovery code that it has added.
 */

import { encodeOperation } from '../../lib/chat/operations.ts';
import type { DeviceList } from '../../lib/devices/list.ts';
import { transact } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingState } from '../outgoing-request.ts';

/** A row's name contains no cluster ID, because the lists outlast a move to a new cluster. */
const rowOf = (chat: Chat, payload: Uint8Array) => `signed-list/${chat.device}/${toHex(digest(payload))}`;

async function record(rows: readonly string[]): Promise<void> {
  await transact(['keys'], 'readwrite', (store, wait) => Promise.all(rows.map((row) => wait(store('keys').put(true, row)))));
}

/** Records a list, and then signs it with this device's key and submits it. */
export async function submitList(chat: Chat, list: DeviceList): Promise<OutgoingState> {
  const operation = { kind: 'set-devices', ...list } as const;
  // A full disk must not prevent the revocation of a lost device.
  await record([rowOf(chat, encodeOperation(operation))]).catch(() => undefined);
  return chat.order(operation);
}

/**
 * Warns once about each unrecorded list among the operations that this device's key has signed. The
 * first check accepts them all, because older versions kept no record.
 */
export async function checkSignedLists(chat: Chat, payloads: readonly Uint8Array[], isFirst: boolean): Promise<void> {
  const rows = payloads.map((payload) => rowOf(chat, payload));
  const records = await transact(['keys'], 'readonly', (store, wait) =>
    Promise.all(rows.map((row) => wait<unknown>(store('keys').get(row)))),
  );
  if (records.includes(undefined)) {
    const { ownKey } = chat.encryption;
    if (!isFirst) {
      ownKey.answer(ownKey.keyWarning ?? 'asked');
    }
    await record(rows);
  }
}
