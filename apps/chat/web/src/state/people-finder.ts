/** Finds users by the start of their names, including those who have never posted. */

import { startingWith } from '../lib/text/search.ts';
import type { Chat } from './chat.svelte.ts';

/** The maximum number of users that are searched. It is the size of one page of the directory. */
const MAX_SEARCHED = 500;
/** The maximum number of users that are added for one text. */
const MAX_FOUND = 10;

/**
 * Returns a function that adds the users whose names start with a text to `chat.people`. The text
 * may quote an encrypted room, so the function loads the directory once and searches it locally.
 */
export function peopleFinder(chat: Chat): (text: string) => Promise<void> {
  let directory: ReturnType<Chat['source']['directory']> | null = null;
  return async (text) => {
    if (text === '') {
      return;
    }
    directory ??= chat.source.directory('', MAX_SEARCHED).catch(() => {
      directory = null;
      return [];
    });
    const found = startingWith(await directory, text);
    found.slice(0, MAX_FOUND).forEach(({ key, name }) => chat.people.noteName(key, name));
  };
}

/**
 * Adds the users whose names start with `prefix` to `chat.people`, however many users there are.
 * The replicas see the prefix, so use this only for a field that takes nothing but a name.
 */
export async function askForPeople(chat: Chat, prefix: string): Promise<void> {
  // Replicas compare names case-sensitively, and users often type in lower case.
  const spellings = new Set([prefix, prefix.replace(/^./u, (first) => first.toUpperCase())].filter(Boolean));
  const found = await Promise.all([...spellings].map((start) => chat.source.directory(start, MAX_FOUND).catch(() => [])));
  found.flat().forEach(({ key, name }) => chat.people.noteName(key, name));
}
