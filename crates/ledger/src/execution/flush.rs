//! Flushing the state to disk in the background, and maintaining the savepoint (the "mark") to
//! which a restart rolls back.

use crate::error::ExecutionError;
use crate::execution::executor::Executor;
use crate::state::{BackendError, Key, Row, layout};
use outvote_types::planted::{self, Bug};
use outvote_types::{Sequence, encode};

/// The number of checkpoints after which the savepoint moves to a checkpoint that is not stable, if
/// the savepoint's own checkpoint is not stable either.
const SAVEPOINT_AGE_MAX: u32 = 2;
/// The same limit if the savepoint is at or below the stable checkpoint. It is higher because only
/// such a savepoint can recreate the stable checkpoint's snapshot for lagging peers, and without
/// those peers no later checkpoint may become stable.
const SAVEPOINT_AGE_MAX_BELOW_STABLE: u32 = 8;

impl Executor {
    /// Writes the state and the execution progress in one atomic commit, and waits until it is
    /// durable.
    ///
    /// There is no need to flush periodically or before a clean shutdown. Checkpoints flush
    /// automatically, and a replica that restarts exactly at a checkpoint can serve that checkpoint
    /// to peers. Just call [`begin_flush`](Self::begin_flush) when a lot of data is unflushed.
    ///
    /// # Errors
    /// Fails if the database fails, either now or in an earlier background flush. The node must
    /// then stop.
    pub fn flush(&mut self) -> Result<(), ExecutionError> {
        let Some(facts) = self.prepare_flush()? else { return Ok(()) };
        let flushed = self.store.flush(facts);
        self.stop_on_error(flushed)?;
        self.sessions.on_flush();
        self.on_flushed(self.executed.sequence, self.executed.is_checkpoint());
        Ok(())
    }

    /// Like [`flush`](Self::flush), but returns while the database is still writing.
    /// [`flushed`](Self::flushed) advances once [`is_flush_done`](Self::is_flush_done) or the next
    /// block detects that the write is complete. This first waits for any earlier flush, so at most
    /// one is in progress.
    ///
    /// # Errors
    /// Fails in the same cases as [`flush`](Self::flush).
    pub fn begin_flush(&mut self) -> Result<(), ExecutionError> {
        let Some(facts) = self.prepare_flush()? else { return Ok(()) };
        let is_checkpoint = self.executed.is_checkpoint();
        let begun = self.store.begin_flush(facts, is_checkpoint);
        self.stop_on_error(begun)?;
        self.sessions.on_flush();
        self.flushing = Some((self.executed.sequence, is_checkpoint));
        Ok(())
    }

    /// Does part of the hashing for the next flush in advance, so that the flush pauses execution
    /// for less time. Returns true if little hashing remains.
    pub fn hash_ahead(&mut self) -> bool {
        self.store.fold_some()
    }

    /// Starts a background commit without state changes, in order to store the data that
    /// accompanies commits, such as archived blocks. It does not advance `flushed`.
    ///
    /// # Errors
    /// Fails in the same cases as [`flush`](Self::flush).
    pub fn begin_side_commit(&mut self) -> Result<(), ExecutionError> {
        self.refuse_if_stopped()?;
        self.wait_for_flush()?;
        if self.installing.is_none() {
            let begun = self.store.begin_side_commit();
            self.stop_on_error(begun)?;
        }
        Ok(())
    }

    /// Returns true if every flush that has been started is durable.
    ///
    /// # Errors
    /// Fails if a flush has failed. The node must then stop.
    pub fn is_flush_done(&mut self) -> Result<bool, ExecutionError> {
        self.refuse_if_stopped()?;
        let settled = self.store.is_flush_done();
        if !self.stop_on_error(settled)? {
            return Ok(false);
        }
        self.on_flush_done()?;
        Ok(true)
    }

    /// Waits until every flush that has been started is durable.
    ///
    /// # Errors
    /// Fails if a flush has failed. The node must then stop.
    pub fn wait_for_flush(&mut self) -> Result<(), ExecutionError> {
        let settled = self.store.wait_for_flush();
        self.stop_on_error(settled)?;
        self.on_flush_done()
    }

