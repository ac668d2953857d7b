/**
 * Writes the copy of this package that the command `dev` contains. The copy is committed, so that
 * building the Rust crates does not require Node. With `--check`, this only compares it.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { build } from 'vite';

const COPY = 'crates/operator/assets/outvote-client.js';

const [{ output }] = await build({ build: { write: false, rolldownOptions: { output: { minify: true } } } });
const built = (name) => output.find(({ fileName }) => fileName === name);
const licences = `${built('LICENSE-MIT').source}\n${built('bundled-licences.md').source}`;
const text = `// A build of the package outvote-client. Do not edit it.\n${built('outvote-client.js').code}\n/*!\n${licences}*/\n`;

const path = new URL(`../../${COPY}`, import.meta.url);
if (!process.argv.includes('--check')) {
  writeFileSync(path, text);
} else if (readFileSync(path, 'utf8') !== text) {
  console.error(`${COPY} is out of date; run \`npm run build\` and commit the result`);
  process.exitCode = 1;
}
