//! The overlay: what blocks wrote lately, merged with the backend by every reader. What is flushed
//! stays in it for a while: what is written often need not be read from the backend again, nor
//! hashed again when it is overwritten.

use crate::state::backend::{Backend, BackendError, Row, Value, Writes};
use crate::state::bucket_set::BucketSet;
use crate::state::commit_rows::CommitRows;
use crate::state::former_value::FormerValue;
use crate::state::hash_memo::HashMemo;
use crate::state::key::Key;
use crate::state::key_map::KeyMap;
use crate::state::layout;
use crate::state::lthash::{BUCKET_BYTES, Buckets, LtHash, is_empty_sum};
use crate::state::members::Members;
use crate::state::merge::{Extent, Pairs, merge};
use crate::state::overlay_entry::{Change, OverlayEntry};
use crate::state::state_source::StateSource;
use crate::state::undo::Undo;
use outvote_types::Digest;
use outvote_types::planted::{self, Bug};
use std::convert::Infallible;
use std::iter::from_fn;
use std::sync::Arc;

/// Bytes of entries that stay although the backend has them: if there are more once a flush is
/// durable, they go.
const KEPT_BYTES_MAX: usize = 16 << 20;
/// Where one entry in so many was written, or fewer, a flush looks for each of them, and else it
/// looks at all in the order of their keys.
const SPARSE: usize = 16;
/// So many are always few.
const FEW: usize = 64;
/// A key that is written, and then rests while others are written so often, is summed up at once.
/// All of them together would hold execution up for a tenth of a second at each flush, which is
/// left with the last twice as many writes before it. What is written again and again need not be
/// summed up each time. Blocks would be no measure: one has a single write or thousands.
const RESTS_WRITES: u64 = 1 << 15;
/// Keys that are summed up within a few milliseconds: as long as that execution may stand still
/// between two blocks, and at a flush.
const SUMMED_MAX: usize = 1 << 12;
/// Backend, overlay and digest as one.
pub(crate) struct Store {
    backend: Box<dyn Backend>,
    /// Whether the backend is still writing. Until that is durable it may be read either way, so
    /// the overlay keeps all of it.
    is_under_way: bool,
    overlay: KeyMap<OverlayEntry>,
    /// Bytes of the overlay when the last flush began, or more; 0 once that was forgotten.
    kept_bytes: usize,
    change: Change,
    buckets: Buckets,
    /// Buckets whose sum differs from the one in the backend.
    changed: BucketSet,
    memo: HashMemo,
    /// `None` where nobody said so, as in an application's own tests.
    members: Option<Arc<Members>>,
}

impl Store {
    /// Opens the backend and reads the sums. Missing sums are those of empty buckets; damaged ones
    /// are `None`.
    pub(crate) fn open(backend: Box<dyn Backend>, memo: HashMemo) -> Result<Option<Self>, BackendError> {
        let Some(buckets) = read_sums(&*backend)? else { return Ok(None) };
        let (overlay, change) = (KeyMap::default(), Change::default());
        let (is_under_way, kept_bytes, changed) = (false, 0, BucketSet::default());
        let members = None;
        Ok(Some(Self { backend, is_under_way, overlay, kept_bytes, change, buckets, changed, memo, members }))
    }

