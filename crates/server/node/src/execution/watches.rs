//! R17: the queries that clients watch.
//!
//! A watch names a query and the digest of the response that its client has. The replica runs the
//! query, and runs it again whenever a block writes to a key that it read. Once the response
//! differs, the client gets a hint and the watch ends. A client therefore learns nothing that the
//! query would not tell it, and no change is lost before the watch is registered.
//!
//! Blocks may be executed while a query thread runs the query. The watch therefore stays listed
//! under the keys that it read last time. It runs again if those blocks wrote to one of them, or if
//! it has read other keys this time.

use super::watch_index::WatchIndex;
use super::watch_shares::WatchShares;
use super::{ExecutionJob, LookupCallback};
use crate::process::locked;
use outvote_ledger::{Input, LookupResult, ReadSet, Reading, WrittenKeys};
use outvote_types::client::MAX_WATCHES;
use outvote_types::{Digest, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex};

/// Once a replica has this many watches, further ones replace those of the largest account.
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
    /// The caller's account, or `None` for a stranger.
    pub(crate) account: Option<Digest>,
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
    /// The prefixes that the last run read.
    prefixes: BTreeSet<Vec<u8>>,
    /// Whether the index has the watch under those prefixes. A write to one of them removes it.
    is_listed: bool,
    is_running: bool,
}

#[derive(Default)]
struct Table {
    by_connection: BTreeMap<u64, BTreeMap<u64, Watch>>,
    count: usize,
    shares: WatchShares<WatchId>,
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
    /// The last block whose writes have been looked up in the index.
    checked: Sequence,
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
        if own >= MAX_WATCHES {
            return false;
        }
        if own >= WATCHES_GUARANTEED {
            if table.count >= WATCHES_MAX {
                let evicted = table.shares.evictable_by(request.account);
                let Some(evicted) = evicted.and_then(|id| table.remove(id)) else { return false };
                // Its client registers the watch again, and polls if that is refused.
                (evicted.request.hint)();
            }
            table.shares.insert(request.account, id);
        }
        table.count += 1;
        table.early.insert((request.min_sequence, id));
        let watch =
            Watch { request, ticket: 0, prefixes: BTreeSet::new(), is_listed: false, is_running: false };
        table.by_connection.entry(id.0).or_default().insert(id.1, watch);
        true
    }

    /// Returns true if the caller must wake the execution thread for a new watch. At most one such
    /// job is ever queued.
    pub(crate) fn needs_wake(&self) -> bool {
        !self.is_wake_requested.swap(true, Ordering::SeqCst)
    }

    /// Wakes the execution thread if a run that has ended on a query thread lets another one start.
    pub(crate) fn wake_if_queued(&self, execution: &Sender<ExecutionJob>) {
        if !locked(&self.table).queued.is_empty() && self.needs_wake() {
            // Sending fails only if the node is stopping.
            let _ = execution.send(ExecutionJob::Step(Input::Tick));
        }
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
    pub(super) fn on_block(&self, block: Sequence, take_written: impl FnOnce(bool) -> WrittenKeys) {
        let mut table = locked(&self.table);
        table.checked = block;
        let written = take_written(table.count > 0);
        let Some(keys) = written.keys() else {
            return table.started().into_iter().for_each(|id| table.on_written(id));
        };
        for key in keys {
            table.index.matching(key).into_iter().for_each(|id| table.on_written(id));
        }
        std::mem::take(&mut table.after_every_block).into_iter().for_each(|id| table.queue(id));
    }

    /// Queues all watches, because a state transfer has replaced the state.
    pub(super) fn on_new_state(&self, executed: Sequence) {
        let mut table = locked(&self.table);
        table.checked = executed;
        table.started().into_iter().for_each(|id| table.queue(id));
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
        table.list(id);
        let watch = table.get(id)?;
        watch.is_running = true;
        let query = watch.request.query.clone();
        let reading = watch.request.reading.clone();
        table.served = connection;
        table.running += 1;
        let mut run = Run { watches: Arc::clone(self), id, ticket, found: None };
        let to: LookupCallback = Box::new(move |sequence, found| run.finish(sequence, found));
        Some(Input::Query { requester: Some(connection), query, reading, min_sequence: executed, to })
    }
}

impl Table {
    fn get(&mut self, (connection, id): WatchId) -> Option<&mut Watch> {
        self.by_connection.get_mut(&connection)?.get_mut(&id)
    }

    /// Adds a watch to the index.
    fn list(&mut self, id: WatchId) {
        if let Some(watch) = self.by_connection.get_mut(&id.0).and_then(|watches| watches.get_mut(&id.1)) {
            watch.is_listed = true;
            watch.prefixes.iter().for_each(|prefix| self.index.insert(prefix, id));
        }
    }

