//! E18: saves the state when the replica is idle or stops, so that a changed program does not have
//! to execute earlier blocks again.

use super::Ledger;
use super::forgetting::Forgetting;
use crate::error::ExecutionError;
use crate::execution::Executor;
use outvote_types::Instant;

/// The time without a block, in microseconds, after which the state is saved.
const IDLE_US: u64 = 2_000_000;
/// The same for a ledger that [saves eagerly](Ledger::save_eagerly).
const EAGER_IDLE_US: u64 = 10_000;

/// The schedule for saving an idle replica's state.
#[derive(Default)]
pub(super) struct IdleSaves {
    is_enabled: bool,
    is_eager: bool,
    pub(super) due: Option<Instant>,
    since_checkpoint: u64,
}

impl IdleSaves {
    const fn delay_us(&self) -> u64 {
        if self.is_eager { EAGER_IDLE_US } else { IDLE_US }
    }

    pub(super) fn on_executed(&mut self, now: Instant, is_checkpoint: bool) {
        self.due = self.is_enabled.then(|| now.plus(self.delay_us()));
        if is_checkpoint {
            self.since_checkpoint = 0;
        }
    }
}

impl<T> Ledger<T> {
    pub(super) fn try_save_idle(&mut self) -> Result<(), ExecutionError> {
        let now = self.now;
        if self.idle.due.take_if(|due| *due <= now).is_none() {
            return Ok(());
        }
        // C24: a rewrite can end only while the durable state is still the checkpoint.
        self.try_reclaim_space()?;
        let is_rewriting =
            self.rewrite.is_some() || self.forgetting.as_ref().is_some_and(Forgetting::is_in_round);
        let executor = &mut self.executor;
        if is_rewriting || !executor.is_flush_done()? || executor.awaits_stability() {
            self.idle.due = Some(now.plus(self.idle.delay_us()));
            return Ok(());
        }
        // C23: after saving mere ticks, the next round would need another checkpoint.
        if self.forgetting.as_ref().is_some_and(Forgetting::has_only_ticks) {
            return Ok(());
        }
        // The database reuses no page while a checkpoint's snapshot is open, so each save takes
        // space. Growing gaps allow about two dozen saves in 1,024 blocks.
        let gap = if self.idle.is_eager { 0 } else { self.idle.since_checkpoint.pow(2) / 4 };
        if executor.executed().since(executor.flushed()) > gap {
            self.idle.since_checkpoint += 1;
            executor.save()?;
        }
        Ok(())
    }

    /// Makes the ledger save its state soon after it has fallen idle.
    pub const fn save_when_idle(&mut self) {
        self.idle.is_enabled = true;
    }

    /// Makes an idle ledger save every block at once, which costs disk space until the next
    /// checkpoint. This suits development, where the next start often has another logic.
    pub const fn save_eagerly(&mut self, is_eager: bool) {
        self.idle.is_eager = is_eager;
    }

    /// Saves the state after the last executed block, and waits until it is durable.
    ///
    /// # Errors
    /// Fails if the database fails.
    pub fn save(&mut self) -> Result<(), ExecutionError> {
        self.end_block()?;
        self.executor.save()?;
        self.executor.wait_for_flush()
    }

    /// Returns the executor, and discards everything else.
    #[must_use]
    pub fn into_executor(self) -> Executor {
        self.executor
    }
}
