/** The real program as friends run it: four replicas that are no demonstration. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { type BrowserContextOptions, expect, type Page, test as base } from '@playwright/test';
import { Demo } from './demo.ts';
import { closePages, expectNoProblems, openPage } from './page.ts';
import { freePorts } from './ports.ts';

const START_MS = 120_000;
const ALL = [0, 1, 2, 3];

export class PrivateCluster {
  readonly folder: string;
  /** The links that let each machine's owner in. */
  links: string[] = [];
  readonly #port: number;
  #replicas: ChildProcess[] = [];

  private constructor(folder: string, port: number) {
    [this.folder, this.#port] = [folder, port];
  }

  static async start(): Promise<PrivateCluster> {
    const cluster = new PrivateCluster(await mkdtemp(join(tmpdir(), 'outvote-page-')), await freePorts());
    try {
      await cluster.#begin('first');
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
    const greetings = ALL.map((id) => {
      const words = ['start', '--home', join(home, `replica-${id}`), '--output', 'json', '--with-parent'];
      const replica = spawn(Demo.program(), words);
      this.#replicas.push(replica);
      let said = '';
      replica.stderr.on('data', (data: Buffer) => (said = (said + data.toString()).slice(-5_000)));
      return new Promise<string>((resolve, reject) => {
        createInterface(replica.stdout).once('line', (line) => resolve((JSON.parse(line) as { link: string }).link));
        replica.once('exit', () => reject(new Error(`replica ${id} ended; it said:\n${said}`)));
      });
    });
    this.links = await Promise.all(greetings);
    const isReady = (id: number) =>
      fetch(`${this.url(id)}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      );
    await expect.poll(() => Promise.all(ALL.map(isReady))).toEqual(ALL.map(() => true));
  }

  /** The chat goes on at the same addresses, under a new committee. */
  async move(): Promise<void> {
    const snapshot = join(this.folder, 'snapshot');
    await this.#end();
    await this.run('snapshot', 'save', '--home', join(this.folder, 'first'), '-o', snapshot);
    await this.#begin('second', '--from', snapshot);
  }

  async #end(): Promise<void> {
    const running = this.#replicas.splice(0).filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((replica) => (replica.kill('SIGTERM'), once(replica, 'exit'))));
  }

  async stop(): Promise<void> {
    await this.#end();
    await rm(this.folder, { recursive: true, force: true });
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
      expectNoProblems();
    },
    { timeout: START_MS },
  ],
  visit: async ({ browser }, use) => {
    await use(async (url, options) => {
      const page = await (await browser.newContext(options)).newPage();
      await openPage(page, url);
      return page;
    });
  },
});
