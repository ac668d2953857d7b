//! R17: the queries that clients watch.
//!
//! A watch names a query and the digest of the response that its client has. The replica runs the
//! query, and runs it again whenever a block writes to a key that it read. Once the response
//! differs, the client gets a hint and the watch ends. A client therefore learns nothing that the
//! query would not tell it, and no change is lost before the watch is registered.

use super::LookupCallback;
use super::watch_index::WatchIndex;
use crate::process::locked;
use outvote_ledger::{Input, LookupResult, ReadSet, Reading, WrittenKeys};
use outvote_types::client::MAX_WATCHES;
use outvote_types::{Digest, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

/// Once a replica has this many watches, connections get only their guaranteed ones.
const WATCHES_MAX: usize = 16_384;
/// The number of watches that every connection gets, so that others cannot lock it out.
const WATCHES_GUARANTEED: usize = 8;
/// B3: the maximum number of watched queries in the ledger's queue, which must keep room for
/// ordinary queries.
const RUNNING_MAX: usize = 128;

/// A client's connection, and the ID that the client chose for the watch.
type WatchId = (u64, u64);

/// A client's request to watch a query.
pub(crate) struct WatchRequest {
    pub(crate) query: Vec<u8>,
    pub(crate) reading: Reading,
    /// The digest of the response that the client has, and that response's block.
    pub(crate) known: Digest,
    pub(crate) min_sequence: Sequence,
    /// Sends the hint. It must not block.
    pub(crate) hint: Box<dyn FnOnce() + Send>,
}

struct Watch {
    request: WatchRequest,
    /// A number that grows whenever the watch is queued. It orders the queue, and tells a run of
    /// this watch from a run of an earlier one with the same ID.
    ticket: u64,
    /// The prefixes under which the index lists the watch. It is listed only between runs.
    prefixes: BTreeSet<Vec<u8>>,
}

#[derive(Default)]
struct Table {
    by_connection: BTreeMap<u64, BTreeMap<u64, Watch>>,
    count: usize,
    index: WatchIndex<WatchId>,
    /// The watches whose queries read the agreed time or the committee.
    after_every_block: BTreeSet<WatchId>,
    /// The new watches, by the block that they wait for.
    early: BTreeSet<(Sequence, WatchId)>,
    /// The IDs of the watches that must run, by connection and ticket.
    queued: BTreeMap<(u64, u64), u64>,
    tickets: u64,
    /// The connection whose watch ran last.
    served: u64,
    running: usize,
}

/// All watches on one replica. Connections add and remove them, and the execution thread runs them.
#[derive(Default)]
pub(crate) struct Watches {
    table: Mutex<Table>,
    is_wake_requested: AtomicBool,
}

impl std::fmt::Debug for Watches {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Watches").finish_non_exhaustive()
    }
}

impl Watches {
    /// B1: adds or replaces a watch. Returns false if a limit does not allow it.
    pub(crate) fn add(&self, id: WatchId, request: WatchRequest) -> bool {
        let mut table = locked(&self.table);
        table.remove(id);
        let own = table.by_connection.get(&id.0).map_or(0, BTreeMap::len);
        if own >= MAX_WATCHES || (own >= WATCHES_GUARANTEED && table.count >= WATCHES_MAX) {
            return false;
        }
        table.count += 1;
        table.early.insert((request.min_sequence, id));
        let watch = Watch { request, ticket: 0, prefixes: BTreeSet::new() };
        table.by_connection.entry(id.0).or_default().insert(id.1, watch);
        true
    }

    /// Returns true if the caller must wake the execution thread for a new watch. At most one such
    /// job is ever queued.
    pub(crate) fn needs_wake(&self) -> bool {
        !self.is_wake_requested.swap(true, Ordering::SeqCst)
    }

    pub(crate) fn remove(&self, id: WatchId) {
        locked(&self.table).remove(id);
    }

    pub(crate) fn close(&self, connection: u64) {
        let mut table = locked(&self.table);
        let ids: Vec<u64> =
            table.by_connection.get(&connection).into_iter().flat_map(BTreeMap::keys).copied().collect();
        for id in ids {
            table.remove((connection, id));
        }
    }

    /// Queues the watches that a block may have changed. `take_written` learns whether any exist.
    pub(super) fn on_block(&self, take_written: impl FnOnce(bool) -> WrittenKeys) {
        let mut table = locked(&self.table);
        let written = take_written(table.count > 0);
        let Some(keys) = written.keys() else { return table.queue_all() };
        for key in keys {
            table.index.matching(key).into_iter().for_each(|id| table.queue(id));
        }
        std::mem::take(&mut table.after_every_block).into_iter().for_each(|id| table.queue(id));
    }

