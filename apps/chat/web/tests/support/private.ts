/** The real program as friends run it: four replicas that are no demonstration. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import type { BrowserContextOptions, Page } from '@playwright/test';
import { closePages, newPage } from './contexts.ts';
import { Demo } from './demo.ts';
import { openPage } from './page.ts';
import { freePorts } from './ports.ts';
import { soon } from './soon.ts';
import { test as base } from './test.ts';

const START_MS = 120_000;

export class PrivateCluster {
  readonly folder: string;
  /** The links that let each machine's owner in. */
  links: string[] = [];
  readonly #port: number;
  readonly #ids: number[];
  /** The running processes, by their directories. */
  readonly #replicas = new Map<string, ChildProcess>();

  private constructor(folder: string, port: number, count: number) {
    this.folder = folder;
    this.#port = port;
    this.#ids = Array.from({ length: count }, (_, id) => id);
  }

  static async start(count = 4): Promise<PrivateCluster> {
    const cluster = new PrivateCluster(await mkdtemp(join(tmpdir(), 'outvote-page-')), await freePorts(), count);
    try {
      await cluster.#begin('first', ...(count < 4 ? ['--mode', 'federated', '--replicas', String(count)] : []));
      cluster.links = await Promise.all(cluster.#ids.map((id) => cluster.ownerLink(cluster.home(id), '--page', cluster.url(id))));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /**
   * Starts the four replica directories that a release has stored in the folder `first` of this
   * archive. They listen on free ports, but the committee keeps the stored HTTP addresses, because
   * a browser's storage belongs to an address.
   */
  static async openReleased(archive: string, storedPort: number): Promise<PrivateCluster> {
    const cluster = new PrivateCluster(await mkdtemp(join(tmpdir(), 'outvote-page-')), await freePorts(), 4);
    const moved = (port: string) => String(Number(port) - storedPort + cluster.#port);
    const movePorts = async (path: string, ports: RegExp) =>
      writeFile(path, (await readFile(path, 'utf8')).replace(ports, moved));
    try {
      await promisify(execFile)('tar', ['-xf', archive], { cwd: cluster.folder });
      for (const id of cluster.#ids) {
        await movePorts(join(cluster.home(id), 'config/config.toml'), /(?<=127\.0\.0\.1:)\d+/g);
        await movePorts(join(cluster.home(id), 'config/committee.toml'), /(?<=address = "127\.0\.0\.1:)\d+/g);
      }
      await cluster.#startAll('first');
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  url(id: number): string {
    return `http://127.0.0.1:${this.#port + id}`;
  }

  /** Runs another command of the program. */
  async run(...words: string[]): Promise<string> {
    return (await promisify(execFile)(Demo.program(), words)).stdout;
  }

  async #begin(name: string, ...more: string[]): Promise<void> {
    const home = join(this.folder, name);
    await this.run('testnet', '-o', home, '--starting-port', String(this.#port), ...more);
    await this.#startAll(name);
  }

  async #startAll(name: string): Promise<void> {
    await Promise.all(this.#ids.map((id) => this.startReplica(this.home(id, name))));
    const isReady = (id: number) =>
      fetch(`${this.url(id)}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      );
    await soon(() => Promise.all(this.#ids.map(isReady))).toEqual(this.#ids.map(() => true));
  }

  home(id: number, cluster = 'first'): string {
    return join(this.folder, cluster, `replica-${id}`);
  }

  /** Returns the link that lets the owner of the replica in this directory in. */
  async ownerLink(home: string, ...options: string[]): Promise<string> {
    return (await this.run('chat', 'owner-link', '--home', home, ...options)).split('\n')[0] ?? '';
  }

  /** Starts or restarts the replica in this directory. */
  async startReplica(home: string, ...options: string[]): Promise<void> {
    await this.#stopReplica(home);
    const replica = spawn(Demo.program(), ['start', '--home', home, '--output', 'json', '--with-parent', ...options]);
    this.#replicas.set(home, replica);
    let stderr = '';
    replica.stderr.on('data', (data: Buffer) => (stderr = (stderr + data.toString()).slice(-5_000)));
    return new Promise<void>((resolve, reject) => {
      createInterface(replica.stdout).once('line', () => resolve());
      replica.once('exit', () => reject(new Error(`the replica in ${home} ended; it printed:\n${stderr}`)));
    });
  }

  signal(id: number, signal: NodeJS.Signals): void {
    this.#replicas.get(this.home(id))?.kill(signal);
  }

  async #stopReplica(home: string): Promise<void> {
    const replica = this.#replicas.get(home);
    if (replica?.exitCode === null && replica.signalCode === null) {
      replica.kill('SIGTERM');
      // A suspended process handles no signal.
      replica.kill('SIGCONT');
      await once(replica, 'exit');
    }
  }

  /** The chat goes on at the same addresses, under a new committee. */
  async move(): Promise<void> {
    const snapshot = join(this.folder, 'snapshot');
    await this.#end();
    await this.run('snapshot', 'save', '--home', join(this.folder, 'first'), '-o', snapshot);
    await this.#begin('second', '--from', snapshot);
  }

  async #end(): Promise<void> {
    await Promise.all([...this.#replicas.keys()].map((home) => this.#stopReplica(home)));
  }

  async stop(): Promise<void> {
    await this.#end();
    // A killed browser's child processes may still be writing to its profile in this directory.
    await rm(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** Opens an address in a browser of its own. */
type Visit = (url: string, options?: BrowserContextOptions) => Promise<Page>;

export const test = base.extend<{ cluster: PrivateCluster; visit: Visit }>({
  cluster: [
    async ({ browser }, use) => {
      const cluster = await PrivateCluster.start();
      await use(cluster);
      await closePages(browser);
      await cluster.stop();
    },
    { timeout: START_MS },
  ],
  visit: async ({ browser }, use) => {
    await use(async (url, options) => {
      const page = await newPage(browser, options);
      await openPage(page, url);
      return page;
    });
  },
});
