/** Traces of the simulator that somebody drops on the Stage. */

import { readTrace } from '../lib/stage/record.ts';
import { placesIn, type Story, storyOf } from '../lib/stage/story.ts';

/** The longest trace that is read, the most replicas that are drawn, and the most stories. */
const [MOST_BYTES, MOST_MEMBERS, MOST_STORIES] = [50 * 1024 * 1024, 16, 200];

/** All that happens in a trace; nothing if the file is none. */
export async function storiesOfTrace(file: File): Promise<Story[]> {
  const heard = file.size > MOST_BYTES ? [] : readTrace(await file.text());
  const members = Math.max(3, ...heard.map(({ from, to }) => Math.max(from, to) + 1));
  return members > MOST_MEMBERS
    ? []
    : placesIn(heard)
        .slice(0, MOST_STORIES)
        .flatMap((place) => storyOf(heard, place, members) ?? []);
}
