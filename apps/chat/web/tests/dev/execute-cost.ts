/**
 * Compares the CPU time of the JavaScript client's `execute` between programs, on Linux:
 * `npm run execute-cost -- my-chat [OTHER...]`. Each program must be next to `$OUTVOTE_BINARY`, and
 * have the tutorial's commands. The programs take turns, so that noise affects them alike.
 */

import { readFileSync } from 'node:fs';
import type * as Package from 'outvote-client';
import { ApplicationCluster } from '../support/application.ts';
import { note } from '../support/client-page.ts';

const ROUNDS = 7;
const WRITES = 192;
/** Linux reports a process's CPU time in ticks of this length. */
const TICK_MS = 10;

type Subject = { program: string; client: Package.Client; replicas: string[] };
type Cost = { clientMs: number; replicasMs: number };

const children = () => readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').split(' ').filter(Boolean);

function cpuMsOf(pid: string): number {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11, 13) ?? [];
  return (Number(user) + Number(system)) * TICK_MS;
}

function used({ replicas }: Subject): Cost {
  const { user, system } = process.cpuUsage();
  return { clientMs: (user + system) / 1_000, replicasMs: replicas.reduce((sum, pid) => sum + cpuMsOf(pid), 0) };
}

/** Returns the cost of one write, if the client makes `atOnce` calls at a time. */
async function round(subject: Subject, atOnce: number): Promise<Cost> {
  const before = used(subject);
  for (let done = 0; done < WRITES; done += atOnce) {
    await Promise.all(Array.from({ length: atOnce }, (_, at) => subject.client.execute(note('ada', `note ${done + at}`))));
  }
  const { clientMs, replicasMs } = used(subject);
  return { clientMs: (clientMs - before.clientMs) / WRITES, replicasMs: (replicasMs - before.replicasMs) / WRITES };
}

const medianMs = (values: number[]) => `${values.sort((a, b) => a - b)[ROUNDS >> 1]?.toFixed(2)} ms`;

async function compare(subjects: Subject[], atOnce: number): Promise<void> {
  const costs = new Map(subjects.map((subject) => [subject, [] as Cost[]]));
  // The first round warms up the client's code, and is not counted.
  for (let at = 0; at <= ROUNDS; at += 1) {
    for (const [subject, rounds] of costs) {
      rounds.push(await round(subject, atOnce));
    }
  }
  for (const [{ program }, [, ...rounds]] of costs) {
    const client = medianMs(rounds.map(({ clientMs }) => clientMs));
    const replicas = medianMs(rounds.map(({ replicasMs }) => replicasMs));
    const both = medianMs(rounds.map(({ clientMs, replicasMs }) => clientMs + replicasMs));
    console.log(`| ${program} | ${atOnce} | ${client} | ${replicas} | ${both} |`);
  }
}

const clusters: ApplicationCluster[] = [];
const subjects: Subject[] = [];
try {
  for (const program of process.argv.length > 2 ? process.argv.slice(2) : ['my-chat']) {
    const others = children();
    const cluster = await ApplicationCluster.start(program);
    clusters.push(cluster);
    const client = await cluster.connect();
    subjects.push({ program, client, replicas: children().filter((pid) => !others.includes(pid)) });
    await client.execute({ Join: 'ada' });
  }
  console.log('| Program | Calls at a time | Client | Four replicas | Both |');
  await compare(subjects, 1);
  await compare(subjects, 32);
} finally {
  subjects.forEach(({ client }) => client.close());
  await Promise.all(clusters.map((cluster) => cluster.stop()));
}
