/**
 * The scenes of the tour and their recordings. The first line of each recording names the run that
 * it came from.
 */

import { scenesOf } from '../lib/stage/scenes.ts';
import agree from './recordings/agree.txt?raw';
import dies from './recordings/dies.txt?raw';
import leader from './recordings/leader.txt?raw';
import lies from './recordings/lies.txt?raw';

export const SCENES = scenesOf({ agree, lies, leader, dies });
