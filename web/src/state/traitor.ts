/** Starts a demo again, or cancels that. */

import { Refusal } from '../lib/replicas.ts';
import type { Chat } from './chat.svelte.ts';
import { rememberName } from './restart-name.ts';

/** How long everybody in the chat can still keep it. */
const NOTICE_S = 20;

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
  rememberName(chat.name ?? '');
  return postToAny(chat, '/api/v1/start-over', { ...(await chat.source.wishToStartOver()), wait_s: NOTICE_S });
}

/** Calls that off. */
export const keepChat = (chat: Chat) => postToAny(chat, '/api/v1/keep-chat', {});
