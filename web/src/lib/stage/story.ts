/** Something that happened among the machines, as a few moments. */

import type { Heard } from './record.ts';
import type { Moment } from './seats.ts';

/** The moments of each kind. One with `?` may not have come. */
export type Plot =
  /** A block is kept. `counting` is the last moment before any machine has enough votes. */
  | { kind: 'agree'; proposed: Moment; heard: Moment; counting: Moment; kept: Moment }
  /** A machine signs two votes in round two. */
  | { kind: 'lies'; told: Moment; kept: Moment; shown: Moment }
  /** The leader proposes two blocks for one place, and is replaced. */
  | { kind: 'leader'; proposed: Moment; heard: Moment; replaced: Moment; kept?: Moment }
  /** The leader is silent or late, and is replaced. */
  | { kind: 'dies'; missed: Moment; replaced: Moment; kept?: Moment }
  /** A machine tells a client something else than the others do. */
  | { kind: 'made'; answered: Moment }
  /** Honest machines keep different blocks: there were too many liars. */
  | { kind: 'split'; proposed: Moment; kept: Moment };

export type Story = Plot & {
  /** The machine that it is about: the liar, or the leader. */
  machine: number;
  /** The block that it is about; -1 for none. */
  place: number;
  /** Eight digits of the name that most honest machines gave that block. */
  id?: string;
  /** When it began, microseconds since 1970. */
  atUs: number;
  /** The lines that it is made of: they give the same story again. */
  record: readonly Heard[];
};

/** One sentence, for lists and offers. */
export function summary(story: Story): string {
  const machine = `Machine ${story.machine}`;
  if (story.kind === 'dies') {
    return `${machine} ${story.missed.silent.includes(story.machine) ? 'stopped answering' : 'was too slow'}.`;
  }
  const lied = `${machine} told two stories.`;
  const said = { agree: 'A line was kept.', made: `${machine} made up an answer.`, split: 'The chat was split.' };
  return { ...said, lies: lied, leader: lied }[story.kind];
}
