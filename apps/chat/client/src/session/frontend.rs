//! The interface through which a session reaches the program that uses it.

use crate::error::Error;
use crate::notice::Notice;
use crate::store::RoomNames;
use outvote_chat_core::{ChatAnswer, ChatOperation};
use outvote_sdk::KeyPair;
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::committee::Committee;
use outvote_sdk::unstable::directory::ClientDir;
use std::pin::Pin;

/// The callbacks of a [`ChatSession`](super::ChatSession).
pub trait Frontend: Send + Sync {
    /// Receives a warning.
    fn notice(&self, notice: &Notice);

    /// Receives the outcome of an operation that an earlier process left in the outbox. The outcome
    /// is `None` if the replicas no longer report it.
    fn outbox_outcome(&self, _operation: &[u8], _outcome: Option<&Outcome>, _names: &RoomNames) {}

    /// Receives the result of an operation that an earlier process left in the send queue.
    fn queue_outcome(
        &self,
        _operation: &ChatOperation,
        result: Result<ChatAnswer, Error>,
        _names: &RoomNames,
    ) {
        if let Err(error) = result {
            self.notice(&Notice::QueuedMessageDropped { reason: error.to_string() });
        }
    }

    /// Returns a future that completes when a write has taken too long. The write then fails as
    /// pending, and stays queued. By default, writes wait forever.
    fn write_deadline(&self) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(std::future::pending())
    }

    /// Returns the consensus key of a replica that runs from this directory. It signs queries if
    /// the directory has no user.
    fn replica_key(&self, _directory: &ClientDir, _committee: &Committee) -> Option<KeyPair> {
        None
    }
}
