//! Lets a benchmark time the checksums of the replay check (E19), which replicas cannot switch off.

use crate::error::ExecutionError;
use crate::execution::monitor::CommandOutcome;
use crate::memory::MemoryBackend;
use crate::state::{HashMemo, Store};
use outvote_application::host::{self, FaultCell};
use outvote_application::{Application, Context};
use outvote_types::{PublicKey, Sequence, WallTime};
use std::cell::Cell;

/// A state in memory, without a replica.
pub struct ChecksumProbe(Store);

impl ChecksumProbe {
    /// Creates an empty state.
    ///
    /// # Errors
    /// Fails if the state cannot be opened.
    pub fn new() -> Result<Self, ExecutionError> {
        let store = Store::open(Box::new(MemoryBackend::new()), HashMemo::default())?;
        store.map(Self).ok_or(ExecutionError::Damaged { what: "a bucket's digest" })
    }

    /// Applies one block's commands. Computes and returns their outcomes only if `is_checked`.
    pub fn apply(
        &mut self,
        application: &dyn Application,
        commands: &[Vec<u8>],
        is_checked: bool,
    ) -> Vec<CommandOutcome> {
        let mut outcomes = Vec::with_capacity(if is_checked { commands.len() } else { 0 });
        let (faults, is_concealed, author) = (FaultCell::default(), Cell::new(false), PublicKey::default());
        for (position, command) in (0..).zip(commands) {
            let context =
                Context { time: WallTime(0), sequence: Sequence(1), position, session: author, author };
            let answer = application.apply(
                &context,
                command,
                &mut host::writer(&mut self.0, &faults, &is_concealed, None),
            );
            if is_checked {
                let (first_byte, checksum) = (command.first().copied(), self.0.end_with_checksum(&answer));
                outcomes.push(CommandOutcome { position, author, first_byte, checksum });
            } else {
                self.0.end_operation();
            }
        }
        self.0.end_block();
        outcomes
    }
}
