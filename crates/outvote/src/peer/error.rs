//! The error type of a peer.

use super::GroupKind;
use crate::setup::SetupError;
use outvote_client::{ClientError, OutboxError};
use outvote_node::{ChangeRejection, NodeError};
use outvote_types::PublicKey;
use std::sync::Arc;

/// The reason why a call of a [`Peer`](super::Peer) has failed, or why its events have ended.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PeerError {
    /// The peer has not founded or joined a group yet.
    #[error("this peer has no group yet; found one, or join one with an invitation")]
    NotJoined,
    /// The peer has stopped.
    #[error("this peer has stopped; open it again")]
    Stopped,
    /// The directory was created with this other key.
    #[error("the directory belongs to the key {}; pass that key, or choose another directory", .0.to_hex())]
    OtherKey(PublicKey),
    /// The directory or the cursor belongs to another group.
    #[error("the directory or the cursor belongs to another group; keep separate ones for each group")]
    OtherGroup,
    /// The text is not a card.
    #[error("the text is not a complete card; ask its sender for it again")]
    InvalidText,
    /// The text is not a command's ID.
    #[error("the text is not a command's ID; pass the exact text that `CommandId::to_string` returned")]
    InvalidCommandId,
    /// The invitation is for a group of this kind, which is not the expected one.
    #[error("the group has the unexpected kind {0:?}; ask its founder why, or pass that kind to `join_as`")]
    OtherKind(GroupKind),
    /// This number of cards is too small for a group that tolerates a liar.
    #[error(
        "too few cards to outvote a liar: {0}; pass at least 4, including your own if you vote, or use \
         `GroupKind::CrashTolerant` if the voters trust each other"
    )]
    TooFewCards(usize),
    /// The invitation or the card gives a vote to this person, who is not among the expected
    /// voters, or has not signed for that replica.
    #[error("the group has the unknown voter {}; check with your friends who that is", .0.to_hex())]
    UnknownVoter(PublicKey),
    /// This person was expected to have a vote, but has none.
    #[error("{} is not among the group's voters; check the list of voters", .0.to_hex())]
    NotAVoter(PublicKey),
    /// This person would have more than one vote.
    #[error("{} would have two votes; give each person only one", .0.to_hex())]
    TwoVotes(PublicKey),
    /// This person cannot be removed from the members, because she has a vote.
    #[error("{} has a vote, and therefore all data; propose to take that vote first", .0.to_hex())]
    HasVote(PublicKey),
    /// The state machine lets everybody read, so its group cannot have a list of members.
    #[error("the state machine is public; leave `PRIVATE` and `IDENTIFIES_CALLERS` at their defaults")]
    NotPrivate,
    /// The group has rejected a change of its members, for this reason.
    #[error("the members were not changed: {0}")]
    Members(String),
    /// The rules for changing the voters do not allow this.
    #[error(transparent)]
    Change(#[from] ChangeRejection),
    /// The group has rejected the query for the changes, for this reason.
    #[error("the group has rejected the query for changes: {0}")]
    Query(String),
    /// The directory or the backup cannot be used.
    #[error(transparent)]
    Setup(#[from] SetupError),
    /// The file with the unconfirmed commands cannot be read or written.
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    /// A request to the voters has failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The peer's replica could not start or has failed, for example because its disk is full.
    #[error(transparent)]
    Replica(Arc<NodeError>),
}

impl From<NodeError> for PeerError {
    fn from(error: NodeError) -> Self {
        Self::Replica(Arc::new(error))
    }
}
