/**
 * The Stage's live ("Now") view: the text about the replicas' current state, and the actions that
 * the user can take.
 */

import { BEHAVIOURS, MORE_BEHAVIOURS, needsLead } from '../status/behaviours.ts';
import { list, number, ordinal, plural } from '../text/english.ts';
import { type Account, isLiar, type Standing } from './account.ts';
import { type Film, quorumOf } from './film.ts';
import { leadersFault, type Story } from './story.ts';

export type Machine = Standing & {
  /** Whether this user gave the replica its present behaviour. */
  isToldByUser: boolean;
  /** The number of messages in the current room that the replica lacks. */
  behind: number;
  /** The time of day at which the replica went offline, or empty if unknown. */
  since: string;
};

export type ClusterFacts = Account<Machine> & {
  /** The number of messages in the current room, or `null` if not all of them are loaded. */
  messageCount: number | null;
  /** The blocks that contain the user's messages in the current room. */
  ownPlaces: readonly number[];
  /** The replay of the votes on the user's last message. */
  own: Story | undefined;
  /** A replica that has just come back online. */
  back: number | null;
  /** The replica that the demo is replacing because this user asked for it. */
  replacing: number | null;
};

export type Action = { label: string } & (
  | { kind: 'replay'; story: Story }
  | { kind: 'show'; film: Film }
  | { kind: 'tell'; id: number; behaviour: string }
  | { kind: 'write' | 'why-three' }
);
export type Notice = { what: string; reason: string; actions: Action[] };

export const SAMPLE_MESSAGE = 'Does this still arrive?';
const WRITE: Action = { kind: 'write', label: `Send “${SAMPLE_MESSAGE}”` };

const isGone = ({ state }: Machine) => state === 'away' || state === 'voteless';
const cannotVote = (machine: Machine) => isGone(machine) || machine.state === 'proven';
const isBroken = (machine: Machine) => machine.state !== 'here' || machine.behaviour !== '';
const replay = (story: Story | undefined, label: string): Action[] =>
  story === undefined ? [] : [{ kind: 'replay', story, label }];
const isStuck = (machines: readonly Machine[]) => machines.filter((one) => !cannotVote(one)).length < quorumOf(machines.length);

const absenceOf = ({ id, state }: Machine) => `Machine ${id} ${state === 'away' ? 'is offline' : 'no longer votes'}`;

function absencesOf(gone: readonly Machine[]): string {
  return gone.length > 1 && gone.every(({ state }) => state === 'away')
    ? `Machines ${list(gone.map(({ id }) => id))} are offline.`
    : gone.map((one) => `${absenceOf(one)}.`).join(' ');
}

/** Returns the short cluster status that is shown above each frame. */
export function shortStatus(machines: readonly Machine[]): string {
  const liar = machines.find(isLiar);
  const gone = machines.find(isGone);
  if (isStuck(machines)) {
    return 'New messages wait';
  }
  return liar ? `Machine ${liar.id} lies` : gone ? absenceOf(gone) : `All ${number(machines.length)} agree`;
}

/** Returns the status text for a replica's box. */
export function machineStatus({ state, behind, since }: Machine, { messageCount, machines }: ClusterFacts): string {
  const keeps =
    messageCount === null
      ? behind === 0
        ? 'has every message'
        : `is ${plural(behind, 'message')} behind`
      : `has ${plural(messageCount - behind, 'message')}`;
  return {
    here: isStuck(machines) ? `${keeps}, waiting` : keeps,
    away: since === '' ? 'not responding' : `since ${since}`,
    voteless: 'no longer votes',
    told: 'was told to lie',
    lies: 'outvoted',
    proven: 'caught and outvoted',
    deposed: 'lost the lead',
  }[state];
}

/** Says what a liar has done, or what it will do. */
function liarNotice({ id, state, leads, behaviour, story }: Machine, { ownPlaces }: ClusterFacts): Notice {
  if (state === 'deposed' && story?.kind === 'dies') {
    const fault = leadersFault(story, ownPlaces.includes(story.place) ? 'your message' : 'a message');
    return {
      what: `Machine ${id} ${fault}, and lost the lead.`,
      reason: 'The others chose a new leader, and no message was lost.',
      actions: replay(story, 'Replay the change of leader'),
    };
  } else if (state !== 'told') {
    const what = `Machine ${id} ${state === 'proven' ? 'signed two conflicting votes' : 'made up an answer'}, and was outvoted.`;
    return { what, reason: 'The lie did not change your chat.', actions: replay(story, 'See it in slow motion') };
  }
  const { does, shows } = [...BEHAVIOURS, ...MORE_BEHAVIOURS].find(({ name }) => name === behaviour) ?? {};
  const will = `Machine ${id} will ${does === undefined || behaviour === 'equivocate' ? 'lie' : does}`;
  return needsLead(behaviour) && !leads
    ? { what: `${will} when it leads.`, reason: 'Only the leader can do that, so nothing happens for now.', actions: [] }
    : { what: `${will} from now on.`, reason: shows ?? 'Send a message, and see that it still arrives.', actions: [WRITE] };
}