    /// Queues all watches, because a state transfer has replaced the state.
    pub(super) fn on_new_state(&self) {
        locked(&self.table).queue_all();
    }

    /// Returns the next watched query to run. B3: connections take turns.
    pub(super) fn next_query(self: &Arc<Self>, executed: Sequence) -> Option<Input<LookupCallback>> {
        self.is_wake_requested.store(false, Ordering::SeqCst);
        let mut table = locked(&self.table);
        while let Some((_, id)) = table.early.first().copied().filter(|(at, _)| *at <= executed) {
            table.queue(id);
        }
        if table.running >= RUNNING_MAX {
            return None;
        }
        let later = table.queued.range((table.served.saturating_add(1), 0)..).next();
        let (&(connection, ticket), &id) = later.or_else(|| table.queued.first_key_value())?;
        table.queued.remove(&(connection, ticket));
        let id = (connection, id);
        let request = &table.get(id)?.request;
        let (query, reading) = (request.query.clone(), request.reading.clone());
        (table.served, table.running) = (connection, table.running + 1);
        let mut run = Run { watches: Arc::clone(self), id, ticket, found: None };
        let to: LookupCallback = Box::new(move |_, found| run.finish(found));
        Some(Input::Query { requester: Some(connection), query, reading, min_sequence: executed, to })
    }
}

impl Table {
    fn get(&mut self, (connection, id): WatchId) -> Option<&mut Watch> {
        self.by_connection.get_mut(&connection)?.get_mut(&id)
    }

    /// Takes a watch out of the index and the queues.
    fn unlist(&mut self, id: WatchId) {
        let Some(watch) = self.get(id) else { return };
        let (ticket, min_sequence) = (watch.ticket, watch.request.min_sequence);
        for prefix in std::mem::take(&mut watch.prefixes) {
            self.index.remove(&prefix, id);
        }
        self.after_every_block.remove(&id);
        self.early.remove(&(min_sequence, id));
        self.queued.remove(&(id.0, ticket));
    }

    fn queue(&mut self, id: WatchId) {
        self.unlist(id);
        self.tickets += 1;
        let ticket = self.tickets;
        if let Some(watch) = self.get(id) {
            watch.ticket = ticket;
            self.queued.insert((id.0, ticket), id.1);
        }
    }

    /// Queues every watch that is listed in the index. The others will run anyway.
    fn queue_all(&mut self) {
        let mut listed: Vec<WatchId> = self.after_every_block.iter().copied().collect();
        for (connection, watches) in &self.by_connection {
            let idle = watches.iter().filter(|(_, watch)| !watch.prefixes.is_empty());
            listed.extend(idle.map(|(id, _)| (*connection, *id)));
        }
        listed.into_iter().for_each(|id| self.queue(id));
    }

    fn remove(&mut self, id: WatchId) -> Option<Watch> {
        self.unlist(id);
        let watches = self.by_connection.get_mut(&id.0)?;
        let watch = watches.remove(&id.1)?;
        if watches.is_empty() {
            self.by_connection.remove(&id.0);
        }
        self.count -= 1;
        Some(watch)
    }
}

/// One run of a watched query. It ends on the execution thread, before the next block.
struct Run {
    watches: Arc<Watches>,
    id: WatchId,
    ticket: u64,
    found: Option<(Digest, ReadSet)>,
}

impl Run {
    fn finish(&mut self, found: LookupResult) {
        self.found = match found {
            LookupResult::Watched(answer, reads) => Some((answer.digest(), reads)),
            LookupResult::Answer(answer) => Some((answer.digest(), ReadSet::default())),
            LookupResult::Session(_) => None,
        };
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        let mut table = locked(&self.watches.table);
        table.running -= 1;
        let Some(watch) = table.get(self.id).filter(|watch| watch.ticket == self.ticket) else { return };
        // A query that was dropped without a response also causes a hint, so nothing is missed.
        let Some((_, reads)) = self.found.take().filter(|(digest, _)| *digest == watch.request.known) else {
            if let Some(watch) = table.remove(self.id) {
                (watch.request.hint)();
            }
            return;
        };
        watch.prefixes.clone_from(&reads.prefixes);
        reads.prefixes.iter().for_each(|prefix| table.index.insert(prefix, self.id));
        if reads.changes_with_any_block {
            table.after_every_block.insert(self.id);
        }
    }
}
