/** The text of the status chip, which says how many replicas agree and whether that is enough. */

import type { ReplicaStatus } from './status.ts';
import type { Committee } from 'outvote-client/verify';
import { midSentence } from '../committee/machine-names.ts';
import { capital, number, ordinal } from '../text/english.ts';

/**
 * A replica's state. `clock` means that its vote does not count because its clock is wrong, and
 * `voteless` that it will never vote again.
 */
export type ReplicaState = 'agrees' | 'lies' | 'away' | 'voteless' | 'clock';
export type Mark = 'agrees' | 'away' | 'lies';

export function isLying({ behaviour }: Pick<ReplicaStatus, 'behaviour'>): boolean {
  return behaviour !== 'honest' && behaviour !== '';
}

export function replicaStateOf(replica: ReplicaStatus): ReplicaState {
  if (isLying(replica) && replica.behaviour !== 'mute') {
    return 'lies';
  }
  if (!replica.reachable || replica.behaviour === 'mute') {
    return 'away';
  }
  if (replica.observer) {
    return 'voteless';
  }
  return replica.clock_wrong ? 'clock' : 'agrees';
}

/**
 * Returns how a replica is drawn in the status icon. A replica that cannot vote is drawn as
 * offline.
 */
export function markOf(side: ReplicaState): Mark {
  return side === 'agrees' || side === 'lies' ? side : 'away';
}

/** The chip's texts. `short` is for phones, and `ariaLabel` is for screen readers. */
export type Trust = { label: string; short: string; ariaLabel: string; isEnough: boolean };

/** The status while no replica is reachable. `advice` says what the user can do about it. */
export type Outage = Trust & { advice: string };

const CHECK_CONNECTION = 'Check your internet connection.';

export const OFFLINE: Outage = {
  label: 'Offline',
  short: 'Offline',
  ariaLabel: 'You are offline',
  advice: 'This device reaches none of the machines, so their state is unknown.',
  isEnough: false,
};

/** A phone without reception may still claim to be online, so this blames neither side. */
export const ALL_DOWN: Outage = {
  label: 'Not connected',
  short: 'Waiting',
  ariaLabel: 'No connection to any machine',
  advice: `The state of the machines is unknown. ${CHECK_CONNECTION} If other websites work, tell the machines’ owners.`,
  isEnough: false,
};

/** A demo on the user's own computer needs no network, so the demo has stopped or is slow. */
export const DEMO_DOWN: Outage = {
  label: 'No response',
  short: 'Waiting',
  ariaLabel: 'The demo is not responding',
  advice: 'This computer may be busy. If the demo has stopped, run “outvote demo” to start it again.',
  isEnough: false,
};

/** The status while the only replica that this browser can use, which has this name, is down. */
export function serverDown(name: string): Outage {
  return {
    ...ALL_DOWN,
    ariaLabel: `No connection to ${midSentence(name)}`,
    advice: `It is the only machine that this browser can reach, so the state of the others is unknown. ${CHECK_CONNECTION} If other websites work, tell its owner. A second machine with HTTPS would keep you connected.`,
  };
}

export type Sizes = Pick<Committee, 'mode' | 'n' | 'f' | 'quorum'>;

export function trust(sides: readonly ReplicaState[], { mode, n, f, quorum }: Sizes): Trust {
  const on = (side: ReplicaState) => sides.filter((other) => other === side).length;
  const lying = on('lies');
  const agreeing = on('agrees');
  if (agreeing >= n) {
    const ariaLabel = n === 1 ? 'The machine is online' : `All ${number(n)} machines agree`;
    return { label: n === 1 ? 'Online' : 'All agree', short: '', ariaLabel, isEnough: true };
  }
  const liars = `${lying} ${lying === 1 ? 'machine lies' : 'machines lie'}`;
  const liarsLabel = `${capital(lying)} ${lying === 1 ? 'machine lies and is' : 'machines lie and are'}`;
  if (mode === 'federated' && lying > 0) {
    return { label: liars, short: 'Careful', ariaLabel: `${liarsLabel} believed`, isEnough: lying + agreeing >= quorum };
  }
  if (lying > f) {
    return {
      label: liars,
      short: 'Careful',
      ariaLabel: `${capital(lying)} machines are lying, but the others can outvote only ${number(f)}. New messages may be delayed, or people may see different messages`,
      isEnough: false,
    };
  }
  if (agreeing < quorum) {
    const ariaLabel = `${capital(agreeing)} of ${number(n)} machines agree. New messages wait for a ${ordinal(quorum)} machine`;
    return { label: `Waiting for a ${ordinal(quorum)} machine`, short: 'Waiting', ariaLabel, isEnough: false };
  }
  if (lying > 0) {
    return { label: `${liars}, outvoted`, short: 'Outvoted', ariaLabel: `${liarsLabel} outvoted`, isEnough: true };
  }
  const isAbout = on('away') > 0 ? 'online' : 'voting';
  const ariaLabel = `${capital(agreeing)} of ${number(n)} machines are ${isAbout}, which is enough`;
  return { label: `${agreeing} of ${n} ${isAbout}`, short: `${agreeing} of ${n}`, ariaLabel, isEnough: true };
}

/**
 * Returns true if the status chip is shown. Outside a demo it appears only when something is wrong.
 * An offline replica that does not stop the chat is shown only to users who host a replica.
 */
export function isChipShown({ isEnough }: Trust, marks: readonly Mark[], isDemo: boolean, isHost: boolean): boolean {
  return isDemo || !isEnough || marks.includes('lies') || (isHost && marks.includes('away'));
}