function faultNotice(facts: ClusterFacts): Notice | null {
  const { machines, own } = facts;
  const quorum = quorumOf(machines.length);
  if (isStuck(machines)) {
    return {
      what: `${absencesOf(machines.filter(cannotVote))} New messages wait for a ${ordinal(quorum)} vote.`,
      reason: 'Your messages wait, and are delivered when enough machines are back.',
      actions: [{ kind: 'why-three', label: `Why ${number(quorum)}?` }],
    };
  }
  const liars = machines.filter(isLiar);
  const liar = liars.find(({ state }) => state !== 'told') ?? liars[0];
  const gone = machines.filter(isGone);
  const leader = machines.find(({ leads }) => leads);
  if (liar !== undefined) {
    return liarNotice(liar, facts);
  } else if (gone.length === 0) {
    return null;
  } else if (leader?.state === 'away') {
    return {
      what: `The leader, machine ${leader.id}, is not responding.`,
      reason: 'The others will replace it in a moment.',
      actions: [],
    };
  }
  const change = gone.find(({ story }) => story !== undefined)?.story;
  const hasWritten = change !== undefined && own !== undefined && own.atUs > change.atUs;
  return {
    what: change && leader ? `Machine ${leader.id} is the new leader.` : absencesOf(gone),
    reason: `${hasWritten ? 'Your message arrived' : 'Send a message'}: ${number(quorum)} machines are enough.`,
    actions: [...replay(change, 'Replay the change of leader'), ...(hasWritten ? [] : [WRITE])],
  };
}

/** Returns the most important notice about the cluster's current state. */
export function noticeOf(facts: ClusterFacts): Notice {
  const { machines, messageCount, latest, own, back } = facts;
  const all = number(machines.length);
  const three = number(quorumOf(machines.length));
  if (facts.replacing !== null) {
    return {
      what: `Machine ${facts.replacing} is being replaced.`,
      reason: 'Its keys can never vote again, so the others admit a machine with new keys. All messages are kept.',
      actions: [],
    };
  }
  const fault = faultNotice(facts);
  if (fault !== null) {
    return fault;
  }
  const isLevel = machines.every(({ behind }) => behind === 0);
  if (back !== null) {
    const change = latest?.kind === 'dies' && latest.machine === back ? latest : undefined;
    return {
      what: `Machine ${back} is back, and ${isLevel ? 'has caught up' : 'is catching up'}.`,
      reason: `Machine ${machines.find(({ leads }) => leads)?.id ?? 0} remains the leader.`,
      actions: replay(change, 'Replay the change of leader'),
    };
  }
  const same = messageCount === null ? 'messages' : messageCount === 1 ? 'message' : `${messageCount} messages`;
  const what = messageCount === 0 || !isLevel ? `All ${all} machines are online.` : `All ${all} machines have the same ${same}.`;
  return own === undefined
    ? { what, reason: `Send a message, and watch ${all} machines agree on it.`, actions: [WRITE] }
    : { what, reason: `Your last message needed ${three} matching votes.`, actions: replay(own, 'See it in slow motion') };
}

/** Alternates between the two lies that the Stage can replay. */
const nextLie = ({ behaviour }: Machine) => (behaviour === 'corrupt-answers' ? 'equivocate' : 'corrupt-answers');

/** Returns the footer's text, and the actions that are currently possible. */
export function footerOf({ machines, replacing }: ClusterFacts): { text: string; actions: Action[] } {
  if (replacing !== null) {
    return { text: 'The replacement takes a few seconds.', actions: [] };
  }
  const broken = machines.filter(isBroken);
  const well = machines.filter((one) => !isBroken(one));
  const all = number(machines.length);
  const quorum = quorumOf(machines.length);
  const max = machines.length - quorum;
  const behaviourAction = (label: string, machine: Machine | undefined, behaviour: string): Action[] =>
    machine === undefined ? [] : [{ kind: 'tell', label, id: machine.id, behaviour }];
  const restorable = broken.find(({ state, behaviour }) => behaviour !== '' && state !== 'proven' && state !== 'voteless');
  const makeHonest = behaviourAction(
    restorable?.behaviour === 'mute' ? `Start machine ${restorable.id} again` : 'Make it honest again',
    restorable,
    'honest',
  );
  if (well.length > quorum) {
    const leader = well.find(({ leads }) => leads);
    const other = well.findLast(({ leads }) => !leads);
    const actions = [
      ...behaviourAction('Stop the leader', leader, 'mute'),
      ...behaviourAction('Make one lie', other, 'equivocate'),
      ...makeHonest,
    ];
    return { text: 'Break it yourself:', actions };
  }
  if (isStuck(machines)) {
    return { text: `A quorum needs ${number(quorum)} machines.`, actions: makeHonest };
  }
  const lost = broken.find(({ state }) => state === 'proven' || state === 'voteless');
  if (lost !== undefined) {
    const actions = [
      ...behaviourAction('Try another lie', lost, nextLie(lost)),
      ...behaviourAction('Replace it', lost, 'honest'),
    ];
    return { text: `Machine ${lost.id} has lost its vote.`, actions };
  }
  if (restorable !== undefined && restorable.behaviour !== 'mute') {
    const { id, state, isToldByUser } = restorable;
    const another =
      state === 'lies' || state === 'deposed' ? behaviourAction('Try another lie', restorable, nextLie(restorable)) : [];
    const text = isToldByUser ? `You told machine ${id} to lie.` : `Machine ${id} was told to lie.`;
    return { text, actions: [...another, ...makeHonest] };
  }
  return { text: `Only ${number(max)} of ${all} machines may be offline.`, actions: makeHonest };
}
