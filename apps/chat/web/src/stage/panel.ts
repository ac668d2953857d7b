/**
 * Loads the Stage on demand. It takes the main area, or appears as a sheet on phones. The global
 * styles in `styles/` also apply inside it: `.bar` with an `h2`, `.scroll`, `.pop` and `.menu`.
 */

import type { Component } from 'svelte';

export type StageProps = { onclose: () => void };

export const loadStage: () => Promise<{ default: Component<StageProps> }> = () => import('./Stage.svelte');
