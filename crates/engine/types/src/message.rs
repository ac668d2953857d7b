//! The messages that replicas send to each other.

use crate::batch_digest;
use crate::block::{Batch, Header, SignedHeader};
use crate::bounded::BoundedVec;
use crate::checkpoint::{CheckpointCertificate, CheckpointVote};
use crate::evidence::Evidence;
use crate::fetch::{Data, Fetch};
use crate::hashed::Hashed;
use crate::id::{Rank, ReplicaId, Sequence, View};
use crate::limits::MAX_BATCHES_PER_HEADER;
use crate::reminder::Reminder;
use crate::reply::Reply;
use crate::request::Request;
use crate::signing::{Kind, Signable, Signature, Signed};
use crate::view_change::{NewView, NewViewBody, Suspect, TimeoutCertificate, ViewChange, ViewChangeHead};
use crate::vote::{Certificate, Vote};
use alloc::boxed::Box;
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum number of relayed requests in one message.
pub const MAX_RELAYED_REQUESTS: usize = 64;

/// PROPOSE: a header, the leader's own PREPARE vote for it, and optionally the block's batches.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Propose {
    /// The header with the leader's signature.
    pub header: SignedHeader,
    /// The leader's PREPARE vote for the header.
    pub prepare: Signed<Vote>,
    /// The batches that the header references, in the header's order. Empty if they are not sent
    /// inline.
    #[borsh(serialize_with = "batch_digest::write_list", deserialize_with = "batch_digest::read_list")]
    pub batches: BoundedVec<Hashed<Batch>, MAX_BATCHES_PER_HEADER>,
}

/// PREPARE: a vote together with a copy of the leader-signed header. If the leader equivocates,
/// these copies give every replica proof of it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Prepare {
    /// The PREPARE vote.
    pub vote: Signed<Vote>,
    /// The header that the vote is for.
    pub header: SignedHeader,
}

/// The leader's heartbeat, sent five times per view timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Heartbeat {
    /// The view that the sender leads.
    pub view: View,
    /// The highest sequence number that the sender has proposed.
    pub proposed: Sequence,
    /// The highest sequence number that the sender has committed.
    pub committed: Sequence,
    /// The sender.
    pub replica: ReplicaId,
}

impl Signable for Heartbeat {
    fn kind(&self) -> Kind {
        Kind::Heartbeat
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A replica's progress report to its peers, sent every second and after reconnecting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Status {
    /// The sender's current view.
    pub view: View,
    /// The rank of the sender's highest certificate.
    pub rank: Rank,
    /// The highest sequence number that the sender has committed.
    pub committed: Sequence,
    /// The sequence number of the sender's latest stable checkpoint.
    pub stable: Sequence,
    /// Whether the sender abstains from PREPARE votes in this view because it has restarted.
    pub sitting_out: bool,
    /// The sender.
    pub replica: ReplicaId,
}

impl Signable for Status {
    fn kind(&self) -> Kind {
        Kind::Status
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// PACE: how often the sender wants periodic messages. It is unsigned, because it concerns only the
/// authenticated connection on which it arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Pace {
    /// The sender expects heartbeats, and asks its peers to watch the leader too.
    Normal,
    /// An idle follower offers to do without heartbeats, or the leader has stopped them.
    Slow,
}

/// A message from one replica to another. Large variants are boxed because a message is moved
/// several times during processing.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// The leader's proposal.
    Propose(Box<Propose>),
    /// A first-round vote, with a copy of the signed header.
    Prepare(Box<Prepare>),
    /// A second-round vote.
    Commit(Signed<Vote>),
    /// A certificate that the sender holds and the receiver seems to lack.
    Certificate(Certificate),
    /// A request to replace the current leader.
    Suspect(Signed<Suspect>),
    /// A timeout certificate: suspicions of the same view from a quorum.
    Timeout(TimeoutCertificate),
    /// A replica's highest certificate, sent to the next leader in a view change.
    ViewChange(Box<ViewChange>),
    /// The new leader's announcement that starts its view.
    NewView(Box<NewView>),
    /// The leader's heartbeat.
    Heartbeat(Signed<Heartbeat>),
    /// The sender's progress report.
    Status(Signed<Status>),
    /// A checkpoint vote.
    Checkpoint(Box<Signed<CheckpointVote>>),
    /// A stable checkpoint that the receiver seems to lack.
    Stable(CheckpointCertificate),
    /// Proof of misbehaviour.
    Evidence(Box<Evidence>),
    /// Clients' requests, relayed to the leader.
    Relay(BoundedVec<Request, MAX_RELAYED_REQUESTS>),
    /// A request for missing blocks or state.
    Fetch(Signed<Fetch>),
    /// The response to a `Fetch`.
    Data(Data),
    /// The receiver's own highest signed statements, which let it detect that it has lost data.
    Reminder(Box<Reminder>),
    /// The sender's pace.
    Pace(Pace),
}

const _: () = assert!(size_of::<Message>() <= 128, "a larger message would need a memcpy call to move");

impl Message {
    /// Returns true if this message always uses the priority connection, which bulk data never
    /// blocks. This includes proposals of any size. Relays are not urgent, but short ones may use
    /// that connection too (`docs/adr/consensus.md#proposals-use-the-priority-connection`).
    #[must_use]
    pub const fn is_urgent(&self) -> bool {
        !matches!(self, Self::Relay(_) | Self::Data(_))
    }
}

/// An unsigned message that a replica passes to its signer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// A header, to be signed together with the leader's own PREPARE vote for it.
    Header(Header),
    /// A PREPARE or COMMIT vote.
    Vote(Vote),
    /// A request to replace the current leader.
    Suspect(Suspect),
    /// The signed part of a VIEWCHANGE.
    ViewChange(ViewChangeHead),
    /// The signed part of a NEWVIEW.
    NewView(NewViewBody),
    /// A heartbeat.
    Heartbeat(Heartbeat),
    /// A progress report.
    Status(Status),
    /// A checkpoint vote.
    Checkpoint(CheckpointVote),
    /// A request for missing blocks or state.
    Fetch(Fetch),
    /// A block's result root, for clients.
    Reply(Reply),
}

impl<B> Signed<B> {
    /// Joins a body and its signature.
    #[must_use]
    pub const fn new(body: B, signature: Signature) -> Self {
        Self { body, signature }
    }
}
