//! The state machine's outputs: the actions that a replica asks its caller to perform.

use crate::record::Record;
use crate::suspicion::Suspicion;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::fetch::Fetch;
use outvote_types::vote::Certificate;
use outvote_types::{
    Batch, CheckpointCertificate, CheckpointVote, Digest, EpochChangeProof, Evidence, Hashed, Header,
    Heartbeat, Message, NewViewBody, Nonce, OrderedBlock, PublicKey, Rank, ReplicaId, Sequence, SignedHeader,
    Suspect, TimeoutCertificate, View, ViewChangeHead, Vote, WallTime,
};

/// The ID of one write to the log. Tickets increase, and writes become durable in ticket order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct WriteId(pub u64);

/// The peers to which a message is sent. The sender's own copy is looped back separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recipients {
    /// All other replicas.
    Others,
    /// A single peer.
    One(ReplicaId),
    /// No peer. The message is only signed and looped back to this replica.
    Myself,
}

/// An outgoing message that the caller signs, unless it is already complete. Large fields are
/// boxed, because a draft is moved several times.
#[derive(Clone, Debug)]
pub enum Draft {
    /// A proposal. Sign the header and a PREPARE for it, and send both with the batches.
    Propose {
        /// The proposed block's header.
        header: Box<Header>,
        /// The block's batches, in the header's order.
        batches: Vec<Hashed<Batch>>,
    },
    /// A first-round vote. Sign it and send it with the leader's header.
    Prepare {
        /// The unsigned vote.
        vote: Vote,
        /// The leader-signed header of the block.
        header: Box<SignedHeader>,
    },
    /// A second-round vote to sign.
    Commit(Vote),
    /// A request for a new leader, to be signed.
    Suspect(Suspect),
    /// A VIEWCHANGE. Sign the head and send it with both certificates.
    ViewChange {
        /// The part to sign, which names the new view and this replica's lock.
        head: ViewChangeHead,
        /// The lock's certificate.
        certificate: Option<Box<Certificate>>,
        /// The timeout certificate that justifies the new view.
        timeout: Box<TimeoutCertificate>,
    },
    /// A NEWVIEW. Sign the body and send it with the base block's certificate.
    NewView {
        /// The part to sign, which contains a quorum of VIEWCHANGE heads.
        body: NewViewBody,
        /// The certificate of the view's base block.
        certificate: Option<Box<Certificate>>,
    },
    /// A leader's heartbeat to sign.
    Heartbeat(Heartbeat),
    /// A progress report to sign.
    Status(outvote_types::Status),
    /// A checkpoint vote to sign.
    Checkpoint(CheckpointVote),
    /// A request for missing data, to be signed.
    Fetch(Fetch),
    /// A message that needs no new signature, such as a certificate, a retransmission, evidence,
    /// relayed requests or data.
    Ready(Box<Message>),
}

