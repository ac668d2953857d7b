/** The web app uses `outvote-client` like any other application. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import test from 'node:test';

const CLIENT = '../../../packages/client';
const read = (path: string) => readFileSync(path, 'utf8');
const ENTRY_POINTS = Object.keys(JSON.parse(read(`${CLIENT}/package.json`)).exports).map(
  (path) => `outvote-client${path.slice(1)}`,
);

function internalImportsIn(code: string): string[] {
  const paths = [...code.matchAll(/(?:from|import)\s*\(?\s*['"`]([^'"`\s]+)/g)].map(([, path = '']) => path);
  return paths.filter((path) => /outvote-client|packages\/client/.test(path) && !ENTRY_POINTS.includes(path));
}

test('the check finds static, dynamic and relative imports of internals', () => {
  for (const path of ['outvote-client/../sending/outbox', 'outvote-client/test-support/protocol', `${CLIENT}/src/codec.ts`]) {
    assert.deepEqual(internalImportsIn(`import { a } from '${path}'; import('${path}'); import 'outvote-client/core'`), [
      path,
      path,
    ]);
  }
});

test('the web app imports only the entry points that the package exports', () => {
  for (const name of readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((name) => /\.(ts|svelte)$/.test(name))) {
    assert.deepEqual(internalImportsIn(read(`src/${name}`)), [], `src/${name} must import one of ${ENTRY_POINTS.join(', ')}`);
  }
});

test('the manual documents every name that the additional entry points export', () => {
  const sections = read('../../../docs/reference/javascript-core.md').split('\n## ');
  for (const file of readdirSync(`${CLIENT}/src/entries`)) {
    const entryPoint = `outvote-client/${file.replace('.ts', '')}`;
    assert.ok(ENTRY_POINTS.includes(entryPoint), `add ${entryPoint} to the exports in package.json`);
    const section = sections.find((text) => text.startsWith(`\`${entryPoint}\``)) ?? '';
    const names = read(`${CLIENT}/src/entries/${file}`).match(/(?<=\{[^}]*)\w+(?=,|\s*\})/g) ?? assert.fail(file);
    const missing = names.filter((name) => !new RegExp(`\`(new )?${name}\\b`).test(section));
    assert.deepEqual(missing, [], `describe these exports of ${entryPoint} in docs/reference/javascript-core.md`);
  }
});
