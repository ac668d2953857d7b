//! Everything that can happen to a replica. What is not listed cannot affect one.

use crate::output::Ticket;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::{
    CheckpointCertificate, Control, Digest, Message, Nonce, PublicKey, ReplicaId, Request, Sequence,
    SignedHeader, Verified,
};

/// One event. Each comes with the monotonic time and the wall-clock time at which it happened.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message whose every signature holds. `from` is the authenticated link on which it came;
    /// our own messages come back through this door too (`from` is this replica), once what they
    /// promise is durable and they are signed.
    Message {
        /// The link's other end, not necessarily the signer.
        from: ReplicaId,
        /// The message.
        message: Verified<Message>,
    },
    /// Requests of our own clients that came together: what may be proposed is proposed once all of
    /// them are here.
    Requests(Vec<Verified<Request>>),
    /// A batch with this digest holds a request that no rule allows (a bad signature, an empty
    /// envelope). The leader that signed a header with it has misbehaved.
    InvalidBatch {
        /// The batch's digest.
        digest: Digest,
    },
    /// The change of the members that is complete and may be ordered now, or that there is none any
    /// more. The leader has been shown it.
    Change(Option<Verified<Control>>),
    /// A peer brought a header whose change does not hold (H5).
    InvalidChange {
        /// The link's other end.
        from: ReplicaId,
    },
    /// The records of this ticket, and of all earlier ones, are on disk.
    Durable(Ticket),
    /// The application executed a committed block. By then clients have this replica's word on it,
    /// as far as [`may_reply`](crate::Replica::may_reply) allows that (R1).
    Executed {
        /// The block's place.
        sequence: Sequence,
        /// The state's root after it, where a checkpoint is due.
        state_root: Option<Digest>,
    },
    /// Requests that an executed block ordered, and that left their session as it was (E6, E9).
    PutOff {
        /// The block's place.
        sequence: Sequence,
        /// The requests, by session and nonce.
        requests: Vec<(PublicKey, Nonce)>,
    },
    /// The snapshot of a checkpoint, the state after an executed block where one is due, is
    /// durable.
    CheckpointTaken {
        /// The block's place.
        sequence: Sequence,
        /// The state's root.
        state_root: Digest,
    },
    /// A state fetched from peers is installed and durable; execution goes on above it.
    StateInstalled {
        /// The checkpoint that proved it.
        certificate: CheckpointCertificate,
        /// The header of the checkpoint's block.
        header: Box<SignedHeader>,
    },
    /// No state was fetched: no peer could send one to its end, or ours had come as far by itself;
    /// execution goes on above our own one.
    StateKept {
        /// The header of the last executed block; `None` at genesis.
        header: Option<Box<SignedHeader>>,
    },
    /// The process is about to stop in order; nothing more is asked of this replica but to say
    /// farewell.
    Stopping,
    /// The disk has not finished a write for so long that nothing may rest on it, or it has at last
    /// (D28).
    Disk {
        /// Whether it is stuck.
        is_stuck: bool,
    },
    /// A link went up or down.
    Link {
        /// The other end.
        peer: ReplicaId,
        /// Whether it is usable.
        up: bool,
    },
    /// Time passed.
    Tick,
}
