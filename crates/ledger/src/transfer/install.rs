//! Replaces this replica's state by a checkpoint's, bucket by bucket.
//!
//! A durable mark stands in the database from the first change to the last. A crash in between
//! leaves a mixture of two states under that mark; the executor then refuses to run until a
//! transfer is finished. What is already in place is found again by its digest, so nothing is
//! fetched twice. "Executed up to" moves only with the last commit. Unless the state is replaced
//! because it is wrong, the database remembers it as it was, and [`Executor::give_up_transfer`]
//! brings it back.

use crate::error::ExecutionError;
use crate::execution::{Executed, Executor};
use crate::state::{Backend, BackendError, Key, LtHash, Row, Value, Writes, bucket_of, layout};
use crate::transfer::Purpose;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{CheckpointCertificate, Digest, SignedHeader, encode};
use std::collections::BTreeSet;

/// Pairs read at a time.
const PAIRS_PER_READ: usize = 64;
/// Pairs that one commit deletes at most, roughly: a client can fill a bucket with any number of
/// them.
const DELETED_PER_COMMIT: usize = 16_384;

/// What is left to be read of a range.
struct Pages {
    next: Option<Vec<u8>>,
    end: Vec<u8>,
}

impl Pages {
    const fn new(from: Vec<u8>, end: Vec<u8>) -> Self {
        Self { next: Some(from), end }
    }

    /// The whole agreed state.
    fn of_state() -> Self {
        Self::new(layout::DIGESTED.0.to_vec(), layout::DIGESTED.1.to_vec())
    }

    /// The next pairs; none at the end.
    fn read(&mut self, backend: &dyn Backend) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        let Some(next) = self.next.take() else { return Ok(Vec::new()) };
        let page = backend.range(&next, Some(&self.end), PAIRS_PER_READ)?;
        let last = page.last().filter(|_| page.len() == PAIRS_PER_READ);
        self.next = last.map(|(last, _)| layout::just_above(last));
        Ok(page)
    }
}

impl Executor {
    /// Marks the state as being replaced, and counts what is really there. Says which buckets
    /// differ from `wanted`.
    ///
    /// The sums kept while writing are not believed: a rotten disk may be why the state is
    /// replaced. To count takes as long as to read all of it, so it is done once: what this process
    /// has put in place since then was summed up on its way.
    pub(crate) fn begin_install(
        &mut self,
        certificate: &CheckpointCertificate,
        wanted: &[Digest],
        purpose: Purpose,
    ) -> Result<BTreeSet<u8>, ExecutionError> {
        self.refuse_if_stopped()?;
        // Nothing happens here if a transfer is under way already.
        self.flush()?;
        let differing = self.try_begin_install(certificate, wanted, purpose);
        self.stop_on_error(differing)
    }

    fn try_begin_install(
        &mut self,
        certificate: &CheckpointCertificate,
        wanted: &[Digest],
        purpose: Purpose,
    ) -> Result<BTreeSet<u8>, ExecutionError> {
        match purpose {
            // C11: what is here now is right, though old. A transfer that is begun again keeps its
            // first mark.
            Purpose::CatchUp if self.installing.is_none() => {
                self.store.backend_mut().mark()?;
                self.is_marked = true;
                self.marked_at = None;
            }
            Purpose::CatchUp => {}
            Purpose::Repair => self.forget_mark()?,
        }
        let mark = (layout::INSTALLING.to_vec(), Some(encode(certificate).into()));
        self.store.backend_mut().commit(Writes::from([mark]))?;
        let is_counted = self.installing.replace(certificate.clone()).is_some() && self.is_counted;
        self.checkpoints.clear();
        self.untold.clear();
        self.store.drop_overlay();
        self.sessions.clear();
        if !is_counted {
            for (sum, bucket) in self.count()?.into_iter().zip(0..=u8::MAX) {
                self.store.set_sum(bucket, sum);
            }
            self.is_counted = true;
        }
        let ours = self.store.bucket_digests();
        Ok((0..=u8::MAX)
            .filter(|bucket| wanted.get(usize::from(*bucket)) != ours.get(usize::from(*bucket)))
            .collect())
    }

    /// Replaces one bucket by these pairs, which were checked against the certificate.
    pub(crate) fn install_bucket(
        &mut self,
        bucket: u8,
        pairs: Vec<(Vec<u8>, Value)>,
        sum: LtHash,
    ) -> Result<(), ExecutionError> {
        assert!(self.installing.is_some(), "a bucket is installed only under the mark of a transfer");
        self.refuse_if_stopped()?;
        let written = self.try_install_bucket(bucket, pairs);
        self.stop_on_error(written)?;
        self.store.set_sum(bucket, sum);
        Ok(())
    }

    fn try_install_bucket(&mut self, bucket: u8, pairs: Vec<(Vec<u8>, Value)>) -> Result<(), BackendError> {
        let mut rows = Vec::new();
        self.clear_bucket(bucket, &mut rows)?;
        // What is put here counts, also where it was deleted before.
        rows.extend(rows_of(bucket, pairs));
        self.store.backend_mut().commit(Writes::of(rows))
    }

    /// Adds these pairs to a bucket that has nothing in their place: it was emptied, and comes in
    /// parts.
    pub(crate) fn install_part(
        &mut self,
        bucket: u8,
        pairs: Vec<(Vec<u8>, Value)>,
        sum: &LtHash,
    ) -> Result<(), ExecutionError> {
        self.refuse_if_stopped()?;
        let rows = rows_of(bucket, pairs).collect();
        let written = self.store.backend_mut().commit(Writes::of(rows));
        self.stop_on_error(written)?;
        let mut whole = self.store.sum(bucket).clone();
        whole.add_element(sum.bytes());
        self.store.set_sum(bucket, whole);
        Ok(())
    }

