//! The state machine's inputs. Nothing else can affect a replica.

use crate::output::Ticket;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::{
    CheckpointCertificate, Control, Digest, Message, Nonce, PublicKey, ReplicaId, Request, Sequence,
    SignedHeader, Verified,
};

/// An event for the replica. The caller supplies the monotonic and wall-clock time with each one.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message whose signatures have all been verified. The replica's own messages also return
    /// through this input, with `from` set to itself, once they are signed and the state behind
    /// them is durable.
    Message {
        /// The peer on the authenticated connection, which need not be the signer.
        from: ReplicaId,
        /// The verified message.
        message: Verified<Message>,
    },
    /// Requests that arrived together from this replica's clients. All are added before the leader
    /// proposes.
    Requests(Vec<Verified<Request>>),
    /// A batch contains an invalid request, such as one with a bad signature or no operations. A
    /// leader that proposed the batch has misbehaved.
    InvalidBatch {
        /// The batch's digest.
        digest: Digest,
    },
    /// The fully signed membership change that may now be proposed, or `None` if none is pending
    /// any more. The leader has already been sent the change.
    Change(Option<Verified<Control>>),
    /// A peer sent a header with an invalid membership change (H5).
    InvalidChange {
        /// The peer that sent the header.
        from: ReplicaId,
    },
    /// The writes with this ticket and all earlier tickets are durable.
    Durable(Ticket),
    /// The application has executed a committed block. Clients have already been sent their
    /// replies, if [`may_reply`](crate::Replica::may_reply) allows it (R1).
    Executed {
        /// The block's sequence number.
        sequence: Sequence,
        /// The state root after the block, if a checkpoint is due.
        state_root: Option<Digest>,
    },
    /// An executed block contained requests that were rejected without using up their nonces, so
    /// they may be ordered again (E6, E9).
    PutOff {
        /// The block's sequence number.
        sequence: Sequence,
        /// The requests, identified by session and nonce.
        requests: Vec<(PublicKey, Nonce)>,
    },
    /// The state at a checkpoint is now durable, so the replica may vote for it.
    CheckpointTaken {
        /// The checkpoint's sequence number.
        sequence: Sequence,
        /// The state root at the checkpoint.
        state_root: Digest,
    },
    /// A state fetched from peers is installed and durable, and execution continues from it.
    StateInstalled {
        /// The checkpoint certificate that proves the state.
        certificate: CheckpointCertificate,
        /// The header of the checkpoint's block.
        header: Box<SignedHeader>,
    },
    /// A state transfer ended without installing a state, because no peer could send all of it or
    /// the local state caught up. Execution continues from the local state.
    StateKept {
        /// The header of the last executed block, or `None` at genesis.
        header: Option<Box<SignedHeader>>,
    },
    /// The process is shutting down cleanly, so the replica should notify its peers.
    Stopping,
    /// A disk write has been pending for too long, or has finally completed (D28).
    Disk {
        /// Whether the disk is stuck.
        is_stuck: bool,
    },
    /// The connection to a peer was established or lost.
    Link {
        /// The peer at the other end.
        peer: ReplicaId,
        /// Whether the connection is now usable.
        up: bool,
    },
    /// Time has passed, so timers may have expired.
    Tick,
}
