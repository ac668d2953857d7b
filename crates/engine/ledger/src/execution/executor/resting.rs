//! The state *rests* at a checkpoint while the database holds exactly the latest stable one.
//! Neither a restart nor a peer then needs any earlier version of the database (C22).

use super::Executor;
use crate::error::ExecutionError;
use outvote_types::{Sequence, WallTime};

impl Executor {
    /// Returns the latest checkpoint that this replica has made or knows to be stable.
    pub(crate) fn latest_checkpoint(&self) -> Sequence {
        let own = self.checkpoints.all().last().map(|state| state.sequence());
        own.unwrap_or_default().max(self.logged_stable)
    }

    /// Returns true if the state cannot rest before the next checkpoint.
    pub(crate) fn has_left_checkpoint(&self) -> bool {
        !self.flushing.map_or(self.is_flushed_checkpoint, |(_, is_checkpoint)| is_checkpoint)
    }

    pub(crate) fn rests_at_checkpoint(&mut self) -> Result<bool, ExecutionError> {
        Ok(self.is_flush_done()?
            && self.installing.is_none()
            // C15: a restart must know the certificate, or it could not serve the state.
            && self.flushed <= self.logged_stable
            // C16, C18: a lagging peer may refuse the checkpoints of an earlier committee.
            && !self.is_in_past_epoch(self.flushed)
            && self.checkpoints.is_newest_served(self.flushed))
    }

    /// If the state rests at a checkpoint, makes restarts begin there, and returns its block and
    /// time.
    pub(crate) fn settle_at_checkpoint(&mut self) -> Result<Option<(Sequence, WallTime)>, ExecutionError> {
        if !self.rests_at_checkpoint()? {
            return Ok(None);
        }
        // The next flush sets a savepoint at this checkpoint.
        let dropped = self.drop_savepoint();
        self.stop_on_error(dropped)?;
        let header = self.checkpoints.all().last().map(|state| &state.header().body);
        Ok(header.map(|header| (header.sequence, header.time)))
    }

    /// Switches to the rewritten file, and takes the checkpoint's snapshot again. Returns false if
    /// the old file stays.
    pub(crate) fn finish_rewrite(&mut self) -> Result<bool, ExecutionError> {
        let Some(newest) = self.settle_at_checkpoint()?.and_then(|_| self.checkpoints.close_all()) else {
            return Ok(false);
        };
        let backend = self.store.backend_mut();
        let switched = backend.finish_rewrite().and_then(|is_done| Ok((is_done, backend.snapshot()?)));
        let (is_done, snapshot) = self.stop_on_error(switched)?;
        self.checkpoints.add(newest.with(snapshot));
        Ok(is_done)
    }
}
