/** Sets the behaviour of a demo replica, for example to make it lie. */

import { midSentence } from '../lib/committee/machine-names.ts';
import { HttpError } from 'outvote-client/core';
import { capital, number } from '../lib/text/english.ts';
import type { Chat } from './chat.svelte.ts';

/** How long to retry, because the connection to the target replica may still be opening. */
const TIMEOUT_MS = 3_000;
const PAUSE_MS = 300;

/**
 * Returns an error message if one more faulty replica would leave no quorum, and `''` otherwise.
 */
function liarLimitText(chat: Chat, replica: number): string {
  const { cluster } = chat;
  const others = cluster.broken.filter(({ id }) => id !== replica);
  const [first] = others;
  if (chat.committee.mode !== 'byzantine' || first === undefined) {
    return '';
  }
  const { n, f, quorum } = chat.committee;
  const does = cluster.isLost(first)
    ? 'is permanently excluded from confirming messages'
    : `is already ${first.behaviour === 'mute' ? 'silent' : 'lying'}`;
  const tolerance = `${capital(n)} machines can tolerate only ${number(f)} that ${f === 1 ? 'fails or lies' : 'fail or lie'}`;
  return n - 1 - others.length < quorum ? `${tolerance}, and ${midSentence(cluster.nameOf(first.id))} ${does}` : '';
}

/**
 * Sets a replica's behaviour through any replica, which forwards it. Returns an error message, or
 * `''` on success.
 */
export async function setReplicaBehaviour(chat: Chat, replica: number, behaviour: string): Promise<string> {
  if (behaviour !== 'honest') {
    // Replicas check this too, but they first wait for any silent replica, so checking here is
    // faster.
    await chat.refreshProfiles();
    const tooMany = liarLimitText(chat, replica);
    if (tooMany !== '') {
      return tooMany;
    }
  }
  const deadline = Date.now() + TIMEOUT_MS;
  const { replicas } = chat;
  let reason = 'No machine responded. Check that the demo is still running';
  while (Date.now() < deadline) {
    for (const origin of replicas.order()) {
      try {
        await replicas.post(origin, '/api/v1/traitor', { replica, behaviour }, 5_000);
        chat.cluster.requestedBehaviours.set(replica, behaviour);
        void chat.refreshProfiles();
        return '';
      } catch (error) {
        reason = error instanceof Error ? error.message : String(error);
        if (error instanceof HttpError && error.status < 500) {
          return reason;
        }
      }
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  return reason;
}
