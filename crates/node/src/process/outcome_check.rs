//! E19: compares each executed block with its recorded outcomes, or records them.

use super::NodeError;
use super::outcomes::{BlockOutcomes, Outcomes};
use outvote_ledger::LoggedCommand;
use outvote_ledger::execution::CommandOutcome;
use outvote_types::{Digest, Sequence};
use std::io;

/// The number of changed commands that are named.
const NAMED_MAX: usize = 20;

/// The commands whose results or writes differ from the recorded ones.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ChangedCommands {
    /// The number of such commands.
    pub count: usize,
    /// Names the first of them.
    pub names: Vec<String>,
}

impl ChangedCommands {
    pub(crate) fn add(&mut self, name: impl FnOnce() -> String) {
        self.count += 1;
        self.names.extend((self.count <= NAMED_MAX).then(name));
    }
}

/// The records, and the differences from them so far.
#[derive(Debug)]
pub(crate) struct OutcomeCheck {
    pub(crate) outcomes: Outcomes,
    pub(crate) changed: ChangedCommands,
    /// The message with which the application has stopped the replica.
    pub(super) stop_message: Option<String>,
    /// In a dry run, nothing is written, and execution continues after a difference.
    is_dry_run: bool,
    is_failing: bool,
}

impl OutcomeCheck {
    pub(super) fn new(outcomes: Outcomes, is_dry_run: bool) -> Self {
        Self {
            outcomes,
            changed: ChangedCommands::default(),
            stop_message: None,
            is_dry_run,
            is_failing: false,
        }
    }

    /// Returns false if execution must stop.
    pub(super) fn on_block(
        &mut self,
        (block, id): (Sequence, Digest),
        found: &[CommandOutcome],
        name: impl Fn(LoggedCommand) -> String,
    ) -> bool {
        let Some(recorded) = self.outcomes.earlier.get(&block).filter(|recorded| recorded.id == id) else {
            let checksums = found.iter().map(|outcome| outcome.checksum).collect();
            self.write(|outcomes| outcomes.append(&BlockOutcomes { block, id, checksums }));
            return true;
        };
        for (index, &CommandOutcome { position, author, first_byte, checksum, .. }) in
            found.iter().enumerate()
        {
            if recorded.checksums.get(index) != Some(&checksum) {
                self.changed
                    .add(|| name(LoggedCommand { block, block_id: id, position, author, first_byte }));
            }
        }
        if found.len() < recorded.checksums.len() {
            self.changed.add(|| format!("a scheduled command of block {block}"));
        }
        self.is_dry_run || self.changed.count == 0
    }

    /// A failure is only logged, because the log and the database stop a replica whose disk fails.
    pub(super) fn write(&mut self, change: impl FnOnce(&mut Outcomes) -> io::Result<()>) {
        let error = if self.is_dry_run { None } else { change(&mut self.outcomes).err() };
        if let Some(error) = error.as_ref().filter(|_| !self.is_failing) {
            tracing::warn!(
                "cannot write {}: {error}. Check the permissions and the free space, and stop this replica \
                 cleanly before you change its program",
                self.outcomes.path.display()
            );
        }
        self.is_failing = error.is_some();
    }

    /// Returns the error for the operator, if a command has differed or has stopped the replica.
    pub(crate) fn refusal(&self) -> Option<NodeError> {
        if let Some(message) = self.stop_message.clone() {
            let data = self.outcomes.path.with_file_name("");
            return Some(NodeError::Config { path: data, line: 0, message });
        }
        let message = format!(
            "this program would change confirmed history, because it gives another result or other writes \
             for {}. That change was not stored. Start the previous program, wait until it is ready, and stop \
             it cleanly, which saves its state. Then start this program. If the program has not changed, it \
             is not deterministic. To change the history on purpose, run `outvote rebuild`",
            self.changed.names.first()?
        );
        Some(NodeError::Config { path: self.outcomes.path.clone(), line: 0, message })
    }
}
