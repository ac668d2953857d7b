//! E18: saves the state when the replica is idle or stops, so that a changed program does not have
//! to execute earlier blocks again.

use super::Ledger;
use crate::error::ExecutionError;
use crate::execution::Executor;
use outvote_types::Instant;

/// The time without a block, in microseconds, after which the state is saved.
const IDLE_US: u64 = 2_000_000;

/// The schedule for saving an idle replica's state.
#[derive(Default)]
pub(super) struct IdleSaves {
    is_enabled: bool,
    pub(super) due: Option<Instant>,
    since_checkpoint: u64,
}

impl IdleSaves {
    pub(super) fn on_executed(&mut self, now: Instant, is_checkpoint: bool) {
        self.due = self.is_enabled.then(|| now.plus(IDLE_US));
        if is_checkpoint {
            self.since_checkpoint = 0;
        }
    }

    pub(super) fn tick(&mut self, now: Instant, executor: &mut Executor) -> Result<(), ExecutionError> {
        if self.due.take_if(|due| *due <= now).is_none() {
            return Ok(());
        }
        if !executor.is_flush_done()? || executor.awaits_stability() {
            self.due = Some(now.plus(IDLE_US));
            return Ok(());
        }
        // The database reuses no page while a checkpoint's snapshot is open, so each save takes
        // space. Growing gaps allow about two dozen saves in 1,024 blocks.
        if executor.executed().since(executor.flushed()) > self.since_checkpoint.pow(2) / 4 {
            self.since_checkpoint += 1;
            executor.save()?;
        }
        Ok(())
    }
}

impl<T> Ledger<T> {
    /// Makes the ledger save its state soon after it has fallen idle.
    pub const fn save_when_idle(&mut self) {
        self.idle.is_enabled = true;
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
