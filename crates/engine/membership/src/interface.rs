//! The inputs and outputs of the state machine.

use crate::contacts::PeerReport;
use crate::copy::{CopyAnswer, CopyVerifier, LedgerAnswer, LedgerQuery};
use outvote_types::news::GossipResponse;
use outvote_types::{
    Change, CheckpointCertificate, Committee, Digest, Epoch, EpochChangeProof, FromLedger, PublicKey,
    ToClient, ToLedger, ToReplica,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// An event that the driver reports.
pub enum Input {
    /// The work that an [`Output`] asked for has finished.
    Completed(Completion),
    /// This node's consensus core has committed the epoch's final block.
    EpochEnded(Box<EpochChangeProof>),
    /// This node's consensus core has a stable checkpoint in this epoch.
    Stable(Epoch, CheckpointCertificate),
    /// This node's consensus core has lost its right to vote.
    BecameObserver,
    /// A message from the ledger of a node whose consensus core is not running.
    FromLedger(Box<FromLedger>),
}

/// Work for the driver, which must start it in order.
pub enum Output {
    /// Sends a request. This cancels any earlier request on the same channel.
    Request(Request),
    /// Closes a channel's connection, and cancels its request.
    Close(Channel),
    /// Queues a message for the ledger.
    ToLedger(ToLedger),
    /// Queues a query for the ledger, behind the messages.
    QueryLedger(LedgerQuery),
    /// Looks up which changes this machine's owner has confirmed.
    QueryConfirmation(ConfirmationQuery),
}

/// A connection to the client port of the node with this consensus key. Copying has a connection of
/// its own, so that large responses do not delay gossip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Channel {
    /// The connection for gossip and status reports.
    Gossip(PublicKey),
    /// The connection for blocks and state.
    Copy(PublicKey),
}

/// A request to another node's client port.
pub struct Request {
    /// The connection to use.
    pub channel: Channel,
    /// The node's `host:port`.
    pub address: String,
    /// The link key that the node must prove, or `None` to accept any node at the address.
    pub link_key: Option<PublicKey>,
    /// The messages to send. Only the last one has a response.
    pub messages: Vec<ToReplica>,
    /// The request fails if no response has arrived after this many microseconds.
    pub timeout_us: u64,
    id: u64,
    verifier: Option<Arc<CopyVerifier>>,
}

impl Request {
    /// Finishes the request with the response and the responder's link key, or with `None` if it
    /// failed. This verifies copied blocks, which is slow but needs no access to the state machine.
    #[must_use]
    pub fn complete(self, response: Option<(ToClient, PublicKey)>) -> Input {
        let answer = match (response, self.verifier, self.messages.last()) {
            (Some((ToClient::News(news), link_key)), None, _) => Answer::Gossip(news, link_key),
            (Some((ToClient::Report { json, .. }, link_key)), None, _) if Some(link_key) == self.link_key => {
                serde_json::from_slice(&json).map_or(Answer::None, Answer::Report)
            }
            (Some((ToClient::Copied(copied), _)), Some(verifier), Some(ToReplica::Copy(request))) => {
                Answer::Copy(verifier.check(request.fetch.as_ref(), *copied))
            }
            _ => Answer::None,
        };
        Outcome::Response { channel: self.channel, id: self.id, answer }.into()
    }
}

/// H29: asks which of the changes that add this machine its owner has confirmed.
pub struct ConfirmationQuery {
    pub(crate) id: u64,
    pub(crate) committee: Committee,
    pub(crate) changes: Vec<Change>,
}

impl ConfirmationQuery {
    /// Finishes the query. `is_confirmed` receives each change and the committee that it changes.
    #[must_use]
    pub fn complete(mut self, is_confirmed: impl Fn(&Change, &Committee) -> bool) -> Input {
        self.changes.retain(|change| is_confirmed(change, &self.committee));
        Outcome::Confirmed(self).into()
    }
}

/// The result of a [`Request`], a [`LedgerQuery`] or a [`ConfirmationQuery`].
pub struct Completion(pub(crate) Box<Outcome>);

pub(crate) enum Outcome {
    Response { channel: Channel, id: u64, answer: Answer },
    Ledger { id: u64, answer: LedgerAnswer },
    Confirmed(ConfirmationQuery),
}

impl From<Outcome> for Input {
    fn from(outcome: Outcome) -> Self {
        Self::Completed(Completion(Box::new(outcome)))
    }
}

/// Another node's response.
pub(crate) enum Answer {
    /// The request failed, or the response was of the wrong kind.
    None,
    /// Gossip, and the link key of the node that sent it.
    Gossip(Box<GossipResponse>, PublicKey),
    Report(PeerReport),
    Copy(CopyAnswer),
}

/// An event for the operator's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// This open change was cancelled, because another one took effect first.
    Cancelled(Digest),
    /// H43: this member has approved this change again, because the member that it removes has
    /// got new keys.
    RemovalKept(Digest),
    /// H20: two different final blocks were proven for one epoch. The text names their signers.
    Fork(String),
    /// The node at this address sent gossip with an invalid item.
    InvalidGossip(String),
    /// H3: the copied blocks produced a different state than on `f + 1` members.
    DifferentState,
    /// H33: this restored replica cannot propose its new keys, for this reason.
    CannotRejoin(String),
    /// H34: this node has approved that the member with this ID gets new keys.
    RejoiningApproved(outvote_types::ReplicaId),
    /// H34: the member with this ID was still running after its key had asked to replace it.
    RejoiningContested(outvote_types::ReplicaId),
    /// H34: this change would replace this running replica, and its own key has approved it.
    OwnPlaceRequested(Digest),
}

/// The outputs that the driver has not taken yet, and the requests in flight.
#[derive(Default)]
pub(crate) struct Outbox {
    pub(crate) outputs: Vec<Output>,
    last_id: u64,
    /// The ID of the latest request on each open channel.
    latest: BTreeMap<Channel, u64>,
}

impl Outbox {
    pub(crate) const fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    pub(crate) fn request(
        &mut self,
        channel: Channel,
        address: &str,
        link_key: Option<PublicKey>,
        messages: Vec<ToReplica>,
        timeout_us: u64,
        verifier: Option<Arc<CopyVerifier>>,
    ) {
        let id = self.next_id();
        let address = address.into();
        self.latest.insert(channel, id);
        let request = Request { channel, address, link_key, messages, timeout_us, id, verifier };
        self.outputs.push(Output::Request(request));
    }

    /// Returns false if the request has been cancelled, although its response was already underway.
    pub(crate) fn is_awaited(&self, channel: Channel, id: u64) -> bool {
        self.latest.get(&channel) == Some(&id)
    }

    /// Closes the selected channels.
    pub(crate) fn close(&mut self, is_selected: impl Fn(Channel) -> bool) {
        let closed = self.latest.extract_if(.., |channel, _| is_selected(*channel));
        self.outputs.extend(closed.map(|(channel, _)| Output::Close(channel)));
    }
}
