/**
 * Reads the figures and sample code for the tour's closing panels from the repository, so that they
 * are not duplicated. `manual.ts` calls this at build time, and the Stage fetches the result.
 */

/** The built file with the `Documents`. */
export const DOCUMENTS_PATH = 'manual/next-steps.json';

/**
 * A system's benchmark figure as written in the manual, and its bar's length as a percentage of the
 * largest.
 */
export type Bar = { name: string; isOurs: boolean; figure: string; percent: number };

export type Documents = {
  /** The complete sample program, followed by the excerpt that is displayed. */
  program: string;
  excerpt: string;
  writes: Bar[];
  latency: Bar[];
};

/**
 * For each system: its display name, the start of its row in the benchmark table, and its number of
 * replicas.
 */
const SYSTEMS = [
  ['Outvote, 4 replicas, 1 may lie', 'Outvote, byzantine, each', '4'],
  ['Outvote, 3 replicas, crashes only', 'Outvote, federated, each', '3'],
  ['etcd, 3 replicas, crashes only', 'etcd', '3'],
] as const;

function found<T>(value: T | undefined, what: string): T {
  if (value === undefined) {
    throw new Error(
      `the Stage shows ${what}, which was not found. Restore it, or change apps/chat/web/src/lib/stage/documents.ts`,
    );
  }
  return value;
}

function barsOf(performance: string, heading: string): Bar[] {
  const rows = performance.split('\n').map((row) => row.split('|').map((cell) => cell.trim()));
  const at = rows.findIndex((row) => row[1] === 'system' && row.includes(heading));
  const column = found(rows[at], `the column "${heading}" of docs/performance.md`).indexOf(heading);
  const bars = SYSTEMS.map(([name, system, members]) => {
    const row = rows.slice(at).find((cells) => cells[1]?.startsWith(system) === true && cells[2] === members);
    const what = `"${heading}" of "${system}" with ${members} members in docs/performance.md`;
    // Take the first value of a "p50 / p99" cell. Only "ms" is accepted as a unit, because bars in
    // different units would not be comparable.
    const figure = found(/^[\d,.]+( ms)?(?= \/|$)/.exec(row?.[column] ?? '')?.[0], what);
    return { name, isOurs: system !== 'etcd', figure, percent: parseFloat(figure.replaceAll(',', '')) };
  });
  const largest = Math.max(...bars.map(({ percent }) => percent));
  return bars.map((bar) => ({ ...bar, percent: Math.round((100 * bar.percent) / largest) }));
}

/** Extracts the figures and code. `read` returns the contents of a file in the repository. */
export function readDocuments(read: (path: string) => string): Documents {
  const example = read('crates/outvote/examples/notes.rs');
  const performance = read('docs/performance.md');
  const program = found(/^\/\/ Cargo\.toml[^]*?(?=\n#\[test\])/m.exec(example)?.[0], 'the program of notes.rs');
  return {
    program: program.replace(/^#\[rustfmt.*\n/m, ''),
    excerpt: found(/^impl StateMachine[^]*?^\}/m.exec(program)?.[0], 'the application of notes.rs'),
    writes: barsOf(performance, 'writes a second'),
    latency: barsOf(performance, 'p50 / p99 one in flight'),
  };
}
