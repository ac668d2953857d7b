/**
 * Sets the behaviour of a demo replica, for example to make it lie. Replicas that have lost their
 * votes are replaced first if they are in the way.
 */

import { midSentence } from '../lib/committee/machine-names.ts';
import { HttpError } from 'outvote-client/core';
import { field } from 'outvote-client/encoding';
import { capital, number } from '../lib/text/english.ts';
import type { Chat } from './chat.svelte.ts';
import { demo } from './demo.svelte.ts';

/** How long to retry, because the connection to the target replica may still be opening. */
const TIMEOUT_MS = 3_000;
const PAUSE_MS = 300;
/** How long a replacement may take. It usually takes a few seconds. */
const REPLACEMENT_MS = 60_000;

const pause = () => new Promise((resolve) => setTimeout(resolve, PAUSE_MS));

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

/** Sets a replica's behaviour. Returns an error message, or `''` on success. */
export async function setReplicaBehaviour(chat: Chat, replica: number, behaviour: string): Promise<string> {
  if (demo.replacing !== null) {
    return `Wait until ${midSentence(chat.cluster.nameOf(demo.replacing))} has been replaced`;
  }
  if (behaviour === 'honest') {
    return makeHonest(chat, replica);
  }
  await chat.refreshProfiles();
  const needsAll = liarLimitText(chat, replica) !== '';
  const lost = chat.cluster.broken.filter((one) => chat.cluster.isLost(one) && (needsAll || one.id === replica));
  for (const { id } of chat.hasStage ? lost : []) {
    const reason = await makeHonest(chat, id);
    if (reason !== '') {
      return reason;
    }
  }
  // Replicas check the limit too, but they first wait for any silent replica, so checking here is
  // faster.
  return liarLimitText(chat, replica) || (await post(chat, replica, behaviour)).reason;
}

/** Makes a replica honest. If it has lost its vote, this waits until the demo has replaced it. */
async function makeHonest(chat: Chat, replica: number): Promise<string> {
  const { cluster, committee } = chat;
  const name = midSentence(cluster.nameOf(replica));
  const wasLost = cluster.broken.some((one) => one.id === replica && cluster.isLost(one));
  const { epoch } = committee;
  const { reason, isReplacing } = await post(chat, replica, 'honest');
  if (!isReplacing) {
    const cannotReplace = reason === '' && wasLost && chat.hasStage;
    return cannotReplace ? `Only “outvote demo” can replace ${name}, and it did not start these machines` : reason;
  }
  demo.replacing = replica;
  const isReplaced = () => committee.epoch > epoch && cluster.sides[replica] === 'agrees';
  // The Stage needs the new replica's trace to show its first lie. A hidden tab records nothing.
  const isRecorded = () => demo.recordedEpoch > epoch || document.hidden;
  const deadline = Date.now() + REPLACEMENT_MS;
  while (!(isReplaced() && isRecorded()) && Date.now() < deadline) {
    await pause();
  }
  demo.replacing = null;
  return isReplaced() ? '' : `The demo has not replaced ${name} yet. Look at the terminal in which it runs`;
}

/** Sends the behaviour to any replica, which forwards it. `reason` is `''` on success. */
async function post(chat: Chat, replica: number, behaviour: string): Promise<{ reason: string; isReplacing: boolean }> {
  const deadline = Date.now() + TIMEOUT_MS;
  const { replicas, controls } = chat;
  let reason = 'No machine responded. Check that the demo is still running';
  while (Date.now() < deadline) {
    for (const origin of replicas.order()) {
      try {
        const response = await controls.post(origin, '/api/v1/traitor', { replica, behaviour }, 5_000);
        chat.cluster.requestedBehaviours.set(replica, behaviour);
        void chat.refreshProfiles();
        return { reason: '', isReplacing: field(response, 'replacing') === true };
      } catch (error) {
        reason = error instanceof Error ? error.message : String(error);
        if (error instanceof HttpError && error.status < 500) {
          return { reason, isReplacing: false };
        }
      }
    }
    await pause();
  }
  return { reason, isReplacing: false };
}
