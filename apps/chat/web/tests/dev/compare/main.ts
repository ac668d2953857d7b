/**
 * Compares the chat's speed in two builds of `outvote`: `npm run compare -- PROGRAM REFERENCE`.
 * The builds take turns, so that a change in the machine's speed affects both. It needs Linux.
 */

import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from './cluster.ts';
import { type Load, LOADS } from './loads.ts';

const USAGE = 'usage: npm run compare -- PROGRAM REFERENCE [--rounds N] [--only PART_OF_A_LOAD_NAME]';

const median = (numbers: number[]) => [...numbers].sort((a, b) => a - b)[numbers.length >> 1] ?? NaN;

/** Returns the table cells for both builds' median times, and the first one's relative speed. */
function cells([program = [], reference = []]: number[][]): string {
  const speed = median(program.map((ms, round) => (reference[round] ?? NaN) / ms));
  return `${Math.round(median(program))} / ${Math.round(median(reference))} | ${speed.toFixed(2)}`;
}

async function compare(clusters: Cluster[], load: Load, rounds: number): Promise<string> {
  const prepare = async (cluster: Cluster) => ({
    cluster,
    run: await load(cluster),
    elapsed: [] as number[],
    cpu: [] as number[],
  });
  const builds = await Promise.all(clusters.map(prepare));
  // One unmeasured round opens the connections and fills the caches.
  await Promise.all(builds.map(({ run }) => run(async (work) => void (await work()))));
  for (let round = 0; round < rounds; round += 1) {
    for (const { cluster, run, elapsed, cpu } of round % 2 === 0 ? builds : [...builds].reverse()) {
      await run(async (work) => {
        const cpuMs = cluster.cpuMs();
        const startMs = performance.now();
        await work();
        elapsed.push(performance.now() - startMs);
        cpu.push(cluster.cpuMs() - cpuMs);
      });
    }
  }
  await Promise.all(clusters.map((cluster) => cluster.expectPaths()));
  return `${cells(builds.map(({ elapsed }) => elapsed))} | ${cells(builds.map(({ cpu }) => cpu))}`;
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '7' }, only: { type: 'string', default: '' } },
});
const rounds = Number(values.rounds);
const selected = LOADS.filter(({ name }) => name.includes(values.only));
if (positionals.length !== 2 || !Number.isInteger(rounds) || rounds < 1 || selected.length === 0) {
  console.error(`${USAGE}\nThe loads are:\n${LOADS.map(({ name }) => `  ${name}`).join('\n')}`);
  process.exit(2);
}
// npm runs a script in its package's directory, and passes the user's directory in `INIT_CWD`.
const programs = positionals.map((path) => resolve(process.env['INIT_CWD'] ?? '.', path));

console.log(
  '| Load | Elapsed ms, program / reference | Relative speed | CPU ms, program / reference | Relative speed by CPU time |',
);
console.log('| --- | --- | --- | --- | --- |');
for (const network of new Set(selected.map((one) => one.network))) {
  const clusters = programs.map((program) => new Cluster(program, network));
  try {
    for (const cluster of clusters) {
      await cluster.start();
    }
    for (const { name, load } of selected.filter((one) => one.network === network)) {
      console.log(`| ${name} | ${await compare(clusters, load, rounds)} |`);
    }
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}
