/** Imported for its effect, before any module reads its settings. */

import { inheritSettings } from './scope.ts';

try {
  inheritSettings(localStorage, sessionStorage);
} catch {
  // The storage is full, so the settings start from their defaults.
}
