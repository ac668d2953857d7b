import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { freePorts } from './ports.ts';
import type { PrivateCluster } from './private.ts';

/** Starts a new replica, has the given members approve it, and waits until it is a member. */
export async function admit(cluster: PrivateCluster, command: string[], members: number[]): Promise<void> {
  const home = join(cluster.folder, 'new');
  const identity = join(cluster.folder, 'new.json');
  const port = await freePorts();
  const addresses = ['--address', `127.0.0.1:${port + 100}`, '--http', `127.0.0.1:${port}`];
  await writeFile(identity, await cluster.run('init', '--home', home, ...addresses, '--output', 'json'));
  await copyFile(join(cluster.home(0), 'config/committee.toml'), join(home, 'config/committee.toml'));
  await cluster.startReplica(home);
  const [proposer = '', ...others] = members.map((id) => cluster.home(id));
  const status = async (of: string) =>
    JSON.parse(await cluster.run('status', '--home', of, '--output', 'json')) as { epoch: number; changes: { id: string }[] };
  await cluster.run('committee', ...command, identity, '--yes', '--home', proposer);
  for (const other of others) {
    await expect.poll(async () => (await status(other)).changes).toHaveLength(1);
    await cluster.run('committee', 'approve', (await status(other)).changes[0]?.id ?? '', '--yes', '--home', other);
  }
  const standing = async () => (await (await fetch(`http://127.0.0.1:${port}/api/v1/cluster`)).json()) as object;
  await expect.poll(standing).toMatchObject({ epoch: 1, standing: 'member' });
}
