/** Reads simulator trace files that the user drops on the Stage. */

import { escapeName } from '../lib/text/escape.ts';
import { findStories, isNews } from '../lib/stage/story-log.ts';
import { replay } from '../lib/stage/narrator.ts';
import type { Action, Notice } from '../lib/stage/live-view.ts';
import { readTrace } from '../lib/stage/record.ts';
import { summary } from '../lib/stage/story.ts';

/** Limits on the bytes read from a trace, the replicas drawn, and the replays offered. */
const MAX_BYTES = 2 * 1024 * 1024;
const MAX_MEMBERS = 16;
const MAX_STORIES = 20;

/**
 * Returns a notice that offers replays of the faults in a trace, or of its first block if it has no
 * faults.
 */
export async function noticeOfTrace(file: File): Promise<Notice> {
  const name = escapeName(file.name);
  const events = readTrace(await file.slice(0, MAX_BYTES).text());
  const members = events.reduce((max, { from, to }) => Math.max(max, from + 1, to + 1), 3);
  const all = members > MAX_MEMBERS ? [] : findStories(events, members);
  const actions = (all.some(isNews) ? all.filter(isNews).slice(0, MAX_STORIES) : all.slice(0, 1)).map((story, at): Action => ({
    kind: 'show',
    label: `${at + 1}. ${summary(story)}`,
    film: replay(story, 'Replay', name),
  }));
  return actions.length > 0
    ? { what: name, reason: 'These events come from the trace file, not from your chat.', actions }
    : {
        what: `${name} contains no events that the Stage can replay.`,
        reason: 'Drop a trace file, such as the one that “outvote sim --seed 36 --trace FILE” writes.',
        actions,
      };
}
