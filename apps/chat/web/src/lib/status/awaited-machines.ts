/** Names the machines that must return before the quorum is complete. */

import { midSentence, type NameOf } from '../committee/machine-names.ts';
import { number } from '../text/english.ts';
import type { Mark } from './trust.ts';

/** Returns a phrase such as "Tove’s machine or Sam’s machine", or `''` if none is needed. */
export function awaitedMachines(marks: readonly Mark[], quorum: number, nameOf: NameOf): string {
  const names = marks.flatMap((mark, id) => (mark === 'agrees' ? [] : midSentence(nameOf(id))));
  const needed = quorum - (marks.length - names.length);
  if (needed <= 0 || names.length === 0) {
    return '';
  }
  const list = new Intl.ListFormat('en-GB', { type: needed === 1 ? 'disjunction' : 'conjunction' }).format(names);
  return needed === 1 || needed >= names.length ? list : `${number(needed)} of ${list}`;
}
