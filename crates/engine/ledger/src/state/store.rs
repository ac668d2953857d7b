//! The overlay: an in-memory layer of recent writes, which every read merges with the backend.
//! Flushed entries stay in it for a while, so that overwriting a frequently written key needs no
//! backend read and no rehashing of its old value.

use crate::state::backend::{Backend, BackendError, Row, Value, Writes};
use crate::state::bucket_set::BucketSet;
use crate::state::commit_rows::CommitRows;
use crate::state::former_value::FormerValue;
use crate::state::hash_memo::HashMemo;
use crate::state::key::Key;
use crate::state::key_map::KeyMap;
use crate::state::lthash::{Buckets, LtHash};
use crate::state::merge::{Extent, Pairs, merge};
use crate::state::overlay_entry::{Change, OverlayEntry};
use crate::state::read_set::WrittenKeys;
use crate::state::read_view::OverlayCopy;
use crate::state::state_source::StateSource;
use crate::state::stored_sums::read_sums;
use crate::state::timers::TimerCache;
use crate::state::undo::UndoLog;
use outvote_application::Members;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, WallTime};
use std::convert::Infallible;
use std::sync::Arc;

/// Maximum size in bytes of the flushed entries that stay in the overlay. If there are more when a
/// flush completes, they are evicted.
const KEPT_BYTES_MAX: usize = 16 << 20;
/// If at most one in this many overlay entries was written, a flush visits only the written
/// entries. Otherwise it scans the whole overlay in key order.
const SPARSE: usize = 16;
/// Up to this many written entries always count as sparse.
const FEW: usize = 64;
/// The number of keys that can be hashed in a few milliseconds, which is the longest acceptable
/// pause between two blocks or at a flush.
const SUMMED_MAX: usize = 1 << 12;
/// The number of keys that are hashed after each of the last blocks before a checkpoint, however
/// small those blocks are. This takes less than a millisecond.
const SUMMED_MIN: usize = 1 << 8;

/// The state: the backend, the overlay of recent writes, and the digest.
pub(crate) struct Store {
    backend: Box<dyn Backend>,
    /// Whether a background commit is in progress. Until it is durable, the backend may return old
    /// or new values, so the overlay must keep all flushed entries.
    is_in_progress: bool,
    pub(super) overlay: KeyMap<OverlayEntry>,
    /// The copy of the overlay for read views. It is discarded whenever entries are evicted.
    pub(super) copy: Option<OverlayCopy>,
    /// An upper bound on the overlay's size when the last flush started. Reset to 0 after an
    /// eviction.
    kept_bytes: usize,
    change: Change,
    /// The number of writes in the last block.
    last_block_writes: usize,
    buckets: Buckets,
    /// The buckets whose hash differs from the one stored in the backend.
    changed: BucketSet,
    memo: HashMemo,
    /// The committee that the application sees. `None` if it has not been set, as in an
    /// application's unit tests.
    pub(super) members: Option<Arc<Members>>,
    /// The current operation's writes. It is empty between operations.
    pub(super) undo: UndoLog,
    /// The agreed time of the operation that is being executed.
    pub(crate) time: WallTime,
    pub(crate) written: WrittenKeys,
    pub(super) timers: TimerCache,
}

impl Store {
    /// Opens the store and loads the bucket hashes. A missing hash means an empty bucket. Returns
    /// `None` if a hash is corrupt.
    pub(crate) fn open(backend: Box<dyn Backend>, memo: HashMemo) -> Result<Option<Self>, BackendError> {
        let Some(buckets) = read_sums(&*backend)? else { return Ok(None) };
        let overlay = KeyMap::default();
        let change = Change::default();
        let is_in_progress = false;
        let kept_bytes = 0;
        let changed = BucketSet::default();
        let members = None;
        let undo = UndoLog::default();
        Ok(Some(Self {
            backend,
            is_in_progress,
            overlay,
            copy: None,
            kept_bytes,
            change,
            last_block_writes: 0,
            buckets,
            changed,
            memo,
            members,
            undo,
            time: WallTime(0),
            written: WrittenKeys::default(),
            timers: TimerCache::default(),
        }))
    }

    /// Rolls back to the backend's savepoint and discards all later writes. Returns false if there
    /// is no savepoint or its bucket hashes are corrupt.
    pub(crate) fn restore_savepoint(&mut self) -> Result<bool, BackendError> {
        if !self.backend.restore_savepoint()? {
            return Ok(false);
        }
        let Some(buckets) = read_sums(&*self.backend)? else { return Ok(false) };
        self.buckets = buckets;
        self.changed = BucketSet::default();
        self.drop_overlay();
        Ok(true)
    }

    pub(crate) fn set_members(&mut self, members: Members) {
        self.members = Some(Arc::new(members));
        self.copy = None;
    }

    pub(super) fn committee(&self) -> Option<&Members> {
        self.members.as_deref()
    }

    pub(crate) fn backend(&self) -> &dyn Backend {
        &*self.backend
    }

    pub(crate) fn backend_mut(&mut self) -> &mut dyn Backend {
        &mut *self.backend
    }

