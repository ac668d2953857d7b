//! One peer's queue of incoming frames.

use crate::event::JobId;
use crate::frame::Frame;
use outvote_crypto::{PendingMessage, Rejected};
use outvote_types::Instant;
use std::collections::VecDeque;

/// A queued frame and its progress through the pipeline.
pub(super) enum Waiting {
    /// Not decoded yet.
    Raw(Frame),
    /// Decoded, with few enough signatures to verify inline when it reaches the front.
    Opened { pending: PendingMessage, bytes: usize },
    /// Decoded, with its signatures handed to a verification job.
    Checking { job: JobId, pending: PendingMessage, verdicts: Option<Vec<bool>>, bytes: usize },
    /// A decoded proposal whose batches may wait for an endorsement until `due` (C21).
    Delegated { pending: PendingMessage, bytes: usize, due: Instant },
    /// Rejected as malformed. The error is reported when it reaches the front.
    Refused { rejected: Rejected, bytes: usize },
}

impl Waiting {
    pub(super) fn bytes(&self) -> usize {
        match self {
            Self::Raw(frame) => frame.len(),
            Self::Opened { bytes, .. }
            | Self::Checking { bytes, .. }
            | Self::Delegated { bytes, .. }
            | Self::Refused { bytes, .. } => *bytes,
        }
    }
}

/// One peer's queue of frames, in arrival order.
#[derive(Default)]
pub(super) struct Peer {
    pub(super) line: VecDeque<Waiting>,
    /// The total size of the queued frames, at most [`super::MAX_WAITING_BYTES_PER_PEER`].
    pub(super) bytes: usize,
    /// The number of unfinished verification jobs, at most [`super::MAX_JOBS_PER_PEER`].
    pub(super) jobs: usize,
    /// The number of invalid signatures that this peer has sent since startup.
    pub(super) bad: u64,
}

impl Peer {
    pub(super) fn pop(&mut self) -> Option<Waiting> {
        let first = self.line.pop_front()?;
        self.bytes -= first.bytes();
        Some(first)
    }
}
