/** What every room works with. */

import type { Source } from '../lib/chat/source.ts';
import type { ReceiptChecker } from '../lib/receipts.ts';
import type { Replicas } from '../lib/replicas.ts';
import type { Cluster } from './cluster.svelte.ts';

export type RoomServices = { replicas: Replicas; checker: ReceiptChecker; cluster: Cluster; source: Source };
