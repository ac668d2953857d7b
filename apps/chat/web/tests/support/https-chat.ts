/** Four real replicas, two of which can serve HTTPS, and a browser that reaches those by name. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Browser, type LaunchOptions } from '@playwright/test';
import { type Certificate, createCertificate, launchBrowser } from './https.ts';
import { freePorts } from './ports.ts';
import { PrivateCluster } from './private.ts';
import { soon } from './soon.ts';

export const PHONE = { viewport: { width: 390, height: 760 }, reducedMotion: 'reduce' } as const;
export const ADA = 'https://ada.test';
export const BEN = 'https://ben.test';

type Owner = 'Ada' | 'Ben';

export class HttpsChat {
  readonly cluster: PrivateCluster;
  readonly browser: Browser;
  readonly certificate: Certificate;
  /** The loopback port of each owner's HTTPS listener. */
  readonly ports: Record<Owner, number>;

  private constructor(cluster: PrivateCluster, browser: Browser, certificate: Certificate, ports: Record<Owner, number>) {
    this.cluster = cluster;
    this.browser = browser;
    this.certificate = certificate;
    this.ports = ports;
  }

  /** Starts the replicas and the browser. No replica serves HTTPS yet. */
  static async start(options: LaunchOptions): Promise<HttpsChat> {
    const cluster = await PrivateCluster.start();
    try {
      const port = await freePorts();
      const certificate = await createCertificate(cluster.folder, ['ada.test', 'ben.test']);
      const browser = await launchBrowser(options, certificate, { 'ada.test': port, 'ben.test': port + 1 });
      return new HttpsChat(cluster, browser, certificate, { Ada: port, Ben: port + 1 });
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** Names a replica and restarts it with HTTPS. Returns once all members know its address. */
  async serveHttps(id: number, owner: Owner): Promise<void> {
    const { cluster, certificate } = this;
    const file = join(cluster.home(id), 'config/committee.toml');
    const host = `${owner.toLowerCase()}.test`;
    const parts = (await readFile(file, 'utf8')).split('\n[[member]]\n');
    await writeFile(file, parts.map((part, at) => (at === id + 1 ? `name = "${owner}"\n${part}` : part)).join('\n[[member]]\n'));
    const listener = ['--https', host, '--https-listen', `127.0.0.1:${this.ports[owner]}`];
    await cluster.startReplica(cluster.home(id), ...listener, '--cert', certificate.cert, '--key', certificate.key);
    for (const other of [0, 1, 2, 3]) {
      await soon(async () => (await fetch(`${cluster.url(other)}/api/v1/cluster`)).text()).toContain(`"http":"https://${host}"`);
    }
  }

  async stop(): Promise<void> {
    await this.browser.close();
    await this.cluster.stop();
  }
}
