//! The copier's queries to the local ledger.

use super::CopyVerifier;
use crate::interface::{Input, Outcome};
use outvote_ledger::{ExecutionError, Ledger, Transfer};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, EpochBase, Sequence};
use std::sync::Arc;

/// A ledger's last executed block.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Position {
    pub(super) sequence: Sequence,
    pub(super) id: Digest,
    /// E26: true if the next block belongs to another logic, so that only a checkpoint can help.
    pub(super) needs_state: bool,
}

/// A query that the driver runs on the thread that owns the ledger.
pub struct LedgerQuery {
    pub(super) id: u64,
    pub(super) kind: QueryKind,
}

pub(super) enum QueryKind {
    /// Finds out what the copy needs next. A member stops at the epoch boundary `goal`.
    Locate { goal: Option<EpochBase>, verifier: Arc<CopyVerifier> },
    /// Computes the state digest, if the ledger is at one of the blocks in `at`, or at or after
    /// `from`.
    Digest { at: Vec<Sequence>, from: Option<Sequence> },
    /// Writes the executed state to disk.
    Flush,
}

pub(crate) enum LedgerAnswer {
    /// The durable state has reached the goal.
    AtGoal,
    /// The state of this checkpoint is being transferred.
    Transferring(Sequence),
    /// The last block ends the latest known epoch, so later blocks cannot be verified yet (H9).
    AtEpochEnd,
    /// The ledger needs the blocks after this position.
    At(Position),
    Digest {
        executed: Sequence,
        own: Option<(Sequence, Digest)>,
    },
    /// False if an interrupted transfer has left the state incomplete.
    Flushed(bool),
}

impl LedgerQuery {
    /// Runs the query, and returns its result as an input for the state machine.
    ///
    /// # Errors
    /// Fails if the database fails.
    pub fn run<T>(self, ledger: &mut Ledger<T>) -> Result<Input, ExecutionError> {
        let answer = match self.kind {
            QueryKind::Locate { goal, verifier } => locate(ledger, goal.as_ref(), &verifier)?,
            QueryKind::Digest { at, from } => {
                let executed = ledger.executor().executed();
                let is_wanted = at.contains(&executed) || from.is_some_and(|from| from <= executed);
                LedgerAnswer::Digest { executed, own: is_wanted.then(|| ledger.state_digest()).flatten() }
            }
            QueryKind::Flush => {
                let is_complete = ledger.executor().interrupted_transfer().is_none();
                if is_complete && !injected_bugs::is_on(Bug::ConsentsBeforeFlush) {
                    ledger.freeze()?;
                }
                LedgerAnswer::Flushed(is_complete)
            }
        };
        Ok(Outcome::Ledger { id: self.id, answer }.into())
    }
}

fn locate<T>(
    ledger: &mut Ledger<T>,
    goal: Option<&EpochBase>,
    verifier: &CopyVerifier,
) -> Result<LedgerAnswer, ExecutionError> {
    if let Some(base) = goal
        && durable_state(ledger, base)? >= base.sequence
    {
        return Ok(LedgerAnswer::AtGoal);
    }
    let executor = ledger.executor();
    Ok(if let Some(checkpoint) = ledger.transfer().map(Transfer::checkpoint) {
        LedgerAnswer::Transferring(checkpoint)
    } else if executor.executed_header().is_some_and(|last| verifier.is_open_end(&last.body)) {
        LedgerAnswer::AtEpochEnd
    } else {
        let needs_state = ledger.has_skipped_blocks();
        LedgerAnswer::At(Position { sequence: executor.executed(), id: executor.executed_id(), needs_state })
    })
}

/// H13: returns the block up to which the state is durable, first flushing the state if it is
/// exactly at the epoch boundary `base`. Returns 0 if a state transfer is incomplete, or if the
/// state is at a different block with the same sequence number.
///
/// # Errors
/// Fails if the database fails.
pub fn durable_state<T>(ledger: &mut Ledger<T>, base: &EpochBase) -> Result<Sequence, ExecutionError> {
    let executor = ledger.executor();
    let is_at_epoch_end = executor.executed() == base.sequence;
    if executor.interrupted_transfer().is_some() || (is_at_epoch_end && executor.executed_id() != base.id) {
        return Ok(Sequence(0));
    }
    if is_at_epoch_end && executor.restarts_at() < base.sequence {
        ledger.freeze()?;
    }
    Ok(ledger.executor().restarts_at())
}
