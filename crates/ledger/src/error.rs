//! The world fails: why execution had to stop.

use crate::state::BackendError;
use outvote_types::{Digest, Sequence};

/// Why a block could not be executed or a state not be opened. None of these comes from an
/// operation: whatever clients send has a result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExecutionError {
    /// The state's database failed.
    #[error(transparent)]
    Backend(#[from] BackendError),
    /// The state's database holds bytes that this program never wrote.
    #[error(
        "the state database is damaged ({what}): move data/state.redb away, and keep it; the replica then fetches the state from the \
         others. Where there are none, put the latest copy of the whole data/ back"
    )]
    Damaged {
        /// What could not be read.
        what: &'static str,
    },
    /// The archive's tables hold bytes that this program never wrote.
    #[error(
        "the table {table} of the archive is damaged: {reason}. Move data/state.redb away, and keep it; the replica then fetches the \
         state from the others, and needs data/log as it is. Where there are no others, put the latest copy of the whole data/ back"
    )]
    Archive {
        /// Which table.
        table: &'static str,
        /// What is wrong.
        reason: String,
    },
    /// The state was written by another version of the program, mostly a newer one.
    #[error(
        "the state database has format {found}, this program reads format {known}: {}",
        format_cure(*found, *known)
    )]
    NewerFormat {
        /// The format found.
        found: u32,
        /// The one that is read.
        known: u32,
    },
    /// The state belongs to another cluster.
    #[error(
        "the state database belongs to another cluster (genesis {found}, ours is {ours}): use that cluster's home"
    )]
    OtherCluster {
        /// The genesis found.
        found: Digest,
        /// Ours.
        ours: Digest,
    },
    /// The state went on from another cluster's, and the committee file says nothing of that, or
    /// something else.
    #[error(
        "the state goes on from block {found} of an earlier committee, and the committee file says {ours}: put back the committee \
         file that was made with this home, with its line `handovers`"
    )]
    OtherOrigin {
        /// The last block of the earlier committee, as the state says.
        found: Sequence,
        /// The same as the committee file says.
        ours: Sequence,
    },
    /// A block came out of order.
    #[error("block {found} cannot be executed now: {expected} is the next one")]
    OutOfOrder {
        /// The next sequence.
        expected: Sequence,
        /// The block's.
        found: Sequence,
    },
    /// A block does not extend the executed one.
    #[error("block {sequence} does not extend the block that was executed before it")]
    WrongParent {
        /// The block's place.
        sequence: Sequence,
    },
    /// A state transfer is under way, so the state is a mixture of two.
    #[error("a state transfer is under way: finish it before executing blocks")]
    Installing,
    /// An earlier failure left a block half executed in memory.
    #[error("execution stopped at an earlier failure: restart the node; the log replays what is missing")]
    Stopped,
}

/// A newer state is somebody's newer program away. An older one can be had anew only from replicas
/// that still have it: who takes it away everywhere, as after a new version for all of them, has
/// lost it.
fn format_cure(found: u32, known: u32) -> &'static str {
    if found > known {
        "use the newer program that wrote it"
    } else {
        "start the program that wrote it. Or, on one replica after the other, move data/state.redb away: the replica then fetches the \
         state from the others, and only older blocks and their receipts are lost to it. Done on all replicas at once, or on \
         one that is alone, the state itself is lost. A demo begins anew in another folder"
    }
}
