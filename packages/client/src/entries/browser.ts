/** The client's storage and its coordination of tabs, for an application's own data. */

export { baseUrl, isLocal, ownDirectory } from '../browser/base-url.ts';
export { type Cell, cell, setCellFactory } from '../browser/cell.ts';
export { coalesced } from '../browser/coalesced.ts';
export { SharedStream } from '../browser/shared-stream.ts';
export { Database, STORES, type Table, transact } from '../storage/database.ts';
