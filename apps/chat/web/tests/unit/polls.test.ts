/** G76 to G82: polls, against the vectors of the Rust code. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { bytesOf, concat, Reader, toHex, Writer } from 'outvote-client/encoding';
import { decodeContent, encodeContent, type Poll } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { encodeOperation } from '../../src/lib/chat/operations.ts';
import { encodeQuery, type Query } from '../../src/lib/chat/queries.ts';
import { readEntry } from '../../src/lib/chat/responses.ts';
import { type MessageItem, Timeline } from '../../src/lib/chat/timeline.ts';
import { previewOf } from '../../src/lib/chat/titles.ts';
import { Ballots, type BallotSource, readPollPage } from '../../src/lib/polls/ballots.ts';
import { type PollForm, pollFrom } from '../../src/lib/polls/form.ts';
import { pollSummary, pollTag, readPoll, voteTag } from '../../src/lib/polls/format.ts';
import { encodeEntry, pollDigest, savedResult } from '../../src/lib/polls/saved-result.ts';
import { doubtsOf, encodeVote, tally } from '../../src/lib/polls/tally.ts';

type Vectors = Record<'question' | 'text' | 'encoded_entry' | 'query' | 'response' | 'certify', string> & {
  choices: [string, number][];
  deadline_us: number;
  cases: { name: string; votes: string[]; voters: string[][]; digest: string }[];
};
const vectors = JSON.parse(readFileSync('../vectors/polls.json', 'utf8')) as Vectors;
const entryOf = (hex: string) => readEntry(new Reader(bytesOf(hex)), 'lobby');
const opened = entryOf(vectors.encoded_entry);
const poll: Poll = {
  question: vectors.question,
  choices: vectors.choices.map(([label, places]) => ({ label, places })),
  deadlineUs: vectors.deadline_us,
};

function voteBy(author: string, index: number, choice: number | null, more: Partial<Entry> = {}): Entry {
  const content = toHex(encodeVote({ poll: opened.index, choice }));
  const key = toHex(new Uint8Array(32).fill(author.charCodeAt(0)));
  return { ...opened, index, author, key, notify: [voteTag(opened.index)], content, ...more };
}

const namesIn = (votes: readonly Entry[]) =>
  tally(poll, opened.index, votes).map(({ placed, waiting }) => [...placed, ...waiting].map(({ author }) => author));

test('a poll, its query and its certification have the bytes of the vectors', () => {
  const stamp = { writtenUs: 7, names: { salt: '09'.repeat(16), after: [], quoted: null } };
  const content = encodeContent({ kind: 'text', text: vectors.text, reply: null, originalTimeUs: null, ...stamp, poll });
  assert.deepEqual([toHex(content), [pollTag(poll)]], [opened.content, opened.notify]);
  const today = encodeContent({ kind: 'text', text: pollSummary(poll), reply: null, originalTimeUs: null, ...stamp, poll });
  assert.deepEqual(readPoll({ ...opened, content: toHex(today) }), poll);
  assert.deepEqual(readPoll(opened), poll);
  assert.equal(toHex(encodeEntry(opened)), vectors.encoded_entry);
  assert.equal(toHex(encodeQuery({ kind: 'poll', room: 'lobby', index: 5, after: 6 })), vectors.query);
  assert.equal(toHex(encodeOperation({ kind: 'certify-poll', room: 'lobby', index: 5 })), vectors.certify);
  const page = readPollPage(bytesOf(vectors.response), 'lobby');
  assert.deepEqual([page.poll, namesIn(page.votes), page.total, page.isClosed], [opened, [[], ['ada']], 2, true]);
});

for (const { name, votes, voters, digest } of vectors.cases) {
  test(`G79, G81, G82: ${name}`, () => {
    assert.deepEqual(namesIn(votes.map(entryOf)), voters);
    assert.equal(toHex(pollDigest([opened, ...votes.map(entryOf)])), digest);
  });
}

test('G80: a poll that is cut short, has another tag or shows another text is an ordinary text', () => {
  for (let end = 0; end < opened.content.length; end += 2) {
    assert.equal(readPoll({ ...opened, content: opened.content.slice(0, end) }), null);
  }
  assert.equal(readPoll({ ...opened, notify: [] }), null);
  assert.equal(readPoll({ ...opened, notify: [pollTag({ ...poll, deadlineUs: 1 })] }), null);
  const content = decodeContent(opened.content);
  assert.ok(content.kind === 'text');
  assert.equal(readPoll({ ...opened, content: toHex(encodeContent({ ...content, text: 'Who pays?' })) }), null);
});

test('G78: the timeline shows a poll without its edits, its votes, its tag or the line for old clients', () => {
  const timeline = new Timeline();
  const edit = { ...opened, index: 9, notify: [], content: toHex(encodeContent({ kind: 'edit', index: 5, text: 'Who pays?' })) };
  [voteBy('ben', 7, 0), opened, edit, voteBy('eve', 6, 1)].forEach((entry) => timeline.take(entry));
  const [item, ...others] = timeline.items() as MessageItem[];
  assert.deepEqual(
    [item?.poll, item?.lastVote, item?.isEdited, item?.reactions, item?.notify, others],
    [poll, 7, false, [], [], []],
  );
  assert.equal(`${item?.text}\nUpdate your app to vote.`, vectors.text);
  assert.equal(previewOf(decodeContent(opened.content), 'Ada'), `Ada: 📊 ${poll.question}`);
});

test('G81: a salt that is used again voids only the same author’s vote, and doubtful voters are named', () => {
  const votes = [
    voteBy('ada', 6, 0, { salt: 'aa' }),
    voteBy('ben', 7, 0, { salt: 'aa', isUnverified: true }),
    voteBy('ada', 8, 1, { salt: 'aa' }),
    voteBy('ada', 9, 1, { salt: 'bb', content: '05', locked: '05' }),
  ];
  assert.deepEqual(namesIn(votes), [['ada', 'ben'], []]);
  assert.deepEqual(
    doubtsOf(votes).map(({ author, reason }) => `${author} ${reason}`),
    ['ben not verified', 'ada could not be read'],
  );
});

test('G81: votes are loaded page by page, and later only those that follow', async () => {
  const all = [voteBy('ada', 6, 0), voteBy('ben', 7, 0), voteBy('eve', 8, 1)];
  const asked: number[] = [];
  const ask = (query: Query) => {
    assert.ok(query.kind === 'poll');
    asked.push(query.after);
    const page = all
      .filter(({ index }) => index > query.after)
      .slice(0, 2)
      .map(encodeEntry);
    const end = new Writer().u64(BigInt(all.length)).bool(false).bytes();
    return Promise.resolve(concat(Uint8Array.of(231), encodeEntry(opened), new Writer().u32(page.length).bytes(), ...page, end));
  };
  const source = { mark: 1, ask, opener: { open: (_: string, page: unknown) => Promise.resolve(page) } };
  const ballots = new Ballots(source as unknown as BallotSource, 'lobby', 5);
  await ballots.refresh();
  await ballots.refresh();
  all.push(voteBy('ada', 9, null));
  source.mark = 2;
  await ballots.refresh();
  assert.deepEqual(asked, [5, 7, 8]);
  assert.deepEqual(namesIn(ballots.votes ?? []), [['ben'], ['eve']]);
});

test('G79: a result is saved only if the receipt certifies exactly these votes', () => {
  const entries = [opened, voteBy('ada', 6, 0), voteBy('ben', 7, 1)];
  const result = concat(Uint8Array.of(228), pollDigest(entries));
  assert.deepEqual(JSON.parse(savedResult('lobby', entries, {}, result)), {
    format: 'outvote-poll/1',
    room: 'lobby',
    entries: entries.map((entry) => toHex(encodeEntry(entry))),
    receipt: {},
  });
  assert.throws(() => savedResult('lobby', entries.slice(0, 2), {}, result), /certified other votes/);
});

test('G76, G80: the form explains each fault, and skips empty rows', () => {
  const rows = (...labels: string[]) => labels.map((label) => ({ label, places: '' }));
  const from = (change: Partial<PollForm>) =>
    pollFrom({ question: 'Lunch?', choices: rows('a', 'b'), deadline: '', ...change }, Date.parse('2027-01-01T12:00'));
  const faults: [Partial<PollForm>, RegExp][] = [
    [{ question: ' \u3000' }, /needs a question/],
    [{ question: 'é'.repeat(251) }, /question is too long/],
    [{ choices: rows('a', ' ') }, /at least two choices/],
    [{ choices: rows(...'abcdefghijklm') }, /at most 12 choices/],
    [{ choices: rows('a', 'x'.repeat(201)) }, /choice is too long/],
    [{ choices: rows('a', ' a') }, /Two choices are the same/],
    [{ choices: [...rows('a', 'b'), { label: '', places: '2' }] }, /places but no text/],
    ...['0', '-1', '1.5', 'two', '1001', '65537'].map((places): [Partial<PollForm>, RegExp] => [
      { choices: [...rows('a'), { label: 'b', places }] },
      /between 1 and 1,000/,
    ]),
    [{ deadline: '2027-01-01T12:00' }, /in the past/],
    [{ deadline: '2028-01-03T12:00' }, /more than a year away/],
    [{ deadline: '275761-01-01T12:00' }, /more than a year away/],
  ];
  faults.forEach(([change, error]) => assert.match(String(from(change)), error));
  assert.deepEqual(from({ choices: [{ label: ' a\tb ', places: ' 3' }, ...rows('', 'c')], deadline: '2027-01-02T12:00' }), {
    question: 'Lunch?',
    choices: [
      { label: 'a b', places: 3 },
      { label: 'c', places: 0 },
    ],
    deadlineUs: Date.parse('2027-01-02T12:00') * 1_000,
  });
});

test('G78: an edit with a vote tag changes no message', () => {
  const timeline = new Timeline();
  const content = toHex(encodeContent({ kind: 'text', text: 'hello', reply: null, originalTimeUs: null }));
  const edit = toHex(encodeContent({ kind: 'edit', index: 5, text: 'rude words' }));
  timeline.take({ ...opened, notify: [], content });
  timeline.take({ ...opened, index: 6, notify: [voteTag(1)], content: edit });
  assert.equal((timeline.item(5) as MessageItem).text, 'hello');
});