    /// D5, C3: records a completed flush. Only now may the log be truncated or the checkpoint be
    /// voted for.
    fn on_flush_done(&mut self) -> Result<(), ExecutionError> {
        let Some((sequence, is_checkpoint)) = self.flushing.take() else { return Ok(()) };
        self.on_flushed(sequence, is_checkpoint);
        self.take_due_snapshot()
    }

    fn on_flushed(&mut self, sequence: Sequence, is_checkpoint: bool) {
        self.flushed = sequence;
        self.is_flushed_checkpoint = is_checkpoint;
        self.savepoint_age = self.savepoint_age.saturating_add(u32::from(is_checkpoint));
    }

    /// Prepares a flush and returns the metadata rows to write with the state, or `None` if there
    /// is nothing to flush.
    fn prepare_flush(&mut self) -> Result<Option<Vec<Row>>, ExecutionError> {
        self.refuse_if_stopped()?;
        self.wait_for_flush()?;
        if self.installing.is_some() || self.flushed == self.executed.sequence {
            return Ok(None);
        }
        // H13: a restart must not roll back past the end of an epoch, because the next epoch's log
        // does not contain the earlier blocks.
        let marked = if self.is_at_epoch_end() { self.drop_savepoint() } else { self.move_savepoint() };
        self.stop_on_error(marked)?;
        self.sessions.write_back(&mut self.store);
        let mut facts = vec![(Key::of(&[layout::EXECUTED]), Some(encode(&self.executed).into()))];
        if planted::is_on(Bug::ExecutedMarkForgotten) && !self.executed.is_checkpoint() {
            facts.clear();
        }
        if std::mem::take(&mut self.is_installed) {
            facts.push((Key::of(&[layout::INSTALLED]), None));
            self.outvoted = None;
        }
        Ok(Some(facts))
    }

    /// Returns true if the durable state is a checkpoint that a restart may need and that has no
    /// savepoint yet. The next flush would overwrite it.
    fn needs_savepoint(&self) -> bool {
        let is_wanted = self.config.restarts_at_checkpoint && !planted::is_on(Bug::SnapshotDiesWithProcess);
        // After a state transfer, wait for the next checkpoint before setting a savepoint, because
        // the archive's floor is only written with the next commit.
        is_wanted
            && self.is_flushed_checkpoint
            && !self.is_installed
            && self.installing.is_none()
            && self.savepoint_at != Some(self.flushed)
    }

    /// Returns true if a flush should be delayed, because it would overwrite a checkpoint that may
    /// soon become stable and then get the savepoint.
    #[must_use]
    pub fn awaits_stability(&self) -> bool {
        self.needs_savepoint() && !self.checkpoints.is_stable(self.flushed)
    }

    /// Moves the savepoint to the durable state if that is a checkpoint and is about to be
    /// overwritten. A checkpoint that is not yet stable only replaces a savepoint that has reached
    /// its maximum age. That limit keeps the log and the database from growing while no checkpoint
    /// becomes stable.
    fn move_savepoint(&mut self) -> Result<(), BackendError> {
        if !self.needs_savepoint() {
            return Ok(());
        }
        let is_below_stable = self.savepoint_at.is_some_and(|marked| self.checkpoints.is_stable(marked));
        let age_max = if is_below_stable { SAVEPOINT_AGE_MAX_BELOW_STABLE } else { SAVEPOINT_AGE_MAX };
        let is_due = self.savepoint_at.is_none()
            || self.savepoint_age >= age_max
            || self.checkpoints.is_stable(self.flushed);
        // C4: never set a savepoint at a state that a quorum has contradicted.
        if is_due && !self.checkpoints.is_contradicted(self.flushed) {
            self.store.backend_mut().set_savepoint()?;
            self.has_savepoint = true;
            self.savepoint_at = Some(self.flushed);
            self.savepoint_age = 0;
        }
        Ok(())
    }

    /// Returns the last block whose effects are durable.
    #[must_use]
    pub fn flushed(&self) -> Sequence {
        self.flushed
    }

    /// Returns the block from which a restart would resume. The log must keep all later blocks.
    #[must_use]
    pub fn restarts_at(&self) -> Sequence {
        self.savepoint_at.unwrap_or(self.flushed)
    }

    /// Returns the approximate number of bytes waiting to be flushed.
    #[must_use]
    pub fn unflushed_bytes(&self) -> usize {
        self.store.overlay_bytes() + self.sessions.bytes()
    }
}
