/** Four replicas of one program on loopback, and the CPU time that they and their commands use. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { copyFile, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from '@playwright/test';
import { createCertificate } from '../../support/https.ts';
import { freePorts } from '../../support/ports.ts';

/** With `https`, the replicas connect to each other over TCP. The other two use NAT traversal. */
export type Network = 'https' | 'direct' | 'relayed';

const HOMES = ['ada', 'ben', 'cy', 'dee'];
const WAIT = { timeout: 60_000, intervals: [100] };
/** The length of a clock tick in `/proc/PID/stat`. */
const TICK_MS = 10;
/** The field numbers of `utime` and `cutime` in that file. The system time follows each of them. */
const OWN_TIME = 14;
const CHILDREN_TIME = 16;

function cpuMsOf(pid: number | undefined, field: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The third field follows the program's name, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[field - 3]) + Number(fields[field - 2])) * TICK_MS;
}

export class Cluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'outvote-compare-'));
  /** The address of the first replica's web app, and its certificate if it serves HTTPS. */
  web: { url: string; ca?: Buffer } = { url: '' };
  /** A link that invites people to the lobby. */
  link = '';
  readonly #program: string;
  readonly #network: Network;
  readonly #replicas: ChildProcess[] = [];

  constructor(program: string, network: Network) {
    this.#program = program;
    this.#network = network;
  }

  /** Starts the replicas, and makes the first one's operator the owner of the chat. */
  async start(): Promise<void> {
    const port = await freePorts();
    this.web = { url: `http://127.0.0.1:${port}` };
    await this.#createCommittee(port);
    // The first replica is the only relay. `init` leaves mDNS and port mapping off.
    const serving = this.#network === 'https' ? await this.#prepareHttps() : ['--https', `127.0.0.1:${port}`, '--behind-proxy'];
    let log = '';
    for (const [id, home] of HOMES.entries()) {
      const words = ['start', '--with-parent', '--home', home, ...(id === 0 ? serving : [])];
      const replica = spawn(this.#program, words, { cwd: this.folder });
      this.#replicas.push(replica);
      replica.stderr.on('data', (data: Buffer) => (log = (log + data.toString()).slice(-5_000)));
    }
    const isReady = (_: string, id: number) =>
      fetch(`http://127.0.0.1:${port + id}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      );
    await expect
      .poll(() => Promise.all(HOMES.map(isReady)), WAIT)
      .not.toContain(false)
      .catch(() => {
        throw new Error(`the replicas did not become ready; they printed:\n${log}`);
      });
    await this.expectPaths();
    await this.chat('register', 'ada');
    this.link = (JSON.parse(await this.chat('invite', 'lobby', '--people', '20', '--output', 'json')) as { link: string }).link;
  }

  async #createCommittee(port: number): Promise<void> {
    const identities = [];
    for (const [id, home] of HOMES.entries()) {
      // A replica with only IPv6 has no direct path to a replica with only IPv4.
      const listen = `${this.#network === 'relayed' && id >= 2 ? '[::1]' : '127.0.0.1'}:${port + 100 + id}`;
      const address = this.#network === 'https' ? ['--address', listen] : ['--relays', this.web.url];
      identities.push(
        await this.#run('init', '--home', home, '--listen', listen, '--http', `127.0.0.1:${port + id}`, ...address),
      );
    }
    await this.#run('committee', 'create', '-o', 'committee.toml', ...identities);
    for (const home of HOMES) {
      await copyFile(join(this.folder, 'committee.toml'), join(this.folder, home, 'config/committee.toml'));
    }
  }

  /** Creates a certificate, and returns the options with which a replica serves it. */
  async #prepareHttps(): Promise<string[]> {
    const host = `127.0.0.1:${await freePorts()}`;
    const { cert, key } = await createCertificate(this.folder, []);
    this.web = { url: `https://${host}`, ca: await readFile(cert) };
    return ['--https', host, '--https-listen', host, '--cert', cert, '--key', key];
  }

  /** Waits until the first replica reaches the others over the paths that are to be measured. */
  async expectPaths(): Promise<void> {
    const expected = {
      https: ['tcp', 'tcp', 'tcp'],
      direct: ['direct', 'direct', 'direct'],
      relayed: ['direct', 'relay', 'relay'],
    };
    await expect(async () => {
      const { paths } = JSON.parse(await this.#run('status', '--home', 'ada', '--output', 'json')) as {
        paths?: { path: string }[];
      };
      expect((paths ?? []).map(({ path }) => path.split(' ')[0])).toEqual(expected[this.#network]);
    }).toPass(WAIT);
  }

  async #run(...words: string[]): Promise<string> {
    return (await promisify(execFile)(this.#program, words, { cwd: this.folder, maxBuffer: Infinity })).stdout.trim();
  }

  /** Runs a chat command as the owner, and returns its output. */
  chat(...words: string[]): Promise<string> {
    return this.#run('chat', ...words, '--home', 'ada');
  }

  /** Returns the CPU time of the replicas, plus that of all commands that this process has run. */
  cpuMs(): number {
    return this.#replicas.reduce((sum, { pid }) => sum + cpuMsOf(pid, OWN_TIME), cpuMsOf(process.pid, CHILDREN_TIME));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#replicas.filter((replica) => replica.kill('SIGKILL')).map((replica) => once(replica, 'exit')));
    await rm(this.folder, { recursive: true, force: true });
  }
}
