/** What a committee of a given size and mode guarantees, in words. */

import type { Sizes } from './trust.ts';
import { capital, number } from './words.ts';

/** Returns a text that describes which failures this committee tolerates. */
export function bears({ mode, n, f, quorum }: Sizes): string {
  if (mode === 'byzantine') {
    return `${capital(quorum)} equal votes decide. ${capital(f)} of the ${number(n)} may fail or lie.`;
  }
  if (n === 1) {
    return 'It decides alone. If it lies, it is believed.';
  }
  const away = n === quorum ? 'None may be away.' : `${capital(n - quorum)} may be away.`;
  return `They trust each other, and ${number(quorum)} decide. ${away} One that lies is believed.`;
}

/** Returns a text that describes what this many signatures on a message guarantee. */
export function worthOf({ mode }: Sizes, signers: number, line: 'your line' | 'this line'): string {
  const signed = `${capital(signers)} machine${signers === 1 ? '' : 's'} signed ${line}`;
  return mode === 'byzantine'
    ? `${signed}, so no single one can change it.`
    : `${signed}. That holds if you trust every machine here: one that lies can write in anybody’s name.`;
}
