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
    about: 'Sends conflicting votes. Excluded once caught',
    shows: 'Send a message for it to lie about. The other machines will outvote it.',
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
    about: 'As leader, ignores the next person who writes',
    shows: 'Send a message for it to ignore. The others notice the delay, and choose a new leader.',
  },
];

/** The behaviours listed in the "More" submenu. */
export const MORE_BEHAVIOURS: readonly Behaviour[] = [
  { name: 'forge', does: 'forge signatures', about: 'Poses as other machines, and reports false times' },
  { name: 'omit', does: 'leave things out', about: 'Skips some messages to the other machines' },
  { name: 'hoard', does: 'keep things to itself', about: 'Claims to have data, but never sends it' },
  { name: 'replay', does: 'repeat old messages', about: 'Again and again' },
  { name: 'late-votes', does: 'vote last', about: 'Responds late, so the others go on without it' },
  { name: 'flood', does: 'flood the others', about: 'With useless messages' },
  { name: 'storm', does: 'call for a new leader', about: 'Again and again' },
  { name: 'jump', does: 'invent new leaders', about: 'Falsely claims that the leader changed often' },
  { name: 'ask-for-state', does: 'ask for all data', about: 'Again and again' },
  { name: 'half-batch', does: 'send to half of them', about: 'As leader, sends data to only half the machines' },
  { name: 'slow', does: 'be as slow as possible', about: 'As leader, is just fast enough to stay leader' },
  { name: 'slow-1ms', does: 'be 1 ms late', about: 'As leader, delays every batch of messages' },
  { name: 'slow-10ms', does: 'be 10 ms late', about: 'As leader, delays every batch of messages' },
  { name: 'slow-100ms', does: 'be 100 ms late', about: 'As leader, delays every batch of messages' },
  { name: 'smart', does: 'be late now and then', about: 'As leader, delays every second batch of messages' },
  { name: 'tiny-batches', does: 'take one message at a time', about: 'As leader, even if many messages are waiting' },
];

const OF_LEADERS = ['censor', 'half-batch', 'slow', 'slow-1ms', 'slow-10ms', 'slow-100ms', 'smart', 'tiny-batches'];

/** Returns true if the behaviour has an effect only while its replica is the leader. */
export const needsLead = (behaviour: string) => OF_LEADERS.includes(behaviour);

/**
 * Returns the label of the action that ends a behaviour. A muted replica never lied, so its label
 * differs.
 */
export function restoreLabel(behaviour: string | undefined): string {
  return behaviour === 'mute' ? 'speak again' : 'be honest again';
}

/** Returns the explanation of whether ending the behaviour fully restores the replica. */
export function restoreHint(behaviour: string | undefined): string {
  return behaviour === 'mute'
    ? 'It takes part in the chat as before'
    : 'If it was excluded for lying, a new machine takes its place';
}
