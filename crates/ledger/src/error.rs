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
        "the state database is damaged ({what}): move data/state.redb away, and keep it; the replica then fetches the state from the \
         others. Where there are none, put the latest copy of the whole data/ back"
    )]
    Damaged {
        /// The item that could not be read.
        what: &'static str,
    },
    /// One of the archive's tables is corrupt.
    #[error(
        "the table {table} of the archive is damaged: {reason}. Move data/state.redb away, and keep it; the replica then fetches the \
         state from the others, and needs data/log as it is. Where there are no others, put the latest copy of the whole data/ back"
    )]
    Archive {
        /// The name of the corrupt table.
        table: &'static str,
        /// A description of the problem.
        reason: String,
    },
    /// The state database has a different format version, usually a newer one.
    #[error(
        "the state database has format {found}, this program reads format {known}: {}",
        format_cure(*found, *known)
    )]
    NewerFormat {
        /// The database's format version.
        found: u32,
        /// The format version that this program supports.
        known: u32,
    },
    /// The state belongs to another cluster.
    #[error(
        "the state database belongs to another cluster (genesis {found}, ours is {ours}): use that cluster's home"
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
        "the state goes on from block {found} of an earlier committee, and the committee file says {ours}: put back the committee \
         file that was made with this home, with its line `handovers`"
    )]
    OtherOrigin {
        /// The earlier cluster's last block, according to the state.
        found: Sequence,
        /// The earlier cluster's last block, according to the committee file.
        ours: Sequence,
    },
    /// A block was passed for execution out of order.
    #[error("block {found} cannot be executed now: {expected} is the next one")]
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
    #[error("a state transfer is under way: finish it before executing blocks")]
    Installing,
    /// Execution has stopped because an earlier failure may have left a block half executed in
    /// memory.
    #[error("execution stopped at an earlier failure: restart the node; the log replays what is missing")]
    Stopped,
}

/// Returns advice for a format mismatch. A newer format just needs the newer program. A state in an
/// older format can only be fetched again from replicas that still have it, so removing it on all
/// replicas at once, for example during an upgrade, loses it.
fn format_cure(found: u32, known: u32) -> &'static str {
    if found > known {
        "use the newer program that wrote it"
    } else {
        "start the program that wrote it. Or, on one replica after the other, move data/state.redb away: the replica then fetches the \
         state from the others, and only older blocks and their receipts are lost to it. Done on all replicas at once, or on \
         one that is alone, the state itself is lost. A demo begins anew in another folder"
    }
}
