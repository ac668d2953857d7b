//! The entry of a status that describes the application's named logic.

use outvote_ledger::LogicPosition;
use outvote_types::SequenceOffset;
use serde::{Deserialize, Serialize};

/// The logic that a replica's program has, and the one that its state belongs to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct LogicStatus {
    /// The name of the program's logic.
    pub program: String,
    /// False if the cluster was founded without a named logic, and has not adopted a name yet.
    pub is_agreed: bool,
    /// The active logic in this replica's state, once there is one.
    pub active: Option<String>,
    /// The last block that the replica has executed, if it has skipped later ones because they
    /// belong to another logic.
    pub skips_after: Option<u64>,
}

impl LogicStatus {
    pub(crate) fn of(position: &LogicPosition, origin: SequenceOffset) -> Self {
        Self {
            program: position.own.to_string(),
            is_agreed: position.is_agreed,
            active: position.active.map(|name| name.to_string()),
            skips_after: position.skips_after.map(|block| origin.number_of(block).0),
        }
    }

    /// Returns true if the replica executes no commands, because it lacks the active logic.
    #[doc(hidden)]
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        self.is_agreed && self.active.as_ref() != Some(&self.program)
    }
}
