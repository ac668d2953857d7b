//! Tells the node when the application's code runs, so that it can name a command that hangs or
//! ends the process. The ledger has no clock or disk with which to do that itself.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Answer, Digest, PublicKey, Sequence};

/// One command's place in the log, which is the same on every replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct LoggedCommand {
    /// The block that executes the command.
    pub block: Sequence,
    /// That block's ID, which covers its requests, its cluster and all earlier blocks.
    pub block_id: Digest,
    /// The command's `Context::position`.
    pub position: u32,
    /// The command's author.
    pub author: PublicKey,
    /// The command's first byte, or `None` for a query. It selects the variant of a typed command.
    pub first_byte: Option<u8>,
}

/// A summary of one executed command.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct CommandOutcome {
    /// See [`LoggedCommand::position`].
    pub position: u32,
    /// The command's author.
    pub author: PublicKey,
    /// See [`LoggedCommand::first_byte`].
    pub first_byte: Option<u8>,
    /// The checksum of the command's result and writes.
    pub checksum: u32,
}

/// Observes the calls into the application. The thread that executes blocks calls every method.
pub trait Monitor: Send + Sync {
    /// Called before a command runs. Returns false if the operators have rejected the command. It
    /// then does not run, and [`end_call`](Self::end_call) does not follow.
    fn begin_command(&self, command: &LoggedCommand) -> bool;

    /// Called before the application reads the state outside a block, as for a query.
    fn begin_query(&self);

    /// Called when a command or query has returned.
    fn end_call(&self);

    /// Called when the application stops the replica, for example for lack of the active rules.
    fn on_stop(&self, _message: &str) {}

    /// E28: returns true if an earlier release has stored the outcomes of this block. Only then are
    /// its commands' checksums computed.
    fn needs_outcomes(&self, block: Sequence) -> bool;

    /// Called after a block's last command, before any of its results is released. Returns false
    /// if the block had other outcomes before. Execution then stops, and stores nothing (E28).
    fn end_block(&self, block: Sequence, id: Digest, outcomes: &[CommandOutcome]) -> bool;

    /// Called when the state has proved to be wrong, and so may all earlier outcomes be (C4).
    fn forget_outcomes(&self);
}

/// Returns the result of a command that the operators have rejected. It is replicated, so it must
/// never change.
pub(crate) fn rejected_by_operators() -> Answer {
    Answer::refused(
        "rejected-by-operators",
        "the operators rejected this operation, because it did not finish",
    )
}

/// Runs a query under `monitor`.
pub(crate) fn monitored_query<T>(monitor: Option<&dyn Monitor>, query: impl FnOnce() -> T) -> T {
    let Some(monitor) = monitor else { return query() };
    monitor.begin_query();
    let response = query();
    monitor.end_call();
    response
}
