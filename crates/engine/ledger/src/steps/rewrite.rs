//! C24: copies the database's live rows to a new file in steps, while blocks are executed. That
//! erases deleted data, and returns its space.

use super::Ledger;
use crate::error::ExecutionError;
use crate::state::RewriteProgress;
use outvote_types::{Instant, Sequence};

/// While blocks are being executed, each step is followed by a pause of this multiple of its
/// duration, up to `PAUSE_MAX_US`.
const PAUSE_FACTOR: u64 = 9;
const PAUSE_MAX_US: u64 = 1_000_000;
/// How often to check whether a step has ended.
const POLL_US: u64 = 5_000;
/// How often to wait for the readers of the old file before the rewrite fails.
const SWITCHES_MAX: u8 = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RewriteEnd {
    Done,
    Failed,
    Cancelled,
}

/// A rewrite in progress.
pub(super) struct Rewrite {
    /// The blocks below this one must be deleted before the copying starts. `None` if the rewrite
    /// only saves space, and so is worth neither a checkpoint request nor a peer's state transfer.
    erases_below: Option<Sequence>,
    pub(super) wake_at: Instant,
    step_since: Option<Instant>,
    is_copied: bool,
    failed_switches: u8,
}

impl Rewrite {
    const fn optional(now: Instant) -> Self {
        Self { erases_below: None, wake_at: now, step_since: None, is_copied: false, failed_switches: 0 }
    }

    pub(super) const fn required(now: Instant, below: Sequence) -> Self {
        Self { erases_below: Some(below), ..Self::optional(now) }
    }

    pub(super) const fn is_copied(&self) -> bool {
        self.is_copied
    }
}

impl<T> Ledger<T> {
    /// Returns true if the database's file cannot be replaced until all read views are closed.
    #[must_use]
    pub fn needs_views_closed(&self) -> bool {
        self.executor.interrupted_transfer().is_some()
            || self.rewrite.as_ref().is_some_and(|rewrite| rewrite.failed_switches > 0)
    }

    /// Starts a rewrite if much of the file is unused. Call this when the replica falls idle.
    pub(super) fn try_reclaim_space(&mut self) -> Result<(), ExecutionError> {
        if self.rewrite.is_none()
            && self.executor.rests_at_checkpoint()?
            && !self.executor.checkpoints.is_older_one_read()
            && self.executor.store.backend().is_wasteful()
        {
            self.rewrite = Some(Rewrite::optional(self.now));
        }
        Ok(())
    }

    pub(super) fn continue_rewrite(&mut self) -> Result<(), ExecutionError> {
        let Some(mut rewrite) = self.rewrite.take() else { return Ok(()) };
        match self.advance(&mut rewrite)? {
            Some(end) => self.end_rewrite(end),
            None => {
                self.rewrite = Some(rewrite);
                Ok(())
            }
        }
    }

    pub(super) fn cancel_rewrite(&mut self) -> Result<(), ExecutionError> {
        self.rewrite.take().map_or(Ok(()), |_| self.end_rewrite(RewriteEnd::Cancelled))
    }

    fn end_rewrite(&mut self, end: RewriteEnd) -> Result<(), ExecutionError> {
        self.executor.wait_for_flush()?;
        self.executor.store.backend_mut().cancel_rewrite();
        self.end_round(end)
    }

    fn advance(&mut self, rewrite: &mut Rewrite) -> Result<Option<RewriteEnd>, ExecutionError> {
        let now = self.now;
        // A busy replica rests at a checkpoint only briefly, so a finished copy tries at every
        // step.
        if now < rewrite.wake_at && !rewrite.is_copied {
            return Ok(None);
        }
        rewrite.wake_at = now.plus(POLL_US);
        if !self.executor.is_flush_done()? {
            return Ok(None);
        }
        if rewrite.erases_below.is_none() && !self.executor.rests_at_checkpoint()? {
            return Ok(Some(RewriteEnd::Cancelled));
        }
        if let Some(since) = rewrite.step_since.take().filter(|_| self.is_at_work()) {
            rewrite.wake_at = now.plus(now.since(since).saturating_mul(PAUSE_FACTOR).min(PAUSE_MAX_US));
            return Ok(None);
        }
        let progress = match rewrite.erases_below {
            Some(below) if !self.archive.is_deleted_below(below) => RewriteProgress::Copying,
            _ => self.executor.store.backend_mut().rewrite(),
        };
        match progress {
            RewriteProgress::Failed => Ok(Some(RewriteEnd::Failed)),
            RewriteProgress::Copied => self.switch(rewrite),
            RewriteProgress::Copying => {
                rewrite.step_since = Some(now);
                self.executor.begin_side_commit().map(|()| None)
            }
        }
    }

    fn switch(&mut self, rewrite: &mut Rewrite) -> Result<Option<RewriteEnd>, ExecutionError> {
        rewrite.is_copied = true;
        // A backup may read a checkpoint's snapshot for hours.
        if self.executor.checkpoints.is_any_lent() || !self.executor.rests_at_checkpoint()? {
            rewrite.wake_at = self.now.plus(PAUSE_MAX_US);
            return Ok((rewrite.failed_switches > 0).then_some(RewriteEnd::Failed));
        }
        if self.executor.finish_rewrite()? {
            return Ok(Some(RewriteEnd::Done));
        }
        rewrite.failed_switches += 1;
        let gives_up = rewrite.erases_below.is_none() || rewrite.failed_switches == SWITCHES_MAX;
        Ok(gives_up.then_some(RewriteEnd::Failed))
    }
}
