/** Resets the demo, or cancels an announced reset. */

import { HttpError } from 'outvote-client/core';
import type { Chat } from './chat.svelte.ts';
import { rememberName } from './restart-name.ts';

/** The number of seconds in which any user can cancel an announced reset. */
const NOTICE_S = 20;

/**
 * Posts to one replica after another until one accepts. Returns an error message, or `''` on
 * success.
 */
async function postToAny({ replicas, controls }: Chat, path: string, body: unknown): Promise<string> {
  let reason = 'No machine responded. Check that the demo is still running';
  for (const origin of replicas.order()) {
    try {
      await controls.post(origin, path, body, 5_000);
      return '';
    } catch (error) {
      reason = error instanceof Error ? error.message : String(error);
      if (error instanceof HttpError && error.status < 500) {
        break;
      }
    }
  }
  return reason;
}

/**
 * Announces a reset of the demo, and saves the user's name for afterwards. Each tab reloads when it
 * sees the new chat.
 */
export async function startOver(chat: Chat): Promise<string> {
  rememberName(chat.name ?? '');
  return postToAny(chat, '/api/v1/start-over', { ...(await chat.source.resetChallenge()), wait_s: NOTICE_S });
}

/** Cancels an announced reset. */
export const cancelReset = (chat: Chat) => postToAny(chat, '/api/v1/keep-chat', {});
