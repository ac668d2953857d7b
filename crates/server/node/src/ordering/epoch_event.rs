//! Events that the current epoch's runtime sends to the task that manages epoch transitions.

use outvote_types::{CheckpointCertificate, EpochChangeProof};

/// An event of the current epoch. These are rare, about one per checkpoint, so their channel needs
/// no bound.
#[derive(Debug)]
pub(crate) enum EpochEvent {
    /// The replica has committed the epoch's final block.
    Ended(Box<EpochChangeProof>),
    /// A checkpoint has become stable.
    Stable(CheckpointCertificate),
}
