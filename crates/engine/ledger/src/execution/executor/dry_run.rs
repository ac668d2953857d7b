//! Executes blocks without storing anything, to find out how a program handles them.

use super::Executor;
use crate::error::ExecutionError;
use crate::execution::Monitor;
use outvote_application::Application;
use outvote_types::{Block, Digest};
use std::sync::Arc;

impl Executor {
    /// Exchanges the application with `other`, so that several executors can take turns with one.
    pub fn swap_application(&mut self, other: &mut Box<dyn Application>) {
        std::mem::swap(&mut self.application, other);
        self.logic.own = super::logic::name_of(&*self.application);
    }

    /// Executes the next block in memory, even at a checkpoint, and returns its result root.
    ///
    /// # Errors
    /// Fails in the same cases as [`execute`](Self::execute).
    pub fn dry_run(&mut self, block: &Block, monitor: Arc<dyn Monitor>) -> Result<Digest, ExecutionError> {
        self.monitor = Some(monitor);
        Ok(self.execute_block(block.header.body.id(), block)?.result_root)
    }
}
