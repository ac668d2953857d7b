/** Traces for the Stage's tests: those of its scenes, and some that are only here. */

import { readFileSync } from 'node:fs';
import { scenesOf } from '../../src/lib/stage/scenes.ts';

export const recording = (name: string) => readFileSync(`src/stage/recordings/${name}.txt`, 'utf8');

/** `two-liars` is the simulator's. The others are what the replicas of a demonstration heard. */
export const trace = (name: string) => readFileSync(`tests/support/traces/${name}.txt`, 'utf8');

export const SCENES = scenesOf({
  agree: recording('agree'),
  lies: recording('lies'),
  leader: recording('leader'),
  dies: recording('dies'),
});
