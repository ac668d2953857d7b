import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';
import { manual } from './manual.ts';
import { precompress } from './precompress.ts';
import { serviceWorker } from './service-worker.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

// The build output is inside the crate that embeds it. Nothing may be inlined, because the content
// security policy allows only scripts and styles from the web app's own origin.
export default defineConfig({
  base: './',
  resolve: { alias: { 'outvote-client': fileURLToPath(new URL('../../../packages/client/src/entries', import.meta.url)) } },
  plugins: [svelte(), manual(read), precompress(), serviceWorker()],
  build: {
    outDir: '../dist',
    emptyOutDir: true,
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    target: 'es2022',
    reportCompressedSize: false,
    // What the first load needs is one file: it compresses better, and takes one request.
    rolldownOptions: { output: { codeSplitting: { groups: [{ name: 'page', tags: ['$initial'] }] } } },
  },
});
