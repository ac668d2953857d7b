//! A stored command's ID and its handle.

use super::PeerError;
use super::commands::SharedCommands;
use outvote_client::{Ending, EntryId, OutboxError, Outcome, Rejected};
use outvote_sdk::client::decode_output;
use outvote_sdk::{CallError, StateMachine};
use outvote_types::Answer;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;
use tokio::sync::oneshot;

/// Identifies a command in the [events](super::Peer::events) of the peer that has queued it, also
/// after a restart.
///
/// Store it with serde, or as text with `to_string` and `parse`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct CommandId(pub(super) EntryId);

impl fmt::Display for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            EntryId::Salt(salt) => f.write_str(&hex::encode(salt)),
            EntryId::Number(number) => f.write_str(&hex::encode(number.to_be_bytes())),
        }
    }
}

impl fmt::Debug for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CommandId({self})")
    }
}

impl FromStr for CommandId {
    type Err = PeerError;

    fn from_str(text: &str) -> Result<Self, PeerError> {
        let bytes = hex::decode(text).map_err(|_| PeerError::InvalidCommandId)?;
        let number = |_| bytes.as_slice().try_into().map(u64::from_be_bytes).map(EntryId::Number);
        let id = bytes.as_slice().try_into().map(EntryId::Salt).or_else(number);
        id.map(Self).map_err(|_| PeerError::InvalidCommandId)
    }
}

impl From<CommandId> for String {
    fn from(id: CommandId) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for CommandId {
    type Error = PeerError;

    fn try_from(text: String) -> Result<Self, PeerError> {
        text.parse()
    }
}

/// A command that [`Peer::queue`](super::Peer::queue) has stored. Dropping this does not cancel the
/// command.
pub struct Queued<M> {
    pub(super) id: CommandId,
    pub(super) finished: oneshot::Receiver<(Ending, Option<Outcome>)>,
    pub(super) commands: SharedCommands,
    pub(super) machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> Queued<M> {
    /// Returns the ID under which the events report the command.
    #[must_use]
    pub const fn id(&self) -> CommandId {
        self.id
    }

    /// Waits until the group has executed the command, and returns its output. If this call returns
    /// a rejection, you need not [`dismiss`](super::Peer::dismiss) it.
    ///
    /// # Errors
    /// Fails if the state machine rejects the command, or with the code `cancelled`. After
    /// [`CallError::Postponed`], the command is sent when the peer is opened again.
    pub async fn output(self) -> Result<M::Output, CallError<M>> {
        let (ending, outcome) = self.finished.await.map_err(|_| CallError::Postponed)?;
        self.commands.send_modify(|commands| commands.on_returned(self.id));
        let answer = match &outcome {
            Some(Outcome::Committed(done)) => done.answer(),
            _ => None,
        };
        answer.map_or_else(|| Err(error_of(&ending)), decode_output)
    }
}

impl<M> fmt::Debug for Queued<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Queued").field("id", &self.id).finish_non_exhaustive()
    }
}

/// Returns the reason why a command with this ending has no output.
pub(super) fn error_of<M: StateMachine>(ending: &Ending) -> CallError<M> {
    let unknown = || CallError::Outbox(OutboxError::OutcomeUnknown);
    match ending {
        Ending::Rejected { code, reason } => {
            let answer = Answer::Refused { code: code.clone(), message: reason.clone() };
            decode_output(&answer).err().unwrap_or_else(unknown)
        }
        Ending::Cancelled => CallError::Rejected(Rejected {
            code: "cancelled".into(),
            reason: "the command was cancelled before it was sent".into(),
        }),
        Ending::Executed | Ending::Unknown => unknown(),
    }
}
