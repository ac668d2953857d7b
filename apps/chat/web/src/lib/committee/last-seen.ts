/** H39: remembers the latest block that this browser has seen, in case a successor lacks it. */

import { readSetting, saveSetting } from '../storage/settings.ts';

/** A busy chat has many blocks per second, and each write to `localStorage` reaches every tab. */
const SAVE_MS = 1_000;

const place = (cluster: string) => `outvote.block.${cluster}`;

/** Returns the latest block of this cluster that any tab has saved, or 0. */
export function lastSeen(cluster: string): number {
  return Number(readSetting(place(cluster))) || 0;
}

/**
 * Returns a function that records a block. It saves at most once per second, and also when the
 * tab is hidden or closed, because its timer may never fire after that.
 */
export function recordLastSeen(cluster: string): (block: number) => void {
  let latest = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const save = () => {
    clearTimeout(timer);
    timer = undefined;
    if (latest > lastSeen(cluster)) {
      saveSetting(place(cluster), latest);
      timer = setTimeout(save, SAVE_MS);
    }
  };
  addEventListener('pagehide', save);
  addEventListener('visibilitychange', save);
  return (block) => {
    latest = block;
    if (timer === undefined) {
      save();
    }
  };
}
