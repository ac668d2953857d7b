/**
 * Resumes playback that has stopped although its data has arrived. WebKit on Linux pauses its
 * player to buffer, and never resumes it if the buffer fills before that pause has taken effect.
 */

import { isWebKit } from '../browser/engine.ts';

const CHECK_MS = 2_000;
/** A player with fewer buffered seconds than this may be right to wait. */
const AHEAD_S = 2;
/** The buffered ranges are estimates, so the last one may end slightly before the file does. */
const TOLERANCE_S = 0.1;

type Player = Pick<
  HTMLMediaElement,
  'buffered' | 'currentTime' | 'duration' | 'ended' | 'error' | 'paused' | 'seeking' | 'pause' | 'play'
>;

function hasDataAhead({ buffered, currentTime, duration }: Player): boolean {
  const needed = Math.min(currentTime + AHEAD_S, duration - TOLERANCE_S);
  return [...Array(buffered.length).keys()].some((at) => buffered.start(at) <= currentTime && buffered.end(at) >= needed);
}

function resume(player: Player): void {
  // The element counts as playing, so `play` alone would do nothing.
  player.pause();
  // Pausing updates the position. At the end of the file, `play` would start it again.
  if (!player.ended) {
    player.play().catch(() => undefined);
  }
}

/** Watches a player until it pauses or fails, or until the returned function is called. */
export function resumeStalls(player: Player, userAgent: string): () => void {
  if (!isWebKit(userAgent) || !userAgent.includes('Linux')) {
    return () => undefined;
  }
  let previous = NaN;
  // Some of these stalls fire no event, so only the position reveals them.
  const timer = setInterval(() => {
    const position = !player.seeking && !player.ended && hasDataAhead(player) ? player.currentTime : NaN;
    if (player.paused || player.error !== null) {
      clearInterval(timer);
    } else if (position === previous) {
      resume(player);
    }
    previous = position;
  }, CHECK_MS);
  return () => clearInterval(timer);
}