    /// Takes a watch out of the index and the queues.
    fn unlist(&mut self, id: WatchId) {
        let watches = self.by_connection.get_mut(&id.0);
        let Some(watch) = watches.and_then(|watches| watches.get_mut(&id.1)) else { return };
        let ticket = watch.ticket;
        let min_sequence = watch.request.min_sequence;
        if std::mem::take(&mut watch.is_listed) {
            watch.prefixes.iter().for_each(|prefix| self.index.remove(prefix, id));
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
            watch.is_running = false;
            self.queued.insert((id.0, ticket), id.1);
        }
    }

    /// Handles a write to a key that a watch has read. A running watch is queued when its run ends.
    fn on_written(&mut self, id: WatchId) {
        if self.get(id).is_some_and(|watch| watch.is_running) { self.unlist(id) } else { self.queue(id) }
    }

    /// Returns the watches that are running or have run. The others will run anyway.
    fn started(&self) -> Vec<WatchId> {
        let mut started = Vec::new();
        for (connection, watches) in &self.by_connection {
            let own = watches.iter().filter(|(_, watch)| watch.is_listed || watch.is_running);
            started.extend(own.map(|(id, _)| (*connection, *id)));
        }
        started
    }

    fn remove(&mut self, id: WatchId) -> Option<Watch> {
        self.unlist(id);
        let watches = self.by_connection.get_mut(&id.0)?;
        let watch = watches.remove(&id.1)?;
        if watches.is_empty() {
            self.by_connection.remove(&id.0);
        }
        self.shares.remove(watch.request.account, id);
        self.count -= 1;
        Some(watch)
    }
}

/// One run of a watched query. It ends when it is dropped.
struct Run {
    watches: Arc<Watches>,
    id: WatchId,
    ticket: u64,
    found: Option<(Sequence, Digest, ReadSet)>,
}

impl Run {
    fn finish(&mut self, sequence: Sequence, found: LookupResult) {
        self.found = match found {
            LookupResult::Watched(answer, reads) => Some((sequence, answer.digest(), reads)),
            LookupResult::Answer(answer) => Some((sequence, answer.digest(), ReadSet::default())),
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
        let unchanged = self.found.take().filter(|(_, digest, _)| *digest == watch.request.known);
        let Some((sequence, _, reads)) = unchanged else {
            if let Some(watch) = table.remove(self.id) {
                (watch.request.hint)();
            }
            return;
        };
        let is_untouched =
            watch.is_listed && reads.prefixes.is_subset(&watch.prefixes) && !reads.changes_with_any_block;
        table.unlist(self.id);
        if let Some(watch) = table.get(self.id) {
            watch.prefixes = reads.prefixes;
            watch.is_running = false;
        }
        if sequence < table.checked && !is_untouched {
            return table.queue(self.id);
        }
        table.list(self.id);
        if reads.changes_with_any_block {
            table.after_every_block.insert(self.id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_types::Answer;

    #[test]
    fn strangers_who_hold_every_watch_must_give_half_of_them_to_an_account() {
        let watches = Watches::default();
        let (hinted, hints) = std::sync::mpsc::channel();
        let fill = |connections: std::ops::Range<u64>, account| {
            let add = |id: &WatchId| {
                let hinted = hinted.clone();
                let reading = Reading::Watched(None);
                let min_sequence = Sequence(0);
                let query = Vec::new();
                let hint = Box::new(move || hinted.send(()).unwrap());
                watches.add(
                    *id,
                    WatchRequest { query, reading, account, known: Digest::ZERO, min_sequence, hint },
                )
            };
            connections.flat_map(|connection| (0..1024).map(move |id| (connection, id))).filter(add).count()
        };
        assert_eq!(fill(0..17, None), WATCHES_MAX + WATCHES_GUARANTEED);
        let half = (WATCHES_MAX - 16 * WATCHES_GUARANTEED) / 2;
        assert_eq!(fill(20..30, Some(Digest::ZERO)), half + 10 * WATCHES_GUARANTEED);
        assert_eq!(hints.try_iter().count(), half, "every evicted watch's client is told");
        (0..30).for_each(|connection| watches.close(connection));
        assert_eq!(locked(&watches.table).shares.evictable_by(Some(Digest([1; 32]))), None);
    }

    // R17
    #[test]
    fn blocks_that_write_other_keys_repeat_a_watched_query_only_once() {
        let watches = Arc::new(Watches::default());
        let answer = Answer::done(Vec::new());
        let reading = Reading::Watched(None);
        let known = answer.digest();
        let hint = Box::new(|| ());
        watches.add(
            (0, 0),
            WatchRequest {
                query: Vec::new(),
                reading,
                account: None,
                known,
                min_sequence: Sequence(0),
                hint,
            },
        );
        let mut reads = ReadSet::default();
        reads.prefixes.insert(b"key".to_vec());
        let runs = (0..9).map(Sequence).map_while(|block| {
            let Input::Query { to, .. } = watches.next_query(block)? else { return None };
            watches.on_block(block.next(), |_| WrittenKeys::default());
            to(block, LookupResult::Watched(answer.clone(), reads.clone()));
            Some(())
        });
        assert_eq!(runs.count(), 2);
    }
}
