//! Erases the history that is older than `forget_after` (C22 to C24).
//!
//! A *round* waits for a stable checkpoint that covers the old blocks, prunes them from the archive
//! and the log, and rewrites the database. All ages are measured in agreed time, so one wrong clock
//! erases nothing early.

use super::rewrite::{Rewrite, RewriteEnd};
use super::{Ledger, Output};
use crate::archive::{ArchivedBlock, Horizon};
use crate::error::ExecutionError;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Sequence, WallTime};
use std::time::Duration;

/// The schedule counts in thirtieths of `forget_after`, which are days if that is 30 days.
const PARTS: u64 = 30;
/// The age of the oldest history at which a round starts. The rest of the time is for finishing.
const DUE_PARTS: u64 = 27;
/// A round keeps the history up to this age. Rounds are therefore at least seven parts apart.
const KEPT_PARTS: u64 = 20;

enum Stage {
    /// No round starts before this time.
    Waiting(WallTime),
    /// A round needs a stable checkpoint after all content up to this time.
    Covering(WallTime),
    /// The history is pruned, but the database's file still has its bytes.
    Erasing { cutoff: WallTime, horizon: Horizon },
}

/// The schedule of the rounds, and the progress of the current one.
pub(super) struct Forgetting {
    part_us: u64,
    stage: Stage,
    /// `None` until the first block.
    horizon: Option<Horizon>,
    /// The time of the first block, from the latest checkpoint on, that has more than ticks. Ticks
    /// do not count, or the blocks that one round adds would make the next round add more.
    content_since: Option<WallTime>,
}

impl Forgetting {
    pub(super) fn on_executed(&mut self, block: &ArchivedBlock, fired_timer: bool, is_checkpoint: bool) {
        let earlier = self.content_since.filter(|_| !is_checkpoint);
        self.content_since =
            earlier.or_else(|| (fired_timer || has_content(block)).then(|| block.header().time));
    }

    pub(super) const fn on_state_installed(&mut self) {
        self.content_since = None;
    }

    pub(super) const fn has_only_ticks(&self) -> bool {
        self.content_since.is_none()
    }

    pub(super) const fn is_in_round(&self) -> bool {
        !matches!(self.stage, Stage::Waiting(_))
    }

    fn lacks_cover(&self) -> bool {
        matches!(self.stage, Stage::Covering(cutoff) if self.content_since.is_some_and(|since| since <= cutoff))
    }
}

fn has_content(block: &ArchivedBlock) -> bool {
    let requests = block.block().batches.iter().flat_map(|batch| batch.requests.iter());
    requests.flat_map(|request| request.body.operations.iter()).any(|operation| !operation.payload.is_empty())
        || block.results.iter().any(|result| result.is_final())
}

impl<T> Ledger<T> {
    /// Makes the ledger erase its history before that is `age` old. Call this before the first
    /// step.
    ///
    /// # Errors
    /// Fails if the database cannot be read or is corrupt.
    pub fn forget_after(&mut self, age: Duration) -> Result<(), ExecutionError> {
        let executed = self.executor.executed();
        let content_since = if self.executor.executed.is_checkpoint() {
            self.archive.block(executed)?.filter(|block| has_content(block)).map(|block| block.header().time)
        } else {
            // The blocks since the checkpoint are not executed again, so assume the worst.
            (executed > Sequence(0)).then_some(WallTime(0))
        };
        self.forgetting = Some(Forgetting {
            part_us: u64::try_from(age.as_micros()).unwrap_or(u64::MAX) / PARTS,
            stage: Stage::Waiting(WallTime(0)),
            horizon: self.archive.horizon()?,
            content_since,
        });
        Ok(())
    }

    /// Returns the time by which the oldest history must be gone, or `None` if there is no such
    /// history or no limit.
    #[must_use]
    pub fn forget_by(&self) -> Option<WallTime> {
        Some(self.oldest_history()?.plus(self.forgetting.as_ref()?.part_us * PARTS))
    }

    fn oldest_history(&self) -> Option<WallTime> {
        let Forgetting { horizon, content_since, .. } = self.forgetting.as_ref()?;
        let horizon = (*horizon)?;
        if horizon.sequence < self.executor.latest_checkpoint() {
            return Some(horizon.time);
        }
        content_since.map(|since| since.max(horizon.time))
    }

    /// Returns the agreed time at which the next round starts.
    pub(super) fn next_round_at(&self) -> Option<WallTime> {
        let Some(Forgetting { stage: Stage::Waiting(earliest), part_us, .. }) = self.forgetting else {
            return None;
        };
        let oldest = self.oldest_history().filter(|_| self.takes_part())?;
        Some(oldest.plus(part_us * DUE_PARTS).max(earliest))
    }

