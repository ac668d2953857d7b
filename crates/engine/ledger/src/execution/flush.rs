//! Flushing the state to disk in the background, and maintaining the savepoint to which a restart
//! rolls back (C15).
//!
//! A database can set a savepoint only at its current contents, before it is known whether that
//! checkpoint will become stable. A second savepoint therefore holds the newer checkpoint until
//! then. Pausing execution instead would let one slow replica delay all clients. An older program
//! restores the later savepoint and deletes both.

use crate::error::ExecutionError;
use crate::execution::executor::Executor;
use crate::state::{BackendError, Key, Row, Writes, layout};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Sequence, encode};

impl Executor {
    /// Writes the state and the execution progress in one atomic commit, and waits until it is
    /// durable.
    ///
    /// Use [`save`](Self::save) when idle and before a clean shutdown. Checkpoints flush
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

    /// E18: like [`begin_flush`](Self::begin_flush), but a savepoint keeps the previous durable
    /// state. That is usually a checkpoint, which a restart can then still vote for and serve. A
    /// program that would replay the later blocks differently deletes the savepoint instead.
    ///
    /// # Errors
    /// Fails in the same cases as [`flush`](Self::flush).
    pub fn save(&mut self) -> Result<(), ExecutionError> {
        self.save_state(false)
    }

    /// `is_exact` means that the caller needs the state after the last block in the database.
    pub(crate) fn save_state(&mut self, is_exact: bool) -> Result<(), ExecutionError> {
        self.refuse_if_stopped()?;
        self.wait_for_flush()?;
        // E23: any program can execute declarations again. Saving them would only cost the next
        // program the checkpoint, which it could otherwise still vote for and serve.
        let is_needless = self.logic.record.is_some() && self.logic.needed_at <= self.flushed;
        if self.installing.is_some() || self.flushed == self.executed.sequence || (is_needless && !is_exact) {
            return Ok(());
        }
        let mut is_temporary = std::mem::take(&mut self.is_savepoint_temporary);
        if !self.has_savepoint && !self.needs_savepoint() && !injected_bugs::is_on(Bug::SavedWithoutSavepoint)
        {
            let marked = self.set_savepoint();
            self.stop_on_error(marked)?;
            is_temporary = true;
        }
        self.begin_flush()?;
        self.is_savepoint_temporary = is_temporary;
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
    }

    /// Prepares a flush and returns the metadata rows to write with the state, or `None` if there
    /// is nothing to flush.
    fn prepare_flush(&mut self) -> Result<Option<Vec<Row>>, ExecutionError> {
        self.refuse_if_stopped()?;
        self.wait_for_flush()?;
        // H3: a restart must not undo a flush, even if `save` has left it nothing to write.
        if self.is_savepoint_temporary {
            let dropped = self.drop_savepoint();
            self.stop_on_error(dropped)?;
        }
        if self.installing.is_some() || self.flushed == self.executed.sequence {
            return Ok(None);
        }
        // H13: a restart must not roll back past the end of an epoch, because the next epoch's log
        // does not contain the earlier blocks. E23: nor past a switch of the logic.
        let is_barrier = self.is_at_epoch_end() || self.logic.switched_at == Some(self.executed.sequence);
        let marked = if is_barrier { self.drop_savepoint() } else { self.move_savepoint() };
        self.stop_on_error(marked)?;
        self.sessions.write_back(&mut self.store);
        let mut facts = vec![(Key::of(&[layout::EXECUTED]), Some(encode(&self.executed).into()))];
        if injected_bugs::is_on(Bug::ExecutedMarkForgotten) && !self.executed.is_checkpoint() {
            facts.clear();
        }
        facts.extend(self.executed.recent_checkpoint_row());
        facts.extend(self.successes.take_rows());
        facts.extend(self.charges.take_row());
        if std::mem::take(&mut self.is_installed) {
            facts.push((Key::of(&[layout::INSTALLED]), None));
            self.outvoted = None;
        }
        Ok(Some(facts))
    }

    /// Returns true if the durable state is a checkpoint that a restart may need and that has no
    /// savepoint yet. The next flush would overwrite it.
    fn needs_savepoint(&self) -> bool {
        let is_wanted =
            self.config.restarts_at_checkpoint && !injected_bugs::is_on(Bug::SnapshotDiesWithProcess);
        is_wanted
            && self.is_flushed_checkpoint
            && self.installing.is_none()
            && self.savepoint_at != Some(self.flushed)
    }

    /// Records that the log has a durable certificate for the stable checkpoint `sequence`.
    pub(crate) fn on_stable_logged(&mut self, sequence: Sequence) {
        self.logged_stable = self.logged_stable.max(sequence);
    }

    /// C15: returns true if no peer can depend on this replica for a state before `checkpoint`.
    /// Consensus reports no stable checkpoints to a node that is copying blocks (H18). Such a node
    /// votes for none either, and should not have to copy everything again after a restart.
    fn may_restart_at(&self, checkpoint: Sequence) -> bool {
        checkpoint <= self.logged_stable || !self.is_member || self.is_in_past_epoch(checkpoint)
    }

    /// Returns true if a flush should be delayed, because it would overwrite a checkpoint that may
    /// soon become stable and then get the savepoint.
    #[must_use]
    pub fn awaits_stability(&self) -> bool {
        self.needs_savepoint() && !self.may_restart_at(self.flushed)
    }

    /// C15: advances the savepoint as far as the stable checkpoint allows. This runs just before a
    /// flush overwrites the durable state.
    fn move_savepoint(&mut self) -> Result<(), BackendError> {
        // C4: never restart at a state that a quorum has contradicted.
        let is_wanted = self.needs_savepoint() && !self.checkpoints.is_contradicted(self.flushed);
        // Without a savepoint, this is the earliest checkpoint that a restart can still reach.
        if is_wanted && (self.savepoint_at.is_none() || self.may_restart_at(self.flushed)) {
            return self.set_savepoint();
        }
        if let Some(next) = self.next_savepoint_at
            && (self.may_restart_at(next) || injected_bugs::is_on(Bug::SavepointPassesStable))
            && !self.checkpoints.is_contradicted(next)
        {
            self.store.backend_mut().keep_latest_savepoint()?;
            self.savepoint_at = self.next_savepoint_at.take();
        }
        // A second savepoint keeps this checkpoint until it is stable. If votes always arrived
        // after the next flush, the savepoint could otherwise never move.
        if is_wanted && self.next_savepoint_at.is_none() {
            self.store.backend_mut().add_savepoint()?;
            self.next_savepoint_at = Some(self.flushed);
        }
        Ok(())
    }

    /// Makes the durable state the one at which a restart begins.
    fn set_savepoint(&mut self) -> Result<(), BackendError> {
        if std::mem::take(&mut self.is_installed) {
            // A restart ignores the savepoint while a state transfer is marked as just finished.
            // This commit also writes the archive's new floor, which a rollback must not undo.
            self.store.backend_mut().commit(Writes::from([(layout::INSTALLED.to_vec(), None)]))?;
            self.outvoted = None;
        }
        self.store.backend_mut().set_savepoint()?;
        self.has_savepoint = true;
        self.savepoint_at = Some(self.flushed);
        self.next_savepoint_at = None;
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
