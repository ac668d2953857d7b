/** The compressed files of the built web app. */

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';

const DIST = '../dist';
const MAX_FIRST_LOAD_BYTES = 148_000;

test('each compressed file unpacks to the plain one beside it', () => {
  const files = readdirSync(DIST, { recursive: true, encoding: 'utf8' });
  for (const [ending, unpack] of [
    ['.br', brotliDecompressSync],
    ['.gz', gunzipSync],
  ] as const) {
    const packed = files.filter((name) => name.endsWith(ending));
    assert.ok(packed.length > 0, ending);
    for (const name of packed) {
      assert.ok(unpack(readFileSync(`${DIST}/${name}`)).equals(readFileSync(`${DIST}/${name.slice(0, -3)}`)), name);
    }
  }
});

test('the first load is 148 KB at most', (context) => {
  const named = [...readFileSync(`${DIST}/index.html`, 'utf8').matchAll(/(?:src|href)="\.\/([^"]+)"/g)].map(([, name]) => name);
  assert.ok(named.some((name) => name?.endsWith('.js')));
  const onWire = (path: string) => statSync(existsSync(`${path}.br`) ? `${path}.br` : path).size;
  const bytes = ['index.html', ...named].reduce((sum, name) => sum + onWire(`${DIST}/${name}`), 0);
  context.diagnostic(`first load: ${bytes} bytes`);
  assert.ok(bytes <= MAX_FIRST_LOAD_BYTES, `${bytes} bytes: load what is seldom needed on demand`);
});
