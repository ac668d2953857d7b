//! The replica's inputs: the events that its caller reports.

use crate::frame::SharedFrame;
use outvote_protocol::{Space, WriteId};
use outvote_types::{FromLedger, Instant, Message, ReplicaId, Request, SignedChange, Verified, decode};
use std::borrow::Cow;
use std::sync::Arc;

/// The ID of a signature verification job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct JobId(pub u64);

/// An event for the replica. The caller supplies the monotonic and wall-clock time with each one.
#[derive(Clone, Debug)]
pub enum Event {
    /// An encoded message from an authenticated peer connection.
    Frame {
        /// The peer that sent the frame.
        from: ReplicaId,
        /// The received bytes, which are untrusted.
        bytes: Vec<u8>,
    },
    /// Like `Frame`, but the bytes are shared with other replicas in this process.
    Shared {
        /// The peer that sent the frame.
        from: ReplicaId,
        /// The received bytes, which are untrusted.
        frame: Arc<SharedFrame>,
    },
    /// Requests that arrived together from this replica's clients, verified by `outvote-crypto`.
    Requests(Vec<Verified<Request>>),
    /// Like `Requests`, but each comes with the earlier time at which it arrived (P16).
    HeldRequests(Vec<(Instant, Verified<Request>)>),
    /// The fully signed membership change that may now be proposed, or `None` if none is pending
    /// any more. The leader has been sent the change, and is suspected if it delays it (H7).
    Change(Option<Verified<SignedChange>>),
    /// The results of an [`crate::Action::Verify`] job, one per signature, in order.
    Checked {
        /// The ID of the finished job.
        job: JobId,
        /// Whether each signature is valid.
        verdicts: Vec<bool>,
    },
    /// The writes with this ticket and all earlier tickets are durable.
    Durable(WriteId),
    /// An output of the ledger. When it reports an executed block, clients have already been sent
    /// the replies from the [`ReplySigner`](crate::ReplySigner), if
    /// [`may_reply`](crate::Replica::may_reply) allows it.
    FromLedger(FromLedger),
    /// The connection to a peer was established or lost.
    Link {
        /// The peer at the other end.
        peer: ReplicaId,
        /// Whether the connection is now usable.
        up: bool,
    },
    /// A disk write has been pending for too long, or has finally completed.
    Disk {
        /// Whether the disk is stuck.
        is_stuck: bool,
    },
    /// The remaining disk space has reached another level (D29, D30).
    Space(Space),
    /// The process is shutting down cleanly. The resulting actions notify the peers.
    Stopping,
    /// Time has passed, so timers may have expired.
    Tick,
}

impl Event {
    /// Returns the frame's bytes, or `None` if the event is not a frame.
    #[must_use]
    pub fn bytes(&self) -> Option<&[u8]> {
        match self {
            Self::Frame { bytes, .. } => Some(bytes),
            Self::Shared { frame, .. } => Some(frame),
            _ => None,
        }
    }

    /// Decodes the event's frame, if it has a valid one. A shared frame is decoded only once.
    #[must_use]
    pub fn message(&self) -> Option<Cow<'_, Message>> {
        match self {
            Self::Frame { bytes, .. } => decode(bytes).ok().map(Cow::Owned),
            Self::Shared { frame, .. } => frame.message().map(Cow::Borrowed),
            _ => None,
        }
    }
}