/// An action for the caller to perform.
#[derive(Clone, Debug)]
pub enum Output {
    /// Append these records to the log as one group, and report [`crate::Input::Durable`] once they
    /// are on disk.
    Persist {
        /// The records, in order.
        records: Vec<Record>,
        /// The ticket to report when the write is durable.
        ticket: WriteId,
    },
    /// Sign a message, loop it back to this replica as an input, and send it.
    Send {
        /// The recipients.
        to: Recipients,
        /// The message to sign.
        draft: Draft,
        /// The write that must be durable before the message is signed and sent.
        after: Option<WriteId>,
    },
    /// Execute and archive this committed block.
    Commit(Arc<OrderedBlock>),
    /// Tell the ledger which replicas have forwarded requests of the block that follows (P20).
    Forwarded {
        /// The block's sequence number.
        sequence: Sequence,
        /// The digest of each forwarded request, and the replica that has forwarded it.
        requests: Vec<(Digest, ReplicaId)>,
    },
    /// Archive this commit certificate, which arrived after its block was output. Receipts use it.
    Certified(Certificate),
    /// The epoch has ended with the last committed block. In crash-tolerant mode, the proof's
    /// COMMIT signatures may be unverified (M8), so each further certificate produces another
    /// proof.
    Ended(Box<EpochChangeProof>),
    /// Serve a peer's fetch from the archive or the executor, because this crate lacks the data.
    Serve {
        /// The requesting peer.
        to: ReplicaId,
        /// The requested data.
        fetch: Fetch,
    },
    /// Fetch and install the state of this stable checkpoint. Then report
    /// `StateInstalled` through [`crate::Input::Ledger`], or `StateKept` if the transfer fails.
    FetchState {
        /// The certificate against which to verify the fetched state.
        certificate: CheckpointCertificate,
        /// Whether the local state is wrong (C4) rather than merely old.
        repair: bool,
    },
    /// A checkpoint is stable. Earlier snapshots and log records below `retain_from` may be
    /// deleted.
    Stable {
        /// The checkpoint's certificate.
        certificate: CheckpointCertificate,
        /// The lowest sequence number whose block must stay in the log.
        retain_from: Sequence,
    },
    /// The certificate of this stable checkpoint is durable in the log (C15).
    StableLogged(Sequence),
    /// Compute the state root that this block would produce, and report `Previewed` through
    /// [`crate::Input::Ledger`] (H41).
    Preview(outvote_types::PlannedBlock),
    /// Tell a client that its request was rejected because of overload or because it is malformed.
    /// This is never the leader's fault.
    Refuse {
        /// The client's session key.
        session: PublicKey,
        /// The rejected request's nonce.
        nonce: Nonce,
        /// Whether a later retry may succeed.
        busy: bool,
    },
    /// Store and report this evidence of a lie. It is output once per accused replica and rule.
    Accuse(Box<Evidence>),
    /// A diagnostic event for operators, tests and traces.
    Note(Note),
}

/// A diagnostic event for operators and tests. The protocol never depends on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// A message was ignored.
    Ignored {
        /// The message's sender.
        from: ReplicaId,
        /// The rule number and a short explanation.
        why: &'static str,
    },
    /// This replica has started to suspect the leader.
    Suspected {
        /// The suspected leader's view.
        view: View,
        /// The reason for the suspicion.
        reason: Suspicion,
    },
    /// This replica does not vote for a block because of its timestamp (W5). Reported once per
    /// view.
    Untimely {
        /// The leader that proposed the block.
        leader: ReplicaId,
        /// The block's timestamp.
        time: WallTime,
        /// The local time at which the header arrived.
        received: WallTime,
    },
    /// This replica does not vote for a final block, because it computes another state root (H41).
    OtherFinalState {
        /// The leader that proposed the block.
        leader: ReplicaId,
    },
    /// This replica entered a view.
    Entered {
        /// The new view.
        view: View,
        /// The new view's leader.
        leader: ReplicaId,
    },
    /// The view change has finished, and voting can start.
    Opened {
        /// The new view.
        view: View,
    },
    /// This replica has stopped abstaining after a restart.
    VotesAgain {
        /// The view in which it resumes voting.
        view: View,
    },
    /// This replica's state differs from its peers'. It has stopped answering clients and is
    /// repairing its state.
    Diverged {
        /// The checkpoint that revealed the difference.
        sequence: Sequence,
    },
    /// The diverged state has been replaced with a correct one.
    Repaired {
        /// The sequence number of the installed checkpoint.
        sequence: Sequence,
    },
    /// The disk lost the certificate of this replica's lock. The replica sends no VIEWCHANGE until
    /// it receives that certificate or a higher one (D23).
    ProofMissing {
        /// The lock's rank.
        rank: Rank,
        /// The ID of the locked block.
        id: Digest,
    },
    /// No peer has supplied a committed block (D25). This replica keeps requesting it, and cannot
    /// commit later blocks until it arrives.
    BlockMissing {
        /// The missing block's sequence number.
        sequence: Sequence,
        /// The missing block's ID, if known.
        id: Option<Digest>,
    },
    /// This replica has accepted an endorsed block without verifying its client signatures (C20).
    /// They must be verified later (X6).
    Unverified {
        /// The block's sequence number.
        sequence: Sequence,
    },
    /// A block that this replica had accepted as endorsed contains a forged request (X6).
    Forged {
        /// The block's sequence number.
        sequence: Sequence,
        /// The leader that proposed the block.
        leader: ReplicaId,
    },
    /// This replica must never vote with this key again, because its voting state was lost or
    /// rolled back.
    Observer {
        /// The rule number and a short explanation.
        why: &'static str,
    },
}
