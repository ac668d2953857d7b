/** A changed document must rewrite only its own built file, because the build is committed. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { manualFiles } from '../../manual.ts';
import { type Documents, DOCUMENTS_PATH } from '../../src/lib/stage/documents.ts';

const DIST = '../dist';
const read = (path: string) => readFileSync(`../../../${path}`, 'utf8');

test('changed figures change only the built files that show them', () => {
  const before = manualFiles(read);
  const changedBy = (document: string) => {
    const after = manualFiles((path) => (path === document ? read(path).replace(/\d ms/g, '1$&') : read(path)));
    return Object.keys(after).filter((name) => after[name] !== before[name]);
  };
  assert.deepEqual(changedBy('docs/performance.md'), [DOCUMENTS_PATH, 'manual/performance.html']);
});

test('no script contains those figures, or lists a file of the manual with its digest', () => {
  const { writes } = JSON.parse(readFileSync(`${DIST}/${DOCUMENTS_PATH}`, 'utf8')) as Documents;
  const scripts = readdirSync(DIST, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js'));
  for (const script of scripts) {
    const code = readFileSync(`${DIST}/${script}`, 'utf8');
    assert.ok(!writes.some(({ name }) => code.includes(name)) && !/"manual\/[^"]*":"sha256-/.test(code), script);
  }
});
