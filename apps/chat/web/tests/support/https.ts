/** A certificate for test servers, and a browser that trusts it and reaches them by name. */

import { execFile } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Browser, chromium, type LaunchOptions, type Page } from '@playwright/test';
import { soon } from './soon.ts';

/** The paths of a certificate and of its private key. */
export type Certificate = { cert: string; key: string };

/** Creates a self-signed certificate for these host names and for 127.0.0.1. */
export async function createCertificate(folder: string, hosts: readonly string[]): Promise<Certificate> {
  const cert = join(folder, 'cert.pem');
  const key = join(folder, 'key.pem');
  await promisify(execFile)('openssl', [
    ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=outvote-test'.split(' '),
    ...['-addext', `subjectAltName=${hosts.map((host) => `DNS:${host},`).join('')}IP:127.0.0.1`],
    ...['-addext', 'basicConstraints=critical,CA:FALSE', '-out', cert, '-keyout', key],
  ]);
  return { cert, key };
}

/** Returns the option that makes Chromium trust this certificate. */
export async function trustOption({ cert }: Certificate): Promise<string> {
  const publicKey = new X509Certificate(await readFile(cert)).publicKey.export({ type: 'spki', format: 'der' });
  return `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`;
}

/**
 * Starts a browser in which port 443 of each host leads to the given loopback port. It resolves no
 * other name.
 */
export async function launchBrowser(
  options: LaunchOptions,
  certificate: Certificate,
  ports: Record<string, number>,
): Promise<Browser> {
  const rules = Object.entries(ports).map(([host, port]) => `MAP ${host}:443 127.0.0.1:${port}`);
  const args = [
    await trustOption(certificate),
    `--host-resolver-rules=${[...rules, 'MAP * ~NOTFOUND', 'EXCLUDE 127.0.0.1'].join(', ')}`,
    '--no-proxy-server',
  ];
  return chromium.launch({ ...options, args: [...(options.args ?? []), ...args] });
}

/** Returns the IDs of the builds that the service worker has stored completely, oldest first. */
export function storedBuilds(page: Page): Promise<string[]> {
  return page.evaluate(async () => {
    const names = await caches.keys();
    const startPages = await Promise.all(names.map((cacheName) => caches.match('./', { cacheName, ignoreVary: true })));
    return names.filter((_, at) => startPages[at] !== undefined).map((name) => name.split(' ').at(-1) ?? '');
  });
}

/**
 * Waits until the newest service worker has stored the web app and controls this page. In Chromium,
 * a reload can hang if it starts while a new worker is about to replace the previous one.
 */
export async function expectStored(page: Page): Promise<void> {
  await soon(() => storedBuilds(page)).not.toEqual([]);
  const newestState = () =>
    page.evaluate(async () => {
      const registration = await navigator.serviceWorker.getRegistration();
      return (registration?.installing ?? registration?.waiting ?? navigator.serviceWorker.controller)?.state;
    });
  await soon(newestState).toBe('activated');
}

/** Returns the offline copy as JSON, with the hexadecimal content of its entries decoded. */
export async function savedText(page: Page): Promise<string> {
  const json = await page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await result(indexedDB.open('outvote'));
    const rows = await result(
      database.transaction('sessions').objectStore('sessions').getAll(IDBKeyRange.bound('saved/', 'saved0')),
    );
    database.close();
    return JSON.stringify(rows);
  });
  return json.replace(/(?<="content":")\w+/g, (hex) => Buffer.from(hex, 'hex').toString('latin1'));
}
