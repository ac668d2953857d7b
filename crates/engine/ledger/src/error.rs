//! Errors that stop execution.

use crate::state::BackendError;
use outvote_types::{Digest, Sequence};

/// The reason why a block could not be executed or a state could not be opened. Operations never
/// cause these errors, because every client input produces a result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExecutionError {
    /// The state database failed.
    #[error(transparent)]
    Backend(#[from] BackendError),
    /// The state database is corrupt.
    #[error(
        "the state database is damaged ({what}): move data/state.redb away and keep it, and the replica \
         will fetch the state from the others. If there are no other replicas, the next start \
         then says how to recover"
    )]
    Damaged {
        /// The item that could not be read.
        what: &'static str,
    },
    /// One of the archive's tables is corrupt.
    #[error(
        "the block archive's table {table} is damaged: {reason}. Move data/state.redb away and keep it, \
         but leave data/log unchanged; the replica will fetch the state from the others. If there are \
         no other replicas, the next start then says how to recover"
    )]
    Archive {
        /// The name of the corrupt table.
        table: &'static str,
        /// A description of the problem.
        reason: String,
    },
    /// The state database has a different format version, usually a newer one.
    #[error(
        "the state database has format {found}, but this program reads format {known}: {}",
        format_advice(*found, *known)
    )]
    NewerFormat {
        /// The database's format version.
        found: u32,
        /// The format version that this program supports.
        known: u32,
    },
    /// The state belongs to another cluster.
    #[error(
        "the state database belongs to another cluster (its genesis is {found}, expected {ours}): use \
         that cluster's replica directory"
    )]
    OtherCluster {
        /// The genesis ID in the database.
        found: Digest,
        /// The genesis ID of the configured cluster.
        ours: Digest,
    },
    /// The state was imported from an earlier cluster, but the committee file records no handover
    /// or a different one.
    #[error(
        "the state continues from block {found} of an earlier committee, but the committee file says \
         {ours}: restore the committee file that was created with this replica directory, including \
         its `handovers` line"
    )]
    OtherOrigin {
        /// The earlier cluster's last block, according to the state.
        found: Sequence,
        /// The earlier cluster's last block, according to the committee file.
        ours: Sequence,
    },
    /// A block was passed for execution out of order.
    #[error("cannot execute block {found}: the next block is {expected}")]
    OutOfOrder {
        /// The sequence number that is due next.
        expected: Sequence,
        /// The block's actual sequence number.
        found: Sequence,
    },
    /// The block's parent is not the last executed block.
    #[error("block {sequence} does not extend the block that was executed before it")]
    WrongParent {
        /// The block's sequence number.
        sequence: Sequence,
    },
    /// A state transfer is in progress, so the database holds a mixture of two states.
    #[error("a state transfer is in progress: finish it before executing blocks")]
    Installing,
    /// Execution has stopped because an earlier failure may have left a block half executed in
    /// memory.
    #[error(
        "execution stopped after an earlier failure: restart the replica, which replays the missing \
        blocks from its log"
    )]
    Stopped,
}

/// The reason why a call into the application has no result.
pub(crate) enum CallError {
    /// The state database failed with this message.
    Database(String),
    /// The application has stopped the replica with this message.
    Stop(String),
}

/// [`ExecutionError`] is exhaustive, so only the monitor is told which of the two has happened.
impl From<CallError> for BackendError {
    fn from((CallError::Database(message) | CallError::Stop(message)): CallError) -> Self {
        Self(message)
    }
}

/// Returns advice for a format mismatch. A newer format just needs the newer program. A state in an
/// older format can only be fetched again from replicas that still have it, so removing it on all
/// replicas at once, for example during an upgrade, loses it.
fn format_advice(found: u32, known: u32) -> &'static str {
    if found > known {
        "use the newer program that wrote it"
    } else {
        "start the version that wrote it. Alternatively, move data/state.redb away on one replica at a \
         time: the replica fetches the state from the others, and loses only older blocks and their \
         receipts. Doing so on all replicas at once, or on a single-replica cluster, loses the state. \
         For a demo, use a new directory"
    }
}
