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
    does: 'vote both ways',
    about: 'Sends different messages to different machines. Loses its vote permanently',
    shows: 'Send a message for it to lie about. Once caught, it stays a liar until the chat starts over.',
  },
  { name: 'mute', does: 'fall silent', about: 'As if its plug was pulled' },
  {
    name: 'corrupt-answers',
    does: 'make up answers',
    about: 'Reports messages that nobody wrote',
    shows: 'It votes as before, but lies about the result. Send a message to see it.',
  },
  {
    name: 'censor',
    does: 'ignore one person',
    about: 'As leader, drops the next person’s messages',
    shows: 'As leader, it drops the next person’s messages. The others notice the delay, and choose a new leader.',
  },
];

/** The behaviours listed in the "More" submenu. */
export const MORE_BEHAVIOURS: readonly Behaviour[] = [
  { name: 'forge', does: 'forge signatures', about: 'Votes in others’ names, and invents times' },
  { name: 'omit', does: 'leave things out', about: 'Drops each kind of protocol message in turn' },
  { name: 'hoard', does: 'keep things to itself', about: 'Claims to have data, but never sends it' },
  { name: 'replay', does: 'repeat old messages', about: 'Again and again' },
  { name: 'late-votes', does: 'vote last', about: 'Nobody waits for it' },
  { name: 'flood', does: 'flood the others', about: 'With useless messages' },
  { name: 'storm', does: 'call for a new leader', about: 'Again and again' },
  { name: 'jump', does: 'invent new leaders', about: 'Claims that the leader changed many times' },
  { name: 'ask-for-state', does: 'ask for all data', about: 'Again and again' },
  { name: 'half-batch', does: 'send to half of them', about: 'As leader, and is silent in between' },
  { name: 'slow', does: 'be as slow as possible', about: 'As leader, just fast enough not to be replaced' },
  { name: 'slow-1ms', does: 'be 1 ms late', about: 'With every proposal, as leader' },
  { name: 'slow-10ms', does: 'be 10 ms late', about: 'With every proposal, as leader' },
  { name: 'slow-100ms', does: 'be 100 ms late', about: 'With every proposal, as leader' },
  { name: 'smart', does: 'be late now and then', about: 'With every second proposal, as leader' },
  { name: 'tiny-batches', does: 'handle one message at a time', about: 'As leader, however many are waiting' },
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
  return behaviour === 'mute' ? 'It lost nothing' : 'A lost vote is not restored';
}
