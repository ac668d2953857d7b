/**
 * The Stage's place in the page: the third column, on phones a sheet. It is loaded when somebody
 * looks. Styles of the whole page (`styles/`) hold inside: `.bar` with an `h2`, `.scroll`, `.pop`,
 * `.menu`.
 */

import type { Component } from 'svelte';

export type StageProps = { onclose: () => void };

export const loadStage: () => Promise<{ default: Component<StageProps> }> = () => import('./Stage.svelte');
