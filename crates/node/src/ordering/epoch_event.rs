//! What the task that goes from epoch to epoch hears of the present one.

use outvote_types::{BorderProof, CheckpointCertificate};

/// There are few: one for each checkpoint.
#[derive(Debug)]
pub(crate) enum EpochEvent {
    /// The replica has committed the border.
    Ended(Box<BorderProof>),
    /// One of its checkpoints is stable.
    Stable(CheckpointCertificate),
    /// A member that was behind has the border's state, or a later one.
    CaughtUp,
}
