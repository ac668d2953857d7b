import { readdirSync, readFileSync } from 'node:fs';

/** `npm pack` skips symbolic links, so the build copies the licences. */
const licences = {
  name: 'licences',
  generateBundle() {
    for (const fileName of ['LICENSE-APACHE', 'LICENSE-MIT']) {
      this.emitFile({ type: 'asset', fileName, source: readFileSync(new URL(`../../${fileName}`, import.meta.url)) });
    }
  },
};

/** The main entry point is one module without imports, which a page can load without a bundler. */
const main = {
  plugins: [licences],
  logLevel: 'warn',
  build: {
    target: 'es2022',
    minify: false,
    license: { fileName: 'bundled-licences.md' },
    lib: { entry: 'src/index.ts', formats: ['es'], fileName: 'outvote-client' },
    rolldownOptions: { output: { codeSplitting: false } },
  },
};

/** The other entry points share their modules. */
const entries = {
  logLevel: 'warn',
  build: {
    target: 'es2022',
    minify: false,
    outDir: 'dist/entries',
    lib: { entry: readdirSync(new URL('src/entries', import.meta.url)).map((name) => `src/entries/${name}`), formats: ['es'] },
  },
};

export default ({ mode }) => (mode === 'entries' ? entries : main);
