/** Names the owners of replicas who are not in a room. */

import { field } from 'outvote-client/encoding';
import type { Named } from '../../lib/chat/rooms.ts';
import { escapeName } from '../../lib/text/escape.ts';
import type { Chat } from '../chat.svelte.ts';

/**
 * Returns the name of a replica's owner, or `null` if the owner is the user or one of `people`.
 */
function outsider(chat: Chat, machine: number, people: readonly Named[]): string | null {
  const { description, ownMachine, me } = chat;
  const members = field(description, 'members');
  const owner = chat.encryption.hosts.ownerOf(machine);
  const name = owner?.name ?? String((Array.isArray(members) && field(members[machine], 'name')) || '');
  const isOwner = (one: Named) => (owner ? one.key === owner.key : one.name.toLowerCase() === name.toLowerCase());
  const isInside = (owner ? owner.key === me : machine === ownMachine) || people.some(isOwner);
  return isInside ? null : escapeName(name) || `the owner of machine ${machine}`;
}

/**
 * Returns the names of the replica owners who are not among `people`. It is empty in a demo,
 * where the user runs all replicas.
 */
export function outsiders(chat: Chat, people: readonly Named[]): string[] {
  const machines = Array.from({ length: chat.encryption.hosts.isKnown ? chat.committee.n : 0 }, (_, id) => id);
  return [...new Set(machines.flatMap((machine) => outsider(chat, machine, people) ?? []))];
}

/** The owner of the machine that serves this page, if known and not in this encrypted room. */
export function outsiderServing(chat: Chat, room: string): string | null {
  const { encryption, rooms, cluster } = chat;
  const entries = encryption.known(room)?.checked.seats.map(({ person, name }) => ({ key: person, name })) ?? [];
  const direct = rooms.info(room)?.direct;
  const people = direct ? [direct] : entries;
  const { serving } = cluster;
  return !encryption.hosts.isKnown || people.length === 0 || serving === null ? null : outsider(chat, serving, people);
}