    /// All buckets are in place: moves "executed up to" and takes the mark away, in one commit.
    pub(crate) fn finish_install(
        &mut self,
        certificate: &CheckpointCertificate,
        header: &SignedHeader,
    ) -> Result<(), ExecutionError> {
        self.refuse_if_stopped()?;
        let finished = self.try_finish_install(certificate, header);
        self.stop_on_error(finished)
    }

    fn try_finish_install(
        &mut self,
        certificate: &CheckpointCertificate,
        header: &SignedHeader,
    ) -> Result<(), ExecutionError> {
        // E11: state and "executed up to" are one step; until here a restart begins the transfer
        // anew.
        if self.store.root() != certificate.state_root {
            return Err(ExecutionError::Damaged { what: "the state after a transfer" });
        }
        let outvoted = self.outvoted();
        let executed = Executed::at_checkpoint(header.clone());
        self.store.flush(vec![
            (Key::of(&[layout::EXECUTED]), Some(encode(&executed).into())),
            (Key::of(&[layout::INSTALLING]), None),
            (Key::of(&[layout::INSTALLED]), Some(encode(&outvoted).into())),
        ])?;
        self.set_executed(executed);
        self.installing = None;
        (self.is_installed, self.outvoted) = (true, outvoted);
        self.forget_mark()?;
        self.take_snapshot()?;
        self.on_stable(certificate);
        Ok(())
    }

    pub(crate) fn forget_mark(&mut self) -> Result<(), BackendError> {
        self.marked_at = None;
        if std::mem::take(&mut self.is_marked) {
            self.store.backend_mut().unmark()?;
        }
        Ok(())
    }

    /// C11: puts back what was here before the transfer under way, in one commit; blocks above it
    /// may be executed again. Says whether there was anything to put back: not if the state was
    /// being replaced because it was wrong.
    ///
    /// # Errors
    /// When the database fails; the node must then stop.
    pub fn give_up_transfer(&mut self) -> Result<bool, ExecutionError> {
        self.refuse_if_stopped()?;
        if self.installing.is_none() || !self.is_marked {
            return Ok(false);
        }
        let restored = self.try_give_up();
        self.stop_on_error(restored)?;
        Ok(true)
    }

    fn try_give_up(&mut self) -> Result<(), ExecutionError> {
        self.is_marked = false;
        if !self.store.go_back()? {
            return Err(ExecutionError::Damaged { what: "the state before a transfer" });
        }
        self.sessions.clear();
        self.checkpoints.clear();
        self.installing = None;
        self.reread_executed()?;
        if self.executed.is_checkpoint() {
            self.take_snapshot()?;
        }
        Ok(())
    }

    /// The sums of all buckets, by reading the whole agreed state.
    fn count(&self) -> Result<Vec<LtHash>, BackendError> {
        let mut sums = vec![LtHash::default(); STATE_BUCKETS];
        let mut pages = Pages::of_state();
        loop {
            let page = pages.read(self.store.backend())?;
            if page.is_empty() {
                return Ok(sums);
            }
            page.iter().for_each(|(key, value)| sums[usize::from(bucket_of(key))].add(key, value));
        }
    }

    /// Deletes what a bucket has, by its index; by reading everything if the index does not account
    /// for what is there. The last deletions are left in `rows`.
    fn clear_bucket(&mut self, bucket: u8, rows: &mut Vec<Row>) -> Result<(), BackendError> {
        let mut sum = LtHash::default();
        let mut pages = Pages::new(layout::index(bucket, &[]), layout::index_end(bucket));
        loop {
            let page = pages.read(self.store.backend())?;
            if page.is_empty() {
                break;
            }
            for (index, _) in page {
                let key = layout::indexed(&index);
                if let Some(value) = self.store.backend().get(key)? {
                    sum.add(key, &value);
                }
                rows.extend([(Key::of(&[key]), None), (Key::of(&[&index]), None)]);
            }
            self.delete_if_many(rows)?;
        }
        if sum == *self.store.sum(bucket) { Ok(()) } else { self.clear_without_index(bucket, rows) }
    }

    fn clear_without_index(&mut self, bucket: u8, rows: &mut Vec<Row>) -> Result<(), BackendError> {
        let mut pages = Pages::of_state();
        loop {
            let page = pages.read(self.store.backend())?;
            if page.is_empty() {
                return Ok(());
            }
            for (key, _) in page.into_iter().filter(|(key, _)| bucket_of(key) == bucket) {
                rows.extend([(layout::index_key(bucket, &key), None), (Key::of(&[&key]), None)]);
            }
            self.delete_if_many(rows)?;
        }
    }

    /// Under the mark of a transfer a bucket may be half there.
    fn delete_if_many(&mut self, rows: &mut Vec<Row>) -> Result<(), BackendError> {
        // Each pair has a place in the index.
        if rows.len() < 2 * DELETED_PER_COMMIT {
            return Ok(());
        }
        self.store.backend_mut().commit(Writes::of(std::mem::take(rows)))
    }
}

/// Pairs of a bucket, with its index.
pub(crate) fn rows_of(bucket: u8, pairs: Vec<(Vec<u8>, Value)>) -> impl Iterator<Item = Row> {
    pairs.into_iter().flat_map(move |(key, value)| {
        [(layout::index_key(bucket, &key), Some(Value::from(&[][..]))), (Key::of(&[&key]), Some(value))]
    })
}
