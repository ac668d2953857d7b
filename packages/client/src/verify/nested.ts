/** The leaf of a nested request (M15). This mirrors `crates/engine/types/src/nested.rs`. */

import { areEqual } from '../encoding/bytes.ts';
import { Writer } from '../encoding/borsh.ts';
import { digest, type Step } from './digest.ts';
import type { OperationPart } from './format.ts';

const WIDTH = 4;
const LEVELS = 5;
/** The number of steps from an operation to its request's leaf. */
export const NESTED_STEPS = LEVELS * (WIDTH - 1);

const OPERATION = 2;
const NODE = 3;
const REQUEST = 4;

/**
 * Computes a nested request's leaf from one operation and the first steps of its path. Returns
 * `null` if those steps do not match the operation's index.
 */
export function requestLeaf(operation: OperationPart, steps: readonly Step[]): Uint8Array | null {
  const { session, nonce, index, request, author, query, payload } = operation;
  if (steps.length < NESTED_STEPS || index >= WIDTH ** LEVELS) {
    return null;
  }
  const hasAuthor = !areEqual(author, session);
  const head = new Writer().u8(OPERATION).fixed(request, 32).u32(index).bool(query).bool(hasAuthor);
  let at = digest(head.bytes(), hasAuthor ? author : new Uint8Array(), payload);
  for (let level = 0; level < LEVELS; level++) {
    const position = Math.floor(index / WIDTH ** level) % WIDTH;
    const family = steps.slice(level * (WIDTH - 1), (level + 1) * (WIDTH - 1));
    if (family.some(({ side }, sibling) => (side === 'left') !== sibling < position)) {
      return null;
    }
    const siblings = family.map(({ sibling }) => sibling);
    at = digest(Uint8Array.of(NODE), ...siblings.slice(0, position), at, ...siblings.slice(position));
  }
  return digest(new Writer().u8(REQUEST).fixed(session, 32).u64(nonce).fixed(request, 32).bytes(), at);
}
