//! Computes the state root that an epoch's final block would produce, before any vote for it (H41).

use super::Executor;
use crate::error::ExecutionError;
use crate::execution::answer_budget::AnswerBudget;
use crate::execution::block_run::BlockRun;
use crate::execution::monitor::monitored_query;
use outvote_types::{Digest, PlannedBlock};

impl Executor {
    /// Returns the state root that executing `block` would produce, and leaves the state unchanged.
    /// Returns `None` during a state transfer, or if the parent is not the last executed block.
    ///
    /// # Errors
    /// Fails if the database fails or has failed before.
    pub fn preview(&mut self, block: PlannedBlock) -> Result<Option<Digest>, ExecutionError> {
        self.refuse_if_stopped()?;
        if self.installing.is_some() || block.parent != self.executed.id {
            return Ok(None);
        }
        self.try_initialize()?;
        self.sessions.write_back(&mut self.store);
        let origin = self.config.origin;
        let sequence = self.executed.sequence.next();
        let application = &*self.application;
        let monitor = self.monitor.as_deref();
        // E23: the final block has no requests, so it fires no timers once a logic is declared.
        let fires_timers = self.logic.declared().is_none();
        let previewed = self.store.preview(|store| {
            if !fires_timers {
                return Ok(());
            }
            let mut run = BlockRun {
                store,
                application,
                monitor: None,
                execute_twice: false,
                origin,
                sequence,
                time: origin.time_of(sequence, block.time),
                room: AnswerBudget::of_block(0),
                results: Vec::new(),
                leaves: Vec::new(),
                alarms: Vec::new(),
                outcomes: Vec::new(),
            };
            // The block has no ID yet, so the monitor cannot name its commands. A timer that hangs
            // here also hangs in the next leader's first block, where operators can reject it.
            monitored_query(monitor, || run.fire_timers(0)).map(drop)
        });
        self.stop_on_error(previewed).map(Some)
    }
}
