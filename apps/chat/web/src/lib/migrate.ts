/**
 * Migrates the settings of earlier versions as a side effect. Import this before any module that
 * reads settings.
 */

import { inheritSettings } from './scope.ts';

try {
  inheritSettings(localStorage, sessionStorage);
} catch {
  // The storage is full, so the settings start from their defaults.
}
