/** Real replicas of an application that is built on the library, with the tutorial's page. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type * as Package from 'outvote-client';
import { Demo } from './demo.ts';
import { freePorts } from './ports.ts';
import { until } from './webdriver.ts';

export const CLIENT = resolve('../../../packages/client');
export const MODULES = resolve('../../../node_modules');
/** Returns the folder with a release's data. */
export const releasedFolder = (commit: string) => resolve('../../../testing/released', commit);
/** The options of `testnet` for a single replica. */
export const ALONE = ['--mode', 'federated', '--replicas', '1'];
/** The first port of the released replica directories. */
export const RELEASED_PORT = 15_400;

export const run = async (program: string, words: string[], cwd: string) =>
  (await promisify(execFile)(program, words, { cwd })).stdout;

/** The current client, which each process builds once. */
let builtClient: Promise<Buffer> | undefined;

async function buildClient(folder: string): Promise<Buffer> {
  // Other workers build at the same time. They share no output, so Vite's lock on the project would
  // only make one of them fail.
  await run(resolve(MODULES, '.bin/vite'), ['build', '--bypass-lock', '--outDir', folder], CLIENT);
  return readFile(join(folder, 'outvote-client.js'));
}

export class ApplicationCluster {
  readonly folder: string;
  readonly #program: string;
  readonly #port: number;
  readonly #replicas = new Map<string, ChildProcess>();

  private constructor(folder: string, program: string, port: number) {
    this.folder = folder;
    this.#program = program;
    this.#port = port;
  }

