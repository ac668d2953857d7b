/** The faulty behaviours that a demo replica can be given, with their menu texts. */

export type Behaviour = {
  name: string;
  does: string;
  about: string;
  /** Tells the user how to see the behaviour's effect. Only some behaviours have this text. */
  shows?: string;
};

export const BEHAVIOURS: readonly Behaviour[] = [
  {
    name: 'equivocate',
    does: 'tell two stories',
    about: 'Another line to some. Costs its vote for good',
    shows: 'Write a line for it to lie about. Once caught, it stays a liar until the chat starts over.',
  },
  { name: 'mute', does: 'fall silent', about: 'As if its plug was pulled' },
  {
    name: 'corrupt-answers',
    does: 'make up answers',
    about: 'Invents what was written',
    shows: 'It votes as before, and invents what came of your line. Write one.',
  },
  {
    name: 'censor',
    does: 'ignore one person',
    about: 'Leaves out who writes next, when it leads',
    shows: 'It leaves out whoever writes next, while it leads. The others see the line wait, and choose another leader.',
  },
];

/** The behaviours listed in the "More" submenu. */
export const MORE_BEHAVIOURS: readonly Behaviour[] = [
  { name: 'forge', does: 'forge signatures', about: 'Votes in others’ names, and invents times' },
  { name: 'omit', does: 'leave things out', about: 'One kind of message after another' },
  { name: 'hoard', does: 'keep things to itself', about: 'Shows that it has them, and gives nothing' },
  { name: 'replay', does: 'repeat old things', about: 'Again and again' },
  { name: 'late-votes', does: 'vote last', about: 'Nobody waits for it' },
  { name: 'flood', does: 'flood the others', about: 'With useless messages' },
  { name: 'storm', does: 'call for a new leader', about: 'Again and again' },
  { name: 'jump', does: 'invent new leaders', about: 'Claims that many came and went' },
  { name: 'ask-for-state', does: 'ask for all data', about: 'Again and again' },
  { name: 'half-batch', does: 'send to half of them', about: 'And fall silent in between, when it leads' },
  { name: 'slow', does: 'be as slow as it may', about: 'Just short of silence, when it leads' },
  { name: 'slow-1ms', does: 'be 1 ms late', about: 'With everything, when it leads' },
  { name: 'slow-10ms', does: 'be 10 ms late', about: 'With everything, when it leads' },
  { name: 'slow-100ms', does: 'be 100 ms late', about: 'With everything, when it leads' },
  { name: 'smart', does: 'be late now and then', about: 'With every second proposal, when it leads' },
  { name: 'tiny-batches', does: 'take one line at a time', about: 'However many wait, when it leads' },
];

/**
 * Returns the label of the action that ends a behaviour. A muted replica never lied, so its label
 * differs.
 */
export function restoreLabel(behaviour: string | undefined): string {
  return behaviour === 'mute' ? 'speak again' : 'be honest again';
}

/** Returns the explanation of whether ending the behaviour fully restores the replica. */
export function restoreHint(behaviour: string | undefined): string {
  return behaviour === 'mute' ? 'It lost nothing' : 'A vote that it lost does not come back';
}
