/** Finds the first message of a day by sampling, without reading the whole room. */

import { readSpan, type Span } from './change-log.ts';
import { decodeContent } from './content.ts';
import type { Entry } from './entries.ts';
import type { ChatSource } from './source.ts';
import { DELAYED_US } from './timeline.ts';

/** Positions sampled in parallel per round, and entries read at each, as not all are messages. */
const SAMPLES = 6;
const SAMPLE_ENTRIES = 4;
/** A span of this many entries is read completely. */
const LAST_SPAN = 100;

function messageOf(entry: Entry): { index: number; timeUs: number; originalTimeUs: number | null }[] {
  const content = entry.isHidden ? null : decodeContent(entry.content);
  return content !== null && 'originalTimeUs' in content ? [{ ...entry, originalTimeUs: content.originalTimeUs }] : [];
}

/** Returns the beginning of a day (`YYYY-MM-DD`) in the user's time zone. */
export const startOfDayUs = (day: string) => 1_000 * Date.parse(`${day}T00:00`);

/**
 * U5: skips the delayed messages that were confirmed on a day but written before it. Only those at
 * the beginning of the day count, because an author can claim any time of writing.
 */
async function afterDelayed(source: ChatSource, room: string, { from, end }: Span, dayUs: number): Promise<number> {
  let index = from;
  for (let at = from; at < end; at += LAST_SPAN) {
    for (const entry of await readSpan(source, room, { from: at, end: Math.min(end, at + LAST_SPAN) })) {
      const content = decodeContent(entry.content);
      const writtenUs = (content.kind === 'text' ? content.writtenUs : undefined) ?? entry.timeUs;
      if (writtenUs < dayUs && entry.timeUs - writtenUs > DELAYED_US) {
        index = entry.index + 1;
      } else if (messageOf(entry).length > 0) {
        return index;
      }
    }
    if (index <= at) {
      break;
    }
  }
  return index;
}

/**
 * Returns the index that follows the last message written before `day` (`YYYY-MM-DD`). An imported
 * message counts with its original time, which has no time zone and is stored as UTC.
 */
export async function findDate(source: ChatSource, room: string, within: Span, day: string): Promise<number> {
  const localUs = startOfDayUs(day);
  const importedUs = 1_000 * Date.parse(`${day}T00:00Z`);
  const isEarlier = ({ timeUs, originalTimeUs = null }: { timeUs: number; originalTimeUs?: number | null }) =>
    originalTimeUs === null ? timeUs < localUs : originalTimeUs < importedUs;
  const isEarlierAt = async (index: number) => {
    const { entries } = await source.entries(room, { after: index - 1, limit: SAMPLE_ENTRIES });
    const sample = entries.flatMap(messageOf)[0] ?? entries[0];
    return sample !== undefined && isEarlier(sample);
  };
  let { from, end } = within;
  while (end - from > LAST_SPAN) {
    const step = (end - from) / (SAMPLES + 1);
    const positions = Array.from({ length: SAMPLES }, (_, at) => from + Math.floor((at + 1) * step));
    const last = (await Promise.all(positions.map(isEarlierAt))).lastIndexOf(true);
    from = positions[last] ?? from;
    end = positions[last + 1] ?? end;
  }
  const earlier = (await readSpan(source, room, { from, end })).flatMap(messageOf).findLast(isEarlier);
  return afterDelayed(source, room, { from: earlier === undefined ? from : earlier.index + 1, end: within.end }, localUs);
}