  /** `program` is a path relative to the directory of the `outvote` program. */
  static start(program: string, ...options: string[]): Promise<ApplicationCluster> {
    return ApplicationCluster.#launch(program, async (cluster) => {
      const created = await cluster.run('testnet', '-o', 'net', `--starting-port=${cluster.#port}`, ...options, '--output=json');
      await cluster.#writePage();
      return (JSON.parse(created) as { homes: string[] }).homes;
    });
  }

  /**
   * Starts today's tutorial on the replica directories of a release's `client.tar.xz`. They listen
   * on free ports, but the committee keeps the HTTP addresses that the browser profile needs.
   */
  static openReleased(commit: string): Promise<ApplicationCluster> {
    return ApplicationCluster.#launch('my-chat', async (cluster) => {
      await run('tar', ['-xf', join(releasedFolder(commit), 'client.tar.xz')], cluster.folder);
      const homes = [0, 1, 2, 3].map((id) => `net/replica-${id}`);
      const moved = (port: string) => String(Number(port) - RELEASED_PORT + cluster.#port);
      const movePorts = async (path: string, ports: RegExp) =>
        writeFile(path, (await readFile(path, 'utf8')).replace(ports, moved));
      for (const home of homes) {
        await movePorts(cluster.path(`${home}/config/config.toml`), /(?<=127\.0\.0\.1:)\d+/g);
        await movePorts(cluster.path(`${home}/config/committee.toml`), /(?<=address = "127\.0\.0\.1:)\d+/g);
      }
      await cluster.#writePage();
      return homes;
    });
  }

  /** Starts the replica directories that `prepare` returns, and waits until they are ready. */
  static async #launch(program: string, prepare: (cluster: ApplicationCluster) => Promise<string[]>) {
    const path = resolve(dirname(Demo.program()), program);
    const cluster = new ApplicationCluster(await mkdtemp(join(tmpdir(), 'outvote-page-')), path, await freePorts());
    try {
      const homes = await prepare(cluster);
      await writeFile(cluster.path('web/empty.html'), '<!doctype html>');
      homes.forEach((home) => cluster.startReplica(home));
      await Promise.all(homes.map((_, id) => until(`replica ${id}`, async () => (await fetch(`${cluster.url(id)}/readyz`)).ok)));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** Writes the tutorial's page and the modules that it imports. */
  async #writePage(): Promise<void> {
    await cp('../../../examples/tutorial/web', this.path('web'), { recursive: true });
    await copyFile('tests/support/client-scenes.js', this.path('web/scenes.js'));
    await writeFile(this.path('web/scenes.html'), '<!doctype html><script type="module" src="scenes.js"></script>');
    await writeFile(this.path('package.json'), '{"type": "module"}');
    await writeFile(this.path('web/outvote-client.js'), await (builtClient ??= buildClient(this.path('built'))));
    await this.run('generate', 'typescript', '-o', 'web/types.js', '--committee', 'net/committee.toml');
  }

  path(relative: string): string {
    return join(this.folder, relative);
  }

  url(id: number): string {
    return `http://127.0.0.1:${this.#port + id}`;
  }

  run(...words: string[]): Promise<string> {
    return run(this.#program, words, this.folder);
  }

  /** Imports one of the page's modules into this process. */
  load<T>(name: string): Promise<T> {
    return import(new URL(name, pathToFileURL(this.path('web/'))).href);
  }

  /** Connects from Node, by default as a new user. Each `device` has its own storage. */
  async connect(options: Partial<Package.ConnectOptions<Package.Values>> = {}, device = ''): Promise<Package.Client> {
    const { connect } = await this.load<typeof Package>(`outvote-client.js?${device}`);
    const { app, cluster } = await this.load<{ app: Package.App; cluster: string }>('types.js');
    const userKey = crypto.getRandomValues(new Uint8Array(32));
    return connect({ app, cluster, gateways: [this.url(0)], userKey, ...options });
  }

  startReplica(home: string): void {
    // With `--with-parent`, a replica ends when its standard input closes.
    const child = spawn(this.#program, ['start', '--home', home, '--with-parent'], {
      cwd: this.folder,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    this.#replicas.set(basename(home), child);
  }

  /**
   * Replaces a cluster of one with a new cluster from its snapshot, at the same address. A second
   * attempt starts from the snapshot of the previous move.
   */
  async moveToNewCluster(isSecondAttempt = false): Promise<void> {
    await this.kill('replica-0', 'SIGTERM');
    if (!isSecondAttempt) {
      await this.run('snapshot', 'save', '--home', 'net', '-o', 'moved.snapshot');
    }
    await rm(this.path('net'), { recursive: true });
    await this.run('testnet', '-o', 'net', `--starting-port=${this.#port}`, ...ALONE, '--from', 'moved.snapshot');
    await this.run('generate', 'typescript', '-o', 'web/types.js', '--committee', 'net/committee.toml');
    this.startReplica('net/replica-0');
    await until('the new cluster', async () => (await fetch(`${this.url(0)}/readyz`)).ok);
  }

  /** Adds a second member to a cluster of one. */
  async addMember(): Promise<void> {
    const port = await freePorts();
    const addresses = ['--address', `127.0.0.1:${port + 100}`, '--http', `127.0.0.1:${port}`];
    await writeFile(this.path('new.json'), await this.run('init', '--home', 'new', ...addresses, '--output', 'json'));
    await mkdir(this.path('new/config'), { recursive: true });
    await copyFile(this.path('net/committee.toml'), this.path('new/config/committee.toml'));
    this.startReplica('new');
    await until('the new replica', async () => (await fetch(`http://127.0.0.1:${port}/livez`)).ok);
    await this.run('committee', 'add', 'new.json', '--yes', '--home', 'net/replica-0');
    const epoch = async () => ((await (await fetch(`${this.url(0)}/api/v1/cluster`)).json()) as { epoch: number }).epoch;
    await until('the membership change', epoch);
  }

  async kill(name: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const child = this.#replicas.get(name);
    if (child?.kill(signal) === true) {
      await once(child, 'exit');
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#replicas.keys()].map((name) => this.kill(name)));
    await rm(this.folder, { recursive: true, force: true });
  }
}
