//! Replaces this replica's state with a checkpoint's state, bucket by bucket.
//!
//! A durable "installing" flag is set in the database from the first change to the last. A crash in
//! between leaves a mixture of two states with the flag set, and the executor then refuses to run
//! until a transfer finishes. Buckets that are already installed are recognised by their digests,
//! so nothing is fetched twice. The execution progress only advances with the final commit.
//!
//! Unless the old state is known to be wrong, the database keeps a savepoint of it, which
//! [`Executor::abort_transfer`] restores.

use crate::error::ExecutionError;
use crate::execution::{Executed, Executor};
use crate::state::{Backend, BackendError, Key, LtHash, Row, Value, Writes, bucket_of, layout};
use crate::transfer::Purpose;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{CheckpointCertificate, Digest, SignedHeader, encode};
use std::collections::BTreeSet;

/// The number of pairs read at a time.
const PAIRS_PER_READ: usize = 64;
/// The approximate maximum number of pairs deleted per commit. It is needed because a client can
/// put any number of pairs in one bucket.
const DELETED_PER_COMMIT: usize = 16_384;

/// A cursor for reading a key range page by page.
struct Pages {
    next: Option<Vec<u8>>,
    end: Vec<u8>,
}

impl Pages {
    const fn new(from: Vec<u8>, end: Vec<u8>) -> Self {
        Self { next: Some(from), end }
    }

    /// Returns a cursor over the whole replicated state.
    fn of_state() -> Self {
        Self::new(layout::DIGESTED.0.to_vec(), layout::DIGESTED.1.to_vec())
    }

    /// Returns the next page of pairs, which is empty at the end of the range.
    fn read(&mut self, backend: &dyn Backend) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        let Some(next) = self.next.take() else { return Ok(Vec::new()) };
        let page = backend.range(&next, Some(&self.end), PAIRS_PER_READ)?;
        let last = page.last().filter(|_| page.len() == PAIRS_PER_READ);
        self.next = last.map(|(last, _)| layout::just_above(last));
        Ok(page)
    }
}

impl Executor {
    /// Sets the "installing" flag, rehashes the database's actual contents, and returns the buckets
    /// whose digests differ from `wanted`.
    ///
    /// The incrementally maintained hashes are not trusted, because disk corruption may be the
    /// reason for the transfer. Rehashing reads the whole state, so it is done only once. Anything
    /// that this process installs afterwards is hashed as it arrives.
    pub(crate) fn begin_install(
        &mut self,
        certificate: &CheckpointCertificate,
        wanted: &[Digest],
        purpose: Purpose,
    ) -> Result<BTreeSet<u8>, ExecutionError> {
        self.refuse_if_stopped()?;
        // This flush does nothing if a transfer is already in progress.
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
            // C11: the current state is outdated but correct, so set a savepoint. A restarted
            // transfer keeps its original savepoint.
            Purpose::CatchUp if self.installing.is_none() => {
                self.store.backend_mut().set_savepoint()?;
                self.has_savepoint = true;
                self.is_savepoint_temporary = false;
                self.savepoint_at = None;
                self.next_savepoint_at = None;
            }
            Purpose::CatchUp => {}
            Purpose::Repair => self.drop_savepoint()?,
        }
        let mark = (layout::INSTALLING.to_vec(), Some(encode(certificate).into()));
        self.store.backend_mut().commit(Writes::from([mark]))?;
        let is_counted = self.installing.replace(certificate.clone()).is_some() && self.is_counted;
        self.checkpoints.clear();
        self.unreported_checkpoints.clear();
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

    /// Replaces the contents of `bucket` with `pairs`, which must have been verified against the
    /// certificate.
    pub(crate) fn install_bucket(
        &mut self,
        bucket: u8,
        pairs: Vec<(Vec<u8>, Value)>,
        sum: LtHash,
    ) -> Result<(), ExecutionError> {
        assert!(self.installing.is_some(), "a bucket can be installed only during a state transfer");
        self.refuse_if_stopped()?;
        let written = self.try_install_bucket(bucket, pairs);
        self.stop_on_error(written)?;
        self.store.set_sum(bucket, sum);
        Ok(())
    }

    fn try_install_bucket(&mut self, bucket: u8, pairs: Vec<(Vec<u8>, Value)>) -> Result<(), BackendError> {
        let mut rows = Vec::new();
        self.clear_bucket(bucket, &mut rows)?;
        // These insertions come after the deletions, so they win for keys that occur in both.
        rows.extend(rows_of(bucket, pairs));
        self.store.backend_mut().commit(Writes::of(rows))
    }