    /// Goes back to what the backend has marked, whatever was written since; says whether anything
    /// was marked, and the sums fit it.
    pub(crate) fn go_back(&mut self) -> Result<bool, BackendError> {
        if !self.backend.go_back()? {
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

    /// Forgets everything since the last flush, and what the backend has: somebody else changes
    /// that. No flush may be under way. The sums then no longer fit and must be set anew.
    pub(crate) fn drop_overlay(&mut self) {
        self.overlay = KeyMap::default();
        self.kept_bytes = 0;
        self.change = Change::default();
    }

    /// Writes into the overlay; with `undo`, so that it can be taken back.
    pub(crate) fn write(
        &mut self,
        key: &Key,
        value: Option<Value>,
        undo: Option<&mut Undo>,
    ) -> Result<(), BackendError> {
        // Looked for once: this is the hottest path of execution.
        let make = || self.backend.get(key).map(|stored| OverlayEntry::of(key, stored));
        let at = self.overlay.find_or_make(key, make)?;
        let before = self.set(at, value);
        if let Some(undo) = undo {
            undo.writes.push((at, before));
        }
        Ok(())
    }

    /// Sets what lies there in the overlay; says what it had before.
    fn set(&mut self, at: usize, value: Option<Value>) -> Option<Value> {
        let found = self.overlay.at(at)?;
        self.change.set(at, found, value)
    }

    /// Writes into the overlay what the caller read before: the backend has `stored` under `key`,
    /// or the overlay has more.
    pub(crate) fn write_known(&mut self, key: &Key, stored: Option<&Value>, value: Value) {
        let make = || Ok::<_, Infallible>(OverlayEntry::of(key, stored.cloned()));
        let Ok(at) = self.overlay.find_or_make(key, make);
        self.set(at, Some(value));
    }

    /// Takes back what was written under `undo`.
    pub(crate) fn roll_back(&mut self, undo: &mut Undo) {
        while let Some((at, before)) = undo.writes.pop() {
            self.set(at, before);
        }
    }

    /// What the writes under `undo` came to.
    pub(crate) fn effect(&mut self, undo: &Undo) -> Writes {
        let written = undo.writes.iter().filter_map(|(at, _)| {
            let (key, entry) = self.overlay.at(*at)?;
            Some((key.clone(), entry.current.clone()))
        });
        Writes::of(written.collect())
    }

    /// Brings the sums up to date. A key that was written many times since the last call costs as
    /// much as one.
    fn fold(&mut self) {
        self.fold_listed_before(u64::MAX, usize::MAX);
    }

    /// Sums up some of what waits for it, oldest first. Says whether little is left.
    pub(crate) fn fold_some(&mut self) -> bool {
        let surplus = self.change.unfolded.len().saturating_sub(SUMMED_MAX);
        self.fold_listed_before(u64::MAX, surplus.min(SUMMED_MAX));
        surplus <= SUMMED_MAX
    }

    /// A block is through: what has rested since is summed up now, so that less is left for the
    /// next flush.
    pub(crate) fn end_block(&mut self) {
        self.fold_listed_before(self.change.writes.saturating_sub(RESTS_WRITES), usize::MAX);
    }

    fn fold_listed_before(&mut self, writes: u64, keys_max: usize) {
        for _ in 0..keys_max {
            let next = self.change.unfolded.pop_front_if(|(listed, _)| *listed < writes);
            let Some((_, at)) = next else { return };
            let Some((key, entry)) = self.overlay.at(at) else { continue };
            let is_all = writes > self.change.writes;
            if std::mem::take(&mut entry.is_busy) && !is_all {
                // It has not rested yet: it is looked at again after as many writes.
                self.change.unfolded.push_back((self.change.writes, at));
                continue;
            }
            entry.is_listed = false;
            let new = FormerValue::of(key, entry.current.as_ref());
            let old = std::mem::replace(&mut entry.folded, new);
            if old == entry.folded {
                continue;
            }
            let old = if planted::is_on(Bug::OldValueStaysInSum) { FormerValue::Nothing } else { old };
            let sum = self.buckets.sum_mut(entry.bucket);
            self.changed.insert(entry.bucket);
            let mut hashed = entry.seed.take();
            if !self.memo.change(sum, key, &old, &entry.folded, &mut entry.element) {
                old.element(key, &mut hashed, |element| sum.subtract_element(element));
                entry.folded.element(key, &mut entry.seed, |element| sum.add_element(element));
            }
        }
    }

    /// The digests of all buckets as of now.
    pub(crate) fn bucket_digests(&mut self) -> Arc<Vec<Digest>> {
        self.fold();
        self.buckets.digests(&self.memo)
    }

    /// The state's root as of now.
    pub(crate) fn root(&mut self) -> Digest {
        self.fold();
        self.buckets.root(&self.memo)
    }

    /// Writes what is new in the overlay, sums and `local` facts in one commit. If that fails, the
    /// overlay takes for stored what is not, and nobody may go on (D20).
    pub(crate) fn flush(&mut self, local: Vec<Row>) -> Result<(), BackendError> {
        let writes = self.take_writes(local)?;
        self.backend.commit(writes)?;
        self.on_settled();
        Ok(())
    }

    /// As [`flush`](Self::flush), but goes on while the backend is at it, until
    /// [`is_settled`](Self::is_settled).
    pub(crate) fn begin_flush(&mut self, local: Vec<Row>, is_checkpoint: bool) -> Result<(), BackendError> {
        let writes = Arc::new(self.take_writes(local)?);
        self.is_under_way = true;
        if is_checkpoint { self.backend.begin_checkpoint(writes) } else { self.backend.begin_commit(writes) }
    }

    /// As [`begin_flush`](Self::begin_flush), with nothing of what is here.
    pub(crate) fn begin_side_commit(&mut self) -> Result<(), BackendError> {
        self.settle()?;
        self.is_under_way = true;
        self.backend.begin_commit(Arc::default())
    }

    /// Whether every flush that was begun is durable.
    pub(crate) fn is_settled(&mut self) -> Result<bool, BackendError> {
        if self.is_under_way && self.backend.is_settled()? {
            self.on_settled();
        }
        Ok(!self.is_under_way)
    }

    /// Waits until every flush that was begun is durable.
    pub(crate) fn settle(&mut self) -> Result<(), BackendError> {
        if self.is_under_way {
            self.backend.settle()?;
            self.on_settled();
        }
        Ok(())
    }

    /// The backend has all that it was given: what was not written since may go.
    fn on_settled(&mut self) {
        self.is_under_way = false;
        if self.kept_bytes > KEPT_BYTES_MAX {
            self.kept_bytes = 0;
            let moved = self.overlay.retain(|entry| entry.is_written);
            // What waits for the sums was written since, so it is left. To sum it up now would hold
            // execution up for all of it.
            self.change.follow(&moved);
        }
    }

    /// One commit's writes: whatever was written since the last one.
    fn take_writes(&mut self, local: Vec<Row>) -> Result<Writes, BackendError> {
        self.settle()?;
        self.fold();
        let mut rows = CommitRows::new(local, self.change.written.len());
        rows.add_sums(std::mem::take(&mut self.changed), &self.buckets, self.backend.sums_per_row());
        // What is written again and again is counted as often, until that comes to more than may
        // stay.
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

fn read_sums(backend: &dyn Backend) -> Result<Option<Buckets>, BackendError> {
    let mut buckets = Buckets::default();
    // At once: while a state is small most of them are missing.
    let (from, to) = layout::SUMS;
    let mut stored = backend.range(from, Some(to), usize::MAX)?.into_iter().peekable();
    for (row, members) in layout::sum_rows(backend.sums_per_row()) {
        let found = from_fn(|| stored.next_if(|(key, _)| key[..] <= row[..])).last();
        let Some((_, value)) = found.filter(|(key, _)| key[..] == row[..]) else { continue };
        if value.len() != members.len() * BUCKET_BYTES {
            return Ok(None);
        }
        for (bucket, bytes) in members.zip(value.chunks_exact(BUCKET_BYTES)) {
            // Empty buckets keep the one sum that they share, and its digest.
            if !is_empty_sum(bytes) {
                let sum = LtHash::of_value(&value).or_else(|| LtHash::from_bytes(bytes));
                let Some(sum) = sum else { return Ok(None) };
                *buckets.sum_mut(bucket) = sum;
            }
        }
    }
    Ok(Some(buckets))
}

impl StateSource for Store {
    fn members(&self) -> Option<&Members> {
        self.members.as_deref()
    }

    fn get(&self, key: &Key) -> Result<Option<Value>, BackendError> {
        match self.overlay.get(key) {
            Some(entry) => Ok(entry.current.clone()),
            None => self.backend.get(key),
        }
    }

    fn range(&self, from: &Key, to: &Key, limit: usize, bytes_max: usize) -> Result<Pairs, BackendError> {
        self.change.voids.read_around(from, to, Extent { limit, bytes_max }, |from, to, page| {
            let written = self.overlay.range(from, Some(to));
            let written = written.map(|(key, entry)| (&key[..], entry.current.as_ref()));
            let below = |next: &[u8], limit| self.backend.range(next, Some(to), limit);
            merge(written, below, from, page)
        })
    }
}