    pub(crate) fn into_backend(self) -> Box<dyn Backend> {
        self.backend
    }

    pub(crate) const fn memo(&self) -> &HashMemo {
        &self.memo
    }

    pub(crate) fn overlay_bytes(&self) -> usize {
        self.change.bytes
    }

    pub(crate) fn sum(&self, bucket: u8) -> &LtHash {
        self.buckets.sum(bucket)
    }

    pub(crate) fn set_sum(&mut self, bucket: u8, sum: LtHash) {
        *self.buckets.sum_mut(bucket) = sum;
        self.changed.insert(bucket);
    }

    /// Discards all unflushed writes and cached values, because the backend is being changed
    /// directly. No flush may be in progress. The caller must then reset the bucket hashes, which
    /// no longer match.
    pub(crate) fn drop_overlay(&mut self) {
        self.overlay = KeyMap::default();
        self.copy = None;
        self.kept_bytes = 0;
        self.change = Change::default();
        self.forget_earliest_timer();
    }

    /// Writes to the overlay. The write cannot be rolled back.
    pub(crate) fn write(&mut self, key: &Key, value: Option<Value>) -> Result<(), BackendError> {
        let at = self.position(key)?;
        self.set(at, value);
        Ok(())
    }

    /// Writes to the overlay, and records the write in the current operation's undo log.
    pub(super) fn write_with_undo(&mut self, key: &Key, value: Option<&[u8]>) -> Result<(), BackendError> {
        let value = value.map(|value| self.undo.value(value));
        // Look the key up only once, because this is the hottest path in execution.
        let at = self.position(key)?;
        let before = self.set(at, value);
        self.undo.writes.push((at, before));
        Ok(())
    }

    /// Returns the position of the overlay entry for `key`, and creates the entry if necessary.
    fn position(&mut self, key: &Key) -> Result<usize, BackendError> {
        let make = || self.backend.get(key).map(|stored| OverlayEntry::of(key, stored));
        self.overlay.find_or_make(key, make)
    }

    /// Sets the value of the overlay entry at position `at`, and returns its previous value.
    fn set(&mut self, at: usize, value: Option<Value>) -> Option<Value> {
        self.outdate_copy(at);
        let found = self.overlay.at(at)?;
        self.change.set(at, found, value)
    }

    /// Like `write`, but avoids a backend read because the caller already knows the value. `stored`
    /// must be the backend's value for `key`, unless the overlay already has the key.
    pub(crate) fn write_known(&mut self, key: &Key, stored: Option<&Value>, value: Value) {
        let make = || Ok::<_, Infallible>(OverlayEntry::of(key, stored.cloned()));
        let Ok(at) = self.overlay.find_or_make(key, make);
        self.set(at, Some(value));
    }

    /// Makes the current operation's writes final.
    pub(crate) fn end_operation(&mut self) {
        self.undo.clear();
    }

    /// Rolls back the current operation's writes.
    pub(crate) fn roll_back(&mut self) {
        while let Some((at, before)) = self.undo.writes.pop() {
            self.set(at, before);
        }
    }

    /// Returns the net effect of the current operation's writes.
    pub(crate) fn effect(&mut self) -> Writes {
        let written = self.undo.writes.iter().filter_map(|(at, _)| {
            let (key, entry) = self.overlay.at(*at)?;
            Some((key.clone(), entry.current.clone()))
        });
        Writes::of(written.collect())
    }

    /// Brings all bucket hashes up to date. A key is hashed only once, however often it was written
    /// since the last call.
    fn fold(&mut self) {
        self.fold_oldest(usize::MAX);
    }

    /// Hashes some of the pending keys, oldest first. Returns true if few remain.
    pub(crate) fn fold_some(&mut self) -> bool {
        let surplus = self.change.unfolded.len().saturating_sub(SUMMED_MAX);
        self.fold_oldest(surplus.min(SUMMED_MAX));
        surplus <= SUMMED_MAX
    }

    /// Hashes a portion of the pending keys if the `blocks_left` blocks until the next checkpoint
    /// could not hash them all. Hashing starts as late as possible, because a key that is written
    /// afterwards must be hashed again.
    pub(crate) fn fold_for_checkpoint(&mut self, blocks_left: usize) {
        // Each block may add as many keys as the last one wrote, so hash twice that many.
        let portion = SUMMED_MIN + 2 * self.last_block_writes;
        let surplus = self.change.unfolded.len().saturating_sub(portion.saturating_mul(blocks_left));
        self.fold_oldest(surplus.min(portion));
    }

    /// Called after each block.
    pub(crate) fn end_block(&mut self) {
        self.undo.end_block();
        self.last_block_writes = std::mem::take(&mut self.change.writes);
    }

