/** Whether a vote's signature holds, as far as this browser can check that itself. */

import { toHex } from '../lib/bytes.ts';
import type { Heard } from '../lib/stage/record.ts';
import { storiesIn } from '../lib/stories.ts';
import { headerId } from '../lib/verify/bodies.ts';
import { checkEvidence } from '../lib/verify/evidence.ts';
import { readReceipt } from '../lib/verify/format.ts';
import { verifyReceipt } from '../lib/verify/receipt.ts';
import type { Chat } from './chat.svelte.ts';

export type Signature = { isChecked: boolean; words: string };

/** The proof of a liar's two stories carries both signatures. */
async function inEvidence(chat: Chat, { by, id }: Heard): Promise<Signature | null> {
  const { evidence, committee } = chat.cluster;
  const shown = evidence.find(
    ({ check, said }) =>
      check?.kind === 'proven' && check.accused === by && storiesIn(said.proof)?.some((story) => story.startsWith(id)) === true,
  );
  const check = shown === undefined || committee === null ? null : await checkEvidence(shown.said.proof, committee);
  return check?.kind === 'proven'
    ? { isChecked: true, words: `Your browser has just checked it: replica ${by} signed both stories.` }
    : null;
}

/** The proof of a line carries the sealed votes that decided. */
async function inProof(chat: Chat, { by, id }: Heard, line: { room: string; index: number }): Promise<Signature | null> {
  const room = chat.rooms.room(line.room);
  const there = room.lines.at(line.index);
  if (there === undefined) {
    return null;
  }
  await room.proving.check(there);
  if (there.check.kind !== 'checked') {
    return null;
  }
  const { receipt } = there.check;
  await verifyReceipt(receipt, chat.committee);
  const { commits, headers } = readReceipt(receipt).ordered;
  const [last] = headers.slice(-1);
  if (!commits.some(({ replica }) => replica === by)) {
    return { isChecked: false, words: 'The proof of the line holds as many others as decide, so this one was not kept.' };
  }
  const isThis = last !== undefined && toHex(headerId(last)).startsWith(id);
  return {
    isChecked: true,
    words: `Your browser has just checked it with the key of replica ${by}: it holds.${isThis ? '' : ' It seals a later block, and this one with it.'}`,
  };
}

/** `line` is what the vote is about, if this page has it. */
export async function signatureOf(chat: Chat, vote: Heard, line: { room: string; index: number } | null): Promise<Signature> {
  const found =
    (await inEvidence(chat, vote)) ?? (vote.word === 'COMMIT' && line !== null ? await inProof(chat, vote, line) : null);
  const whose = vote.to === vote.by ? 'The others' : `Replica ${vote.to}`;
  return (
    found ?? {
      isChecked: false,
      words: `${whose} checked it before counting the vote. Only sealed votes are kept, in the proof of the line.`,
    }
  );
}
