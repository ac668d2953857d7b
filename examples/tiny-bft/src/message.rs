//! Everything that members send to each other.

use crate::cluster::{Cluster, Id, View};
use crate::crypto::{Hash, Signable, Signature, Signed};
use borsh::{BorshDeserialize, BorshSerialize};

/// The index of a block in the sequence of blocks. The first block has position 1.
pub type Position = u64;

/// A time or a duration in milliseconds. Members never compare their clocks with each other.
pub type Millis = u64;

/// Any message can be lost, so replicas and clients repeat their messages at this interval.
pub const RESEND_INTERVAL: Millis = 100;

/// A chat message that a client wants to add to the history.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Request {
    /// The author uses each number once, which lets replicas recognise a repeated request.
    pub number: u64,
    /// The text of the chat message.
    pub text: String,
}

/// A batch of requests that the replicas agree on together.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Block {
    /// The position that the block was made for.
    pub position: Position,
    /// The view in which the block was first proposed. Voting on the next position starts there.
    pub view: View,
    /// The requests, in the order in which they will be applied.
    pub requests: Vec<Signed<Request>>,
}

/// A leader's request to vote for a block.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Proposal {
    /// The position to fill.
    pub position: Position,
    /// The view that the signer leads.
    pub view: View,
    /// The hash of the proposed block.
    pub block: Hash,
    /// After a view change, these reports prove that the leader may propose this block.
    pub reports: Vec<Signed<Report>>,
}

/// The two rounds of voting.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub enum Phase {
    /// "The leader proposed this block to me, and I will vote for no other in this view."
    Prepare,
    /// "I have a prepare certificate for this block, and I will report it to future leaders."
    Commit,
}

/// A vote for a block. It counts only for its own phase, position and view.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct Vote {
    /// The round of voting.
    pub phase: Phase,
    /// The position to fill.
    pub position: Position,
    /// The view in which the vote was cast.
    pub view: View,
    /// The hash of the block.
    pub block: Hash,
}

/// The signatures of a quorum on the same vote. Anybody can verify a certificate, so it does not
/// matter who passes it on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Certificate {
    /// The vote that all the signers cast.
    pub vote: Vote,
    /// The signers and their signatures.
    pub signatures: Vec<(Id, Signature)>,
}

impl Certificate {
    /// Returns the individual votes.
    pub fn votes(&self) -> impl Iterator<Item = Signed<Vote>> {
        self.signatures.iter().map(|&(signer, signature)| Signed {
            signer,
            body: self.vote,
            signature,
        })
    }
}

/// A replica's announcement that it has moved to a view, and will not vote in earlier views at this
/// position. The PBFT paper calls this message VIEW-CHANGE.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Report {
    /// The position that the replica is trying to fill.
    pub position: Position,
    /// The view that the replica has moved to.
    pub view: View,
    /// The replica's latest prepare certificate for this position, if it has one.
    pub prepared: Option<Certificate>,
}

/// Shows that a replica is running, and how far it has come.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Heartbeat {
    /// The position that the replica is trying to fill.
    pub position: Position,
    /// The replica's current view.
    pub view: View,
}

/// A replica's statement that it has applied a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Reply {
    /// The hash of the signed request.
    pub request: Hash,
    /// The request's place in the history, counted from 1.
    pub place: usize,
}

impl Signable for Request {
    const KIND: &str = "tiny-bft request";
}

impl Signable for Proposal {
    const KIND: &str = "tiny-bft proposal";
}

impl Signable for Vote {
    const KIND: &str = "tiny-bft vote";
}

impl Signable for Report {
    const KIND: &str = "tiny-bft report";
}

impl Signable for Heartbeat {
    const KIND: &str = "tiny-bft heartbeat";
}

impl Signable for Reply {
    const KIND: &str = "tiny-bft reply";
}

/// A message on the network. Signatures show who said what, so the connection that a message
/// arrived on is irrelevant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// A client asks the replicas to apply a request.
    Request(Signed<Request>),
    /// PROPOSE: the leader sends a proposal and its block.
    Propose(Signed<Proposal>, Block),
    /// PREPARE or COMMIT: a replica votes.
    Vote(Signed<Vote>),
    /// REPORT: a replica sends its report, and the block that its certificate is for.
    Report(Signed<Report>, Option<Block>),
    /// A replica shows that it is running.
    Heartbeat(Signed<Heartbeat>),
    /// A replica that has fallen behind gets a block with its COMMIT votes.
    CatchUp(Certificate, Block),
    /// A replica answers a client.
    Reply(Signed<Reply>),
}

/// A message and the member to deliver it to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    /// The recipient.
    pub to: Id,
    /// The message.
    pub message: Message,
}

/// Addresses a message to every member. That includes the sender, so a replica receives and counts
/// its own vote like any other.
pub fn to_all(cluster: &Cluster, message: &Message) -> Vec<Outgoing> {
    let address = |to| Outgoing {
        to,
        message: message.clone(),
    };
    (0..cluster.size()).map(address).collect()
}
