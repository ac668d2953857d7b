//! The state machine's inputs. Nothing else can affect a replica.

use crate::output::WriteId;
use crate::requests::Space;
use alloc::vec::Vec;
use outvote_types::{Digest, FromLedger, Instant, Message, ReplicaId, Request, SignedChange, Verified};

/// An event for the replica. The caller supplies the monotonic and wall-clock time with each one.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message whose signatures have all been verified, or batches that are endorsed (C20). The
    /// replica's own messages also return through this input, with `from` set to itself, once they
    /// are signed and the state behind them is durable.
    Message {
        /// The peer on the authenticated connection, which need not be the signer.
        from: ReplicaId,
        /// The verified message.
        message: Verified<Message>,
    },
    /// Requests that arrived together from this replica's clients. All are added before the leader
    /// proposes.
    Requests(Vec<Verified<Request>>),
    /// Like `Requests`, but each comes with the earlier time at which it arrived (P16).
    HeldRequests(Vec<(Instant, Verified<Request>)>),
    /// A request that this replica has signed, so that a block is made for a due timer of the
    /// application (E15).
    OwnRequest(Request),
    /// This replica's signed declaration of its program's logic (E24).
    OwnDeclaration(Request),
    /// A batch contains an invalid request, such as one with a bad signature or no operations. A
    /// leader that proposed the batch has misbehaved.
    InvalidBatch {
        /// The batch's digest.
        digest: Digest,
    },
    /// A block's batches have arrived, but the caller keeps them until they are endorsed or
    /// verified (C21). They are not fetched until the caller reports that this has ended.
    BatchesDeferred {
        /// The block's ID.
        id: Digest,
        /// False once the caller has passed the batches on or dropped them.
        is_deferred: bool,
    },
    /// The fully signed membership change that may now be proposed, or `None` if none is pending
    /// any more. The leader has already been sent the change.
    Change(Option<Verified<SignedChange>>),
    /// A peer sent a header with an invalid membership change (H5).
    InvalidChange {
        /// The peer that sent the header.
        from: ReplicaId,
    },
    /// The writes with this ticket and all earlier tickets are durable.
    Durable(WriteId),
    /// The ledger made progress. For an executed block, clients have already been sent their
    /// replies, if [`may_reply`](crate::Replica::may_reply) allows it (R1). The caller sends
    /// [`FromLedger::FetchState`] and [`FromLedger::Served`] to the peer, so they are ignored here.
    Ledger(FromLedger),
    /// The process is shutting down cleanly, so the replica should notify its peers.
    Stopping,
    /// A disk write has been pending for too long, or has finally completed (D28).
    Disk {
        /// Whether the disk is stuck.
        is_stuck: bool,
    },
    /// The remaining disk space has reached another level (D29, D30).
    Space(Space),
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
