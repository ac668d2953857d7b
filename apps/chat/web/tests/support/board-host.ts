/** A machine that runs the example `board`, with its own directory and ports. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from '@playwright/test';
import { Demo } from './demo.ts';

const program = () => resolve(dirname(Demo.program()), 'examples/board');

export class BoardHost {
  /** The installed release of the board. */
  release = 1;
  readonly folder: string;
  readonly address: string;
  readonly http: string;
  #child: ChildProcess | undefined;
  #output = { stdout: '', stderr: '' };

  constructor(folder: string, port: number) {
    this.folder = folder;
    this.address = `127.0.0.1:${port + 100}`;
    this.http = `127.0.0.1:${port}`;
  }

  get #options() {
    return { cwd: this.folder, env: { ...process.env, OUTVOTE_HOME: undefined, BOARD_RELEASE: String(this.release) } };
  }

  installPage(): Promise<void> {
    return cp('../../../crates/operator/examples/board/web', join(this.folder, 'web'), { recursive: true });
  }

  run(command: string): Promise<{ stdout: string; stderr: string }> {
    return promisify(execFile)(program(), command.split(' '), this.#options);
  }

  /** Sets this machine's addresses, and returns the code of its keys. */
  async code(): Promise<string> {
    return (await this.run(`gather --print-code --address ${this.address} --http ${this.http}`)).stdout.trim();
  }

  /** Starts a command that keeps running, and returns the first match of `ready` in its output. */
  start(command: string, ready: RegExp): Promise<string> {
    const output = (this.#output = { stdout: '', stderr: '' });
    this.#child = spawn(program(), command.split(' '), this.#options);
    this.#child.stdout?.on('data', (text) => (output.stdout += text));
    this.#child.stderr?.on('data', (text) => (output.stderr += text));
    return this.printed(ready);
  }

  async printed(pattern: RegExp): Promise<string> {
    const text = () => `${this.#output.stdout}\n${this.#output.stderr}`;
    await expect.poll(text).toMatch(pattern);
    return pattern.exec(text())?.[0] ?? '';
  }

  async stop(): Promise<void> {
    expect(await this.kill('SIGTERM'), this.#output.stderr).toBe(0);
  }

  /** Returns the exit code, if the command was running. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<unknown> {
    return this.#child?.kill(signal) === true ? (await once(this.#child, 'exit'))[0] : undefined;
  }
}
