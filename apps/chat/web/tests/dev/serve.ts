/**
 * Serves the built page from made-up honest gateways, with people who talk, for working on its
 * looks: `npm run dev:made-up`.
 */

import { makeCluster } from 'outvote-client/test-support/cluster';
import { Gateways } from '../support/gateway.ts';
import { tell } from '../support/story.ts';

const PORT = 24_400;
const gateways = new Gateways(makeCluster('made-up', 4, true), PORT);
await gateways.start();
await tell(gateways);
console.log(gateways.url(0));
