import { readFileSync } from 'node:fs';
import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';
import { precompress } from './precompress.ts';
import { readDocuments } from './src/lib/stage/documents.ts';

// The built page lies inside the crate that embeds it. Nothing may be inlined: the page's content
// security policy allows scripts and styles from its own origin alone.
export default defineConfig({
  base: './',
  plugins: [svelte(), precompress()],
  define: {
    STAGE_DOCUMENTS: JSON.stringify(readDocuments((path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8'))),
  },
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