    fn fold_oldest(&mut self, keys_max: usize) {
        for _ in 0..keys_max {
            let Some(at) = self.change.unfolded.pop_front() else { return };
            let Some((key, entry)) = self.overlay.at(at) else { continue };
            entry.is_listed = false;
            let new = FormerValue::of(key, entry.current.as_ref());
            let old = std::mem::replace(&mut entry.folded, new);
            if old == entry.folded {
                continue;
            }
            let old = if injected_bugs::is_on(Bug::OldValueStaysInSum) { FormerValue::Nothing } else { old };
            let sum = self.buckets.sum_mut(entry.bucket);
            self.changed.insert(entry.bucket);
            let mut hashed = entry.seed.take();
            if !self.memo.change(sum, key, &old, &entry.folded, &mut entry.element) {
                old.element(key, &mut hashed, |element| sum.subtract_element(element));
                entry.folded.element(key, &mut entry.seed, |element| sum.add_element(element));
            }
        }
    }

    /// Returns the current digests of all buckets.
    pub(crate) fn bucket_digests(&mut self) -> Arc<Vec<Digest>> {
        self.fold();
        self.buckets.digests(&self.memo)
    }

    /// Returns the current state root.
    pub(crate) fn root(&mut self) -> Digest {
        self.fold();
        self.buckets.root(&self.memo)
    }

    /// Writes the overlay's changes, the bucket hashes and the `local` metadata in one commit.
    /// After a failure the overlay wrongly considers the changes stored, so execution must stop
    /// (D20).
    pub(crate) fn flush(&mut self, local: Vec<Row>) -> Result<(), BackendError> {
        let writes = self.take_writes(local)?;
        self.backend.commit(writes)?;
        self.on_flush_done();
        Ok(())
    }

    /// Like [`flush`](Self::flush), but returns while the backend is still writing.
    /// [`is_flush_done`](Self::is_flush_done) reports completion.
    pub(crate) fn begin_flush(&mut self, local: Vec<Row>, is_checkpoint: bool) -> Result<(), BackendError> {
        let writes = Arc::new(self.take_writes(local)?);
        self.is_in_progress = true;
        if is_checkpoint { self.backend.begin_checkpoint(writes) } else { self.backend.begin_commit(writes) }
    }

    /// Like [`begin_flush`](Self::begin_flush), but the commit contains no state changes.
    pub(crate) fn begin_side_commit(&mut self) -> Result<(), BackendError> {
        self.wait_for_flush()?;
        self.is_in_progress = true;
        self.backend.begin_commit(Arc::default())
    }

    /// Returns true if every flush that has been started is durable.
    pub(crate) fn is_flush_done(&mut self) -> Result<bool, BackendError> {
        if self.is_in_progress && self.backend.is_flush_done()? {
            self.on_flush_done();
        }
        Ok(!self.is_in_progress)
    }

    /// Waits until every flush that has been started is durable.
    pub(crate) fn wait_for_flush(&mut self) -> Result<(), BackendError> {
        if self.is_in_progress {
            self.backend.wait_for_flush()?;
            self.on_flush_done();
        }
        Ok(())
    }

    /// Handles a completed flush. If the overlay is large, evicts the entries that have not been
    /// written since.
    fn on_flush_done(&mut self) {
        self.is_in_progress = false;
        if self.kept_bytes > KEPT_BYTES_MAX {
            self.kept_bytes = 0;
            self.copy = None;
            let moved = self.overlay.retain(|entry| entry.is_written);
            // Entries that are waiting to be hashed were written after the flush started, so they
            // survive the eviction. Just update their positions, because hashing them all now would
            // pause execution.
            self.change.follow(&moved);
        }
    }

    /// Collects everything written since the last flush into one commit.
    fn take_writes(&mut self, local: Vec<Row>) -> Result<Writes, BackendError> {
        self.wait_for_flush()?;
        self.fold();
        let mut rows = CommitRows::new(local, self.change.written.len());
        rows.add_sums(std::mem::take(&mut self.changed), &self.buckets, self.backend.hashes_per_row());
        // This overestimates, because a key is counted again in each flush that writes it. The
        // exact size is recomputed below once the estimate exceeds the limit.
        self.kept_bytes += self.change.bytes;
        let is_sparse = self.change.written.len() <= FEW.max(self.overlay.len() / SPARSE);
        if is_sparse && self.kept_bytes <= KEPT_BYTES_MAX {
            for at in &self.change.written {
                if let Some((key, entry)) = self.overlay.at(*at) {
                    rows.add(key, entry);
                }
            }
        } else {
            self.kept_bytes = 0;
            self.overlay.for_each(|key, entry| {
                self.kept_bytes += entry.bytes(key);
                rows.add(key, entry);
            });
        }
        self.change.clear();
        Ok(rows.into_writes())
    }
}

impl StateSource for Store {
    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        match self.overlay.get(key) {
            Some(entry) => Ok(entry.current.clone()),
            None => self.backend.get(key),
        }
    }

    fn range(&self, from: &Key, to: &Key, extent: Extent) -> Result<Pairs, BackendError> {
        self.change.empty_ranges.read_around(from, to, extent, |from, to, page| {
            let written = self.overlay.range(from, Some(to));
            let written = written.map(|(key, entry)| (&key[..], entry.current.as_ref()));
            if extent.is_descending {
                let below = |end: &[u8], limit| self.backend.range_rev(from, end, limit);
                return merge(written.rev(), below, to, page);
            }
            let below = |next: &[u8], limit| self.backend.range(next, Some(to), limit);
            merge(written, below, from, page)
        })
    }
}
