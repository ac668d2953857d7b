/** Telling a demonstration's replica what to do. */

import { within } from '../lib/machine-names.ts';
import { Refusal } from '../lib/replicas.ts';
import { scoped } from '../lib/scope.ts';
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
        chat.cluster.told.set(replica, behaviour);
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

/** How long everybody in the chat can still keep it. */
const NOTICE_S = 20;
/** What the visitor is called in the next demonstration, for this tab alone. */
const AGAIN = scoped('outvote.again');

/** Asks one replica after the other. Says why it was not done; `''` if it was. */
async function postToAny({ replicas }: Chat, path: string, body: unknown): Promise<string> {
  let why = 'No machine answers';
  for (const origin of replicas.order()) {
    try {
      await replicas.post(origin, path, body, 5_000);
      return '';
    } catch (error) {
      why = error instanceof Error ? error.message : String(error);
      if (error instanceof Refusal && error.status < 500) {
        break;
      }
    }
  }
  return why;
}

/**
 * Announces that the demonstration begins again; the visitor keeps the name. Each page is loaded
 * anew once it sees the new chat.
 */
export async function startOver(chat: Chat): Promise<string> {
  sessionStorage.setItem(AGAIN, chat.name ?? '');
  return postToAny(chat, '/api/v1/start-over', { ...(await chat.source.wishToStartOver()), wait_s: NOTICE_S });
}

/** Calls that off. */
export const keepChat = (chat: Chat) => postToAny(chat, '/api/v1/keep-chat', {});

/** The name that was kept over a new beginning; asked for once. */
export function nameFromBefore(): string {
  const name = sessionStorage.getItem(AGAIN) ?? '';
  sessionStorage.removeItem(AGAIN);
  return name;
}
