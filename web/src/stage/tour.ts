/** The scenes, with their recordings. The first line of each says which run it was cut from. */

import { scenesOf } from '../lib/stage/scenes.ts';
import agree from './recordings/agree.txt?raw';
import dies from './recordings/dies.txt?raw';
import leader from './recordings/leader.txt?raw';
import lies from './recordings/lies.txt?raw';

export const SCENES = scenesOf({ agree, lies, leader, dies });
