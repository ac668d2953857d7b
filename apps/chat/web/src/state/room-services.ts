/** The services that every `Room` depends on. */

import type { Source } from '../lib/chat/source.ts';
import type { Receipts } from '../lib/receipts.ts';

export type RoomServices = { source: Source; receipts: Receipts };
