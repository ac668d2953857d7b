/** The real program: `outvote demo`, four processes on this machine. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { freePorts } from './ports.ts';

const START_MS = 60_000;
const STOP_MS = 15_000;

/** Uses a new connection, because a replica may close an idle one just as it is reused. */
async function getJson(url: string): Promise<unknown> {
  const [response] = (await once(get(url, { agent: false }), 'response')) as [IncomingMessage];
  return json(response);
}

export type ReplicaStatus = {
  id: number;
  pid: number;
  leader: boolean;
  reachable: boolean;
  view: number;
  committed: number;
  behaviour: string;
  observer: boolean;
};

type Options = {
  /** The demo continues from this snapshot, at the addresses of an earlier demo. */
  from?: { snapshot: string; place: Demo };
  viewTimeoutMs?: number | undefined;
};

export class Demo {
  readonly home: string;
  readonly #port: number;
  readonly #child: ChildProcess;
  #output = '';

  private constructor(home: string, port: number, program: string, { from, viewTimeoutMs }: Options) {
    const more = from === undefined ? [] : ['--from', from.snapshot];
    this.home = home;
    this.#port = port;
    this.#child = spawn(program, ['demo', '--home', home, '--port', String(port), ...more], {
      env: { ...process.env, ...(viewTimeoutMs && { OUTVOTE_TIMEOUTS__VIEW_MS: String(viewTimeoutMs) }) },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (data: Buffer) => {
        this.#output = (this.#output + data.toString()).slice(-20_000);
      });
    }
  }

  static program(): string {
    const program = process.env['OUTVOTE_BINARY'];
    if (program === undefined || program === '') {
      throw new Error('set OUTVOTE_BINARY to the built program, such as ../target/release/outvote');
    }
    return program;
  }

  static async start(options: Options = {}): Promise<Demo> {
    const program = Demo.program();
    const port = options.from === undefined ? await freePorts() : options.from.place.#port;
    const demo = new Demo(join(await mkdtemp(join(tmpdir(), 'outvote-page-')), 'demo'), port, program, options);
    const deadline = Date.now() + START_MS;
    for (;;) {
      if (await demo.#isReady()) {
        return demo;
      }
      if (Date.now() > deadline || demo.#child.exitCode !== null) {
        await demo.stop();
        throw new Error(`the demo does not become ready; it said:\n${demo.#output}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  url(id: number): string {
    return `http://127.0.0.1:${this.#port + id}`;
  }

  /** What each replica says of itself: nobody else knows its process. */
  async replicas(): Promise<ReplicaStatus[]> {
    return Promise.all(
      [0, 1, 2, 3].map(async (id) => {
        const status = (await getJson(`${this.url(id)}/status`)) as { replicas: ReplicaStatus[] };
        return status.replicas[id] as ReplicaStatus;
      }),
    );
  }

  /**
   * Who leads the latest view. While one view gives way to the next nobody may, so it is waited
   * for.
   */
  async leader(): Promise<ReplicaStatus> {
    const deadline = Date.now() + START_MS;
    while (Date.now() < deadline) {
      const replicas = await this.replicas();
      const latest = Math.max(...replicas.map(({ view }) => view));
      const leader = replicas.find((replica) => replica.leader && replica.view === latest);
      if (leader !== undefined) {
        return leader;
      }
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    throw new Error('no replica leads');
  }

  async #isReady(): Promise<boolean> {
    const ready = await Promise.all(
      [0, 1, 2, 3].map((id) =>
        fetch(`${this.url(id)}/readyz`).then(
          (r) => r.ok,
          () => false,
        ),
      ),
    );
    return ready.every((isReady) => isReady);
  }

  /** Runs another command of the program. */
  async run(...words: string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(Demo.program(), words);
    return stdout;
  }

  /** To the process that looks after the replicas, and to none of them. */
  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  async stop(): Promise<void> {
    await this.end();
    // Replicas whose demo had to be killed end a moment after it, and may write until then.
    await rm(join(this.home, '..'), { recursive: true, force: true, maxRetries: 10, retryDelay: 200 });
  }

  /** Its folder stays. */
  async end(): Promise<void> {
    const gone = new Promise<void>((resolve) => {
      this.#child.once('exit', () => resolve());
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) {
        resolve();
      }
    });
    this.signal('SIGCONT');
    this.signal('SIGINT');
    const force = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS);
    await gone;
    clearTimeout(force);
  }
}
