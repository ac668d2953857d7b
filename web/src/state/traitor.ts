/** Telling a demonstration's replica what to do. */

import { within } from '../lib/machine-names.ts';
import { field, Refusal } from '../lib/replicas.ts';
import { capital, number } from '../lib/words.ts';
import type { Chat } from './chat.svelte.ts';

/** A link to the replica may only just be coming up. */
const PATIENCE_MS = 3_000;
const PAUSE_MS = 300;

/** Why this one may not fail or lie beside those that do already; `''` if it may. */
function whyTooMany(chat: Chat, replica: number): string {
  const { cluster } = chat;
  const others = cluster.broken.filter(({ id }) => id !== replica);
  const [first] = others;
  if (chat.committee.mode !== 'byzantine' || first === undefined) {
    return '';
  }
  const { n, f, quorum } = chat.committee;
  const does = cluster.isLost(first)
    ? 'has lost its vote for good'
    : `${first.behaviour === 'mute' ? 'is silent' : 'lies'} already`;
  const bearable = `${capital(f)} that ${f === 1 ? 'fails or lies is' : 'fail or lie are'} the most that ${number(n)} can bear`;
  return n - 1 - others.length < quorum ? `${bearable}, and ${within(cluster.nameOf(first.id))} ${does}` : '';
}

/** Any replica passes it on. Says why it was not done; `''` if it was. */
export async function tellReplica(chat: Chat, replica: number, behaviour: string): Promise<string> {
  if (behaviour !== 'honest') {
    // Replicas refuse it, too, but wait for a silent one before they do.
    await chat.refreshSelves();
    const tooMany = whyTooMany(chat, replica);
    if (tooMany !== '') {
      return tooMany;
    }
  }
  const deadline = Date.now() + PATIENCE_MS;
  const { replicas } = chat;
  let why = 'No machine answers';
  while (Date.now() < deadline) {
    for (const origin of replicas.order()) {
      try {
        await replicas.post(origin, '/api/v1/traitor', { replica, behaviour }, 5_000);
        void chat.refreshSelves();
        return '';
      } catch (error) {
        why = error instanceof Error ? error.message : String(error);
        if (error instanceof Refusal && error.status < 500) {
          return why;
        }
      }
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  return why;
}

/** How long a demonstration may take to begin again. */
const AGAIN_MS = 60_000;
/** What the visitor is called in the next one, for this tab alone. */
const AGAIN = 'outvote.again';

/**
 * The demonstration begins again, and the visitor keeps the name. Says why it did not; `''` if it
 * did: then the page is loaded anew.
 */
export async function startOver(chat: Chat): Promise<string> {
  const { name } = chat;
  const [own] = chat.replicas.origins;
  if (own === undefined) {
    return 'No machine answers';
  }
  const before = field(chat.description, 'cluster');
  // The page may see the new chat by itself, and be loaded anew, before this function does.
  sessionStorage.setItem(AGAIN, name ?? '');
  try {
    await chat.replicas.post(own, '/api/v1/start-over', await chat.source.wishToStartOver(), 5_000);
  } catch (error) {
    sessionStorage.removeItem(AGAIN);
    return error instanceof Error ? error.message : String(error);
  }
  const deadline = Date.now() + AGAIN_MS;
  while (Date.now() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    const now = await chat.replicas.getFrom(own, '/api/v1/cluster', 2_000).catch(() => null);
    if (now !== null && field(now, 'cluster') !== before) {
      location.hash = '';
      location.reload();
      return '';
    }
  }
  return 'It does not begin again. Stop the demonstration where it was started, and start it there';
}

/** The name that was kept over a new beginning; asked for once. */
export function nameFromBefore(): string {
  const name = sessionStorage.getItem(AGAIN) ?? '';
  sessionStorage.removeItem(AGAIN);
  return name;
}
