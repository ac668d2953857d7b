/** Puts `.br` and `.gz` beside the built files, so that no compressor runs in a replica. */

/// <reference types="node" />

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import type { Plugin } from 'vite';

/** A smaller file fits into one packet as it is. */
const LEAST_BYTES = 1_200;

export function precompress(): Plugin {
  return {
    name: 'precompress',
    writeBundle({ dir = '' }, bundle) {
      for (const path of Object.keys(bundle).map((name) => join(dir, name))) {
        const plain = readFileSync(path);
        if (plain.length >= LEAST_BYTES) {
          writeFileSync(`${path}.br`, brotliCompressSync(plain));
          writeFileSync(`${path}.gz`, gzipSync(plain, { level: 9 }));
        }
      }
    },
  };
}