    /// C23: returns true if the current round cannot continue without a new checkpoint.
    pub(super) fn round_needs_checkpoint(&self) -> bool {
        let cannot_rest = self.executor.has_left_checkpoint() || self.is_checkpoint_unsettled();
        self.forgetting.as_ref().is_some_and(|forgetting| match forgetting.stage {
            Stage::Waiting(_) => false,
            _ if injected_bugs::is_on(Bug::IdleClusterNeverForgets) => false,
            Stage::Covering(_) => forgetting.lacks_cover() || cannot_rest,
            Stage::Erasing { .. } => self.rewrite.as_ref().is_some_and(Rewrite::is_copied) && cannot_rest,
        })
    }

    /// Starts or continues a round.
    pub(super) fn try_forget(&mut self) -> Result<(), ExecutionError> {
        let Some(now) = self.agreed_time().filter(|_| self.takes_part()) else { return Ok(()) };
        if let Some(forgetting) = self.forgetting.as_mut().filter(|forgetting| forgetting.horizon.is_none()) {
            // Block 1 may lie below a gap that a state transfer has left.
            let first = self.archive.block(Sequence(1))?.or(self.archive.block(self.archive.oldest())?);
            // The free pages of a database that has pruned blocks can be of any age.
            let has_pruned = self.config.retain_blocks > 0 && self.archive.oldest() > Sequence(1);
            let time = if has_pruned && self.executor.opened_at >= self.archive.oldest() {
                WallTime(0)
            } else {
                first.map_or(now, |first| first.header().time)
            };
            self.archive.set_horizon(*forgetting.horizon.insert(Horizon { sequence: Sequence(0), time }));
        }
        let is_due = self.next_round_at().is_some_and(|due| due <= now);
        let Some(forgetting) = &mut self.forgetting else { return Ok(()) };
        if is_due {
            forgetting.stage =
                Stage::Covering(WallTime(now.0.saturating_sub(forgetting.part_us * KEPT_PARTS)));
        }
        let Stage::Covering(cutoff) = forgetting.stage else { return Ok(()) };
        if injected_bugs::is_on(Bug::ForgetsWithoutCheckpoint) {
            self.archive.give_up(self.executor.executed());
        }
        // A rewrite that has already started may have copied the old blocks, so let it end first.
        if forgetting.lacks_cover() || self.rewrite.is_some() {
            return Ok(());
        }
        let Some((checkpoint, time)) = self.executor.settle_at_checkpoint()? else { return Ok(()) };
        let horizon = self.archive.first_after(cutoff, Horizon { sequence: checkpoint, time })?;
        forgetting.stage = Stage::Erasing { cutoff, horizon };
        self.archive.give_up(horizon.sequence);
        if !injected_bugs::is_on(Bug::ForgetsWithoutSavepoint) {
            self.require_savepoint_if_needed();
        }
        // C3: the checkpoint's own block stays, because it may be the locked one.
        self.out.push(Output::EraseLog { below: checkpoint });
        self.rewrite = Some(Rewrite::required(self.now, horizon.sequence));
        Ok(())
    }

    /// Gives up the round that has just asked for [`Output::EraseLog`], and repeats it later.
    pub fn abandon_round(&mut self) {
        let now = self.agreed_time().unwrap_or_default();
        self.rewrite = None;
        if let Some(forgetting) = &mut self.forgetting {
            forgetting.stage = Stage::Waiting(now.plus(forgetting.part_us));
        }
    }

    /// Ends the round whose rewrite has ended.
    pub(super) fn end_round(&mut self, end: RewriteEnd) -> Result<(), ExecutionError> {
        let now = self.agreed_time().unwrap_or_default();
        let Some(forgetting) = &mut self.forgetting else { return Ok(()) };
        let Stage::Erasing { cutoff, horizon } = forgetting.stage else { return Ok(()) };
        let pause_us = if end == RewriteEnd::Failed { forgetting.part_us } else { 0 };
        forgetting.stage = Stage::Waiting(now.plus(pause_us));
        if end == RewriteEnd::Done {
            // C24: only now does the horizon move, so a restart repeats an unfinished round.
            self.archive.set_horizon(*forgetting.horizon.insert(horizon));
            self.executor.begin_side_commit()?;
            self.out.push(Output::Forgotten { below: horizon.sequence, cutoff });
        }
        Ok(())
    }

    fn agreed_time(&self) -> Option<WallTime> {
        self.executor.executed_header().map(|header| header.body.time)
    }
}
