/** Checks a display name before the user sets it. */

import { isLine } from '../polls/format.ts';
import { escapeName } from '../text/escape.ts';
import { hasTagSuffix } from '../text/lookalike-names.ts';

const MAX_NAME_BYTES = 64;

/**
 * G83, G85: returns a sentence that explains why the user cannot have this display name, or `''`.
 * The replicas compare it with other users' names.
 */
export function displayNameProblem(name: string): string {
  if (/[@\ufe6b\uff20]/.test(name)) {
    return 'A display name cannot contain an at sign (@), because that marks the unique name.';
  } else if (escapeName(name) !== name) {
    return 'This name contains invisible characters. Type it again.';
  } else if (!isLine(name, MAX_NAME_BYTES)) {
    return 'This name is too long. Shorten it.';
  } else if (hasTagSuffix(name)) {
    return 'This name ends like the code that tells similar names apart. Remove that ending.';
  }
  return '';
}
