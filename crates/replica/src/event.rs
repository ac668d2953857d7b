//! Everything that can happen to a replica.

use crate::frame::SharedFrame;
use outvote_protocol::Ticket;
use outvote_types::{Control, FromLedger, Message, ReplicaId, Request, Verified, decode};
use std::borrow::Cow;
use std::sync::Arc;

/// Names one verification job that was handed out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct JobId(pub u64);

/// One event. Each comes with the monotonic time and the wall-clock time at which it happened.
#[derive(Clone, Debug)]
pub enum Event {
    /// One message from a peer whose link is authenticated.
    Frame {
        /// The link's other end.
        from: ReplicaId,
        /// Whatever it sent; nothing about it is believed yet.
        bytes: Vec<u8>,
    },
    /// The same, of bytes that other replicas of this process are given as well.
    Shared {
        /// The link's other end.
        from: ReplicaId,
        /// Whatever it sent.
        frame: Arc<SharedFrame>,
    },
    /// Requests of our own clients that came together, already verified through `outvote-crypto`.
    Requests(Vec<Verified<Request>>),
    /// The change of the members that is complete and may be ordered now, or that there is none any
    /// more. The leader has been shown it, and is suspected if it holds it back (H7).
    Change(Option<Verified<Control>>),
    /// The answer to an [`crate::Action::Verify`]: one verdict per check, in order.
    Checked {
        /// The job.
        job: JobId,
        /// Whether each signature holds.
        verdicts: Vec<bool>,
    },
    /// The records of this ticket, and of all earlier ones, are on disk.
    Durable(Ticket),
    /// The ledger said something. When it has executed a block, clients have this replica's
    /// [`ReplySigner`](crate::ReplySigner) on it by then, as far as
    /// [`may_reply`](crate::Replica::may_reply) allows that.
    FromLedger(FromLedger),
    /// A link went up or down.
    Link {
        /// The other end.
        peer: ReplicaId,
        /// Whether it is usable.
        up: bool,
    },
    /// The disk has not finished a write for so long that nothing may rest on it, or it has at
    /// last.
    Disk {
        /// Whether it is stuck.
        is_stuck: bool,
    },
    /// The process is about to stop in order. Its farewell is the answer.
    Stopping,
    /// Time passed.
    Tick,
}

impl Event {
    /// The bytes of a frame, shared or not.
    #[must_use]
    pub fn bytes(&self) -> Option<&[u8]> {
        match self {
            Self::Frame { bytes, .. } => Some(bytes),
            Self::Shared { frame, .. } => Some(frame),
            _ => None,
        }
    }

    /// What a frame says, if it can be read. One that others have as well is read once for all of
    /// them.
    #[must_use]
    pub fn message(&self) -> Option<Cow<'_, Message>> {
        match self {
            Self::Frame { bytes, .. } => decode(bytes).ok().map(Cow::Owned),
            Self::Shared { frame, .. } => frame.message().map(Cow::Borrowed),
            _ => None,
        }
    }
}