    /// Adds one part of an oversized bucket. The bucket must have been emptied before its first
    /// part.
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

    /// Finishes the transfer once all buckets are installed. One commit advances the execution
    /// progress and clears the "installing" flag.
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
        // E11: the state and the execution progress change atomically. A restart before this commit
        // resumes the transfer.
        if self.store.root() != certificate.state_root {
            return Err(ExecutionError::Damaged { what: "the state after a transfer" });
        }
        let outvoted = self.outvoted();
        if let Some(monitor) = self.monitor.as_ref().filter(|_| outvoted.is_some()) {
            monitor.forget_outcomes();
        }
        let executed = Executed::at_checkpoint(header.clone());
        self.store.flush(vec![
            (Key::of(&[layout::EXECUTED]), Some(encode(&executed).into())),
            (Key::of(&[layout::INSTALLING]), None),
            (Key::of(&[layout::INSTALLED]), Some(encode(&outvoted).into())),
        ])?;
        self.set_executed(executed);
        self.reread_logic()?;
        self.installing = None;
        self.is_installed = true;
        self.outvoted = outvoted;
        if self.has_savepoint {
            // Each bucket rewrote pages all over the key space, and the savepoint kept every
            // version of them. Only now is there neither a savepoint nor a snapshot.
            self.drop_savepoint()?;
            self.store.backend_mut().reclaim_space()?;
        }
        self.take_snapshot()?;
        // C18: a state that members have only vouched for has no votes, and is not stable.
        if !certificate.votes.is_empty() {
            self.on_stable(certificate);
        }
        Ok(())
    }

    pub(crate) fn drop_savepoint(&mut self) -> Result<(), BackendError> {
        self.savepoint_at = None;
        self.next_savepoint_at = None;
        self.is_savepoint_temporary = false;
        if std::mem::take(&mut self.has_savepoint) {
            self.store.backend_mut().delete_savepoint()?;
        }
        Ok(())
    }

    /// C11: abandons the state transfer and atomically restores the previous state, so that
    /// execution can continue from there. Returns false if there is nothing to restore, for example
    /// because the previous state was wrong.
    ///
    /// # Errors
    /// Fails if the database fails. The node must then stop.
    pub fn abort_transfer(&mut self) -> Result<bool, ExecutionError> {
        self.refuse_if_stopped()?;
        if self.installing.is_none() || !self.has_savepoint {
            return Ok(false);
        }
        let restored = self.try_abort();
        self.stop_on_error(restored)?;
        Ok(true)
    }

    fn try_abort(&mut self) -> Result<(), ExecutionError> {
        self.has_savepoint = false;
        if !self.store.restore_savepoint()? {
            return Err(ExecutionError::Damaged { what: "the state before a transfer" });
        }
        self.sessions.clear();
        self.checkpoints.clear();
        self.store.backend_mut().reclaim_space()?;
        self.installing = None;
        self.reread_executed()?;
        if self.executed.is_checkpoint() {
            self.take_snapshot()?;
        }
        Ok(())
    }

    /// Computes the hashes of all buckets by reading the whole replicated state.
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

    /// Deletes a bucket's contents using the bucket index, and falls back to a full scan if the
    /// index does not account for the bucket's hash. The last deletions are left in `rows` for the
    /// caller to commit.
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

    /// Commits the deletions in `rows` if there are many. A partly deleted bucket is safe while the
    /// "installing" flag is set.
    fn delete_if_many(&mut self, rows: &mut Vec<Row>) -> Result<(), BackendError> {
        // Each pair accounts for two rows: the pair itself and its index entry.
        if rows.len() < 2 * DELETED_PER_COMMIT {
            return Ok(());
        }
        self.store.backend_mut().commit(Writes::of(std::mem::take(rows)))
    }
}

/// Returns the rows that store `pairs` and their bucket index entries.
pub(crate) fn rows_of(bucket: u8, pairs: Vec<(Vec<u8>, Value)>) -> impl Iterator<Item = Row> {
    pairs.into_iter().flat_map(move |(key, value)| {
        [(layout::index_key(bucket, &key), Some(Value::from(&[][..]))), (Key::of(&[&key]), Some(value))]
    })
}
