//! Submits operations unchanged through the user's outbox, which executes each exactly once.

use super::chat_session::ChatSession;
use super::freshness::FRESHNESS_LIMIT;
use super::responses::{complete_outcome, parse_answer, unexpected_response};
use crate::error::{Error, Remedy};
use crate::notice::{Notice, UPGRADING};
use crate::store::{QueueDir, UNSENT};
use outvote_chat_core::sealed::EncryptedMessage;
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{ChatAnswer, ChatOperation, explain_rejection};
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::client::{OutboxEvent, RequestId};
use outvote_sdk::protocol::Sequence;
use outvote_sdk::unstable::directory::{Error as DirError, Sender, settled};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use std::path::Path;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

/// The outcomes of earlier operations that were pending for less than this are not reported.
const REPORT_AFTER: Duration = Duration::from_secs(2);

/// A committed operation.
#[non_exhaustive]
pub struct Sent {
    /// The operation's result.
    pub answer: ChatAnswer,
    /// The block that contains the operation.
    pub sequence: Sequence,
    /// The operation's bytes as they appear in the block.
    pub payload: Vec<u8>,
}

/// Returns true for operations that the encryption layer generated. Their outcomes are not
/// reported, because the user hears about the operation that they asked for instead.
fn is_internal(operation: &[u8]) -> bool {
    use ChatOperation::{
        Admit, DropFile, PostBlob, PostContent, RequestKeys, ReserveBlob, RotateKey, SetEncryptionKey,
        ShareKeys,
    };
    match ChatOperation::decode(operation) {
        Ok(PostContent { content, .. } | PostBlob { content, .. }) => EncryptedMessage::is_kind_of(&content),
        Ok(
            Admit { .. }
            | RotateKey { .. }
            | RequestKeys { .. }
            | ShareKeys { .. }
            | SetEncryptionKey { .. }
            | ReserveBlob { .. }
            | DropFile { .. },
        ) => true,
        Ok(ChatOperation::HideMessage { index: u64::MAX, .. }) => true,
        _ => false,
    }
}

/// Returns an operation that consumes its nonce, and is always rejected.
pub(super) fn substitute(room: Option<&str>) -> ChatOperation {
    ChatOperation::HideMessage { room: room.unwrap_or_default().into(), index: u64::MAX }
}

/// K8: returns a substitute for a stale encrypted message. Replicas would also reject the message
/// if a member has left since, but a lying replica could pass it on to that member.
fn expired_substitute(operation: &[u8]) -> Option<Vec<u8>> {
    match ChatOperation::decode(operation) {
        Ok(
            ChatOperation::PostContent { room, content, .. } | ChatOperation::PostBlob { room, content, .. },
        ) if EncryptedMessage::is_kind_of(&content) => Some(substitute(Some(&room)).encode()),
        _ => None,
    }
}

/// Records in the queue directory `queue` that an operation from the outbox was rejected.
fn record_rejection(queue: &Path, operation: &[u8]) {
    if let Ok(ChatOperation::PostContent { content, .. }) = ChatOperation::decode(operation) {
        QueueDir(queue.into()).record_rejection(&Digest::of(&content));
    }
}

impl ChatSession {
    /// Returns this device's public signing key. Fails if there is no user.
    pub fn device_key(&self) -> Result<PublicKey, Error> {
        Ok(self.sender()?.key())
    }

    /// Returns the name under which the directory stores the user's key. Fails if there is no user.
    pub fn user_name(&self) -> Result<String, Error> {
        Ok(self.sender()?.name().into())
    }

    /// Deletes the user's key. Call this only if it is certain that no name was registered for the
    /// key, because that name would be lost forever.
    pub fn delete_unregistered_key(&self) -> Result<(), Error> {
        self.sender().map(|sender| sender.forget_identity())
    }

    /// Returns the sender that submits requests as the current user. Fails if there is no user.
    pub(crate) fn sender(&self) -> Result<Arc<Sender>, Error> {
        if let Some(sender) = self.sender.get() {
            return Ok(Arc::clone(sender));
        }
        // Check for a cluster first: in a directory without one, an error about a missing name
        // would mislead.
        self.dir.committee_path()?;
        let identity = self.identity()?;
        let person = self.stored_person().unwrap_or(identity.keys.public_key());
        let frontend = Arc::clone(&self.frontend);
        let keyring = self.keyring()?;
        let queue = self.user_file(UNSENT)?;
        let user = identity.name.clone();
        let on_event = move |event: OutboxEvent<'_>| match event {
            OutboxEvent::Delivered { operation, outcome, waited } if waited >= REPORT_AFTER => {
                if matches!(outcome, Some(Outcome::Rejected(_))) {
                    record_rejection(&queue, operation);
                }
                if !is_internal(operation) {
                    let mut outcome = outcome.cloned();
                    outcome.iter_mut().for_each(|outcome| complete_outcome(&person, operation, outcome));
                    if let Some(Outcome::Rejected(rejection)) = &mut outcome {
                        rejection.reason = explain_rejection(&rejection.code, &rejection.reason);
                    }
                    let names = keyring.as_ref().map(|keyring| keyring.room_names()).unwrap_or_default();
                    frontend.outbox_outcome(operation, outcome.as_ref(), &names);
                }
            }
            OutboxEvent::Locked => frontend.notice(&Notice::Locked { user: user.clone() }),
            OutboxEvent::NotWritten(error) => {
                frontend.notice(&Notice::RequestNotSaved { reason: error.to_string() })
            }
            _ => {}
        };
        let sender = Sender::new(&self.dir, identity, self.connection.get().cloned(), on_event)?;
        let sender = Arc::new(
            sender.completing(person, complete_outcome).expiring(FRESHNESS_LIMIT, expired_substitute),
        );
        Ok(Arc::clone(self.sender.get_or_init(|| sender)))
    }

    /// Awaits a write, and fails as pending at the [frontend's
    /// deadline](super::Frontend::write_deadline).
    pub async fn with_deadline<T>(&self, write: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        let sender = self.sender()?;
        // Keep the write alive until the error is built, so that its queue entry stays locked.
        let mut write = std::pin::pin!(write);
        tokio::select! {
            biased;
            result = &mut write => result,
            () = self.frontend.write_deadline() => {
                let error = if self.was_upgrading() {
                    DirError::Queued { reason: UPGRADING.into() }
                } else {
                    sender.timeout_error().await
                };
                Err(self.explain(error.into()))
            }
        }
    }

    /// Submits an operation that involves no encrypted room, additionally signed by `author` if
    /// given. Returns its result and the number of its block.
    pub async fn execute_plain(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Error> {
        let sent = self.with_deadline(self.submit(author, operation)).await?;
        Ok((sent.answer, sent.sequence))
    }

    /// Passes an operation to the outbox unchanged, and waits for the result without a deadline.
    pub(crate) async fn submit(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<Sent, Error> {
        self.submit_with_id(author, operation).await.map(|(sent, _)| sent)
    }

    /// Like `submit`, and also returns the ID with which the receipt can be fetched.
    pub(crate) async fn submit_with_id(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<(Sent, RequestId), Error> {
        let device = if author.is_none() { self.default_author(operation)? } else { None };
        let author = author.or(device.as_deref());
        let payload = operation.encode();
        let ready = Box::pin(self.wait_until_writable());
        let finished = self.sender()?.submit_by(author, payload.clone(), ready).await.and_then(settled);
        // A new message changes nothing that was asked early. A rejection shows that something has.
        let is_message = matches!(operation, ChatOperation::Post { .. } | ChatOperation::PostContent { .. });
        if !is_message || finished.is_err() {
            self.early.discard();
        }
        let (request_id, committed) = finished.map_err(|error| self.explain(error.into()))?;
        let answer = committed.answer().ok_or_else(unexpected_response)?;
        let answer = parse_answer(answer).map_err(|error| self.explain(error))?;
        Ok((Sent { answer, sequence: committed.sequence, payload }, request_id))
    }

    /// G37: returns this device's key if the operation needs an author's signature.
    fn default_author(&self, operation: &ChatOperation) -> Result<Option<Arc<KeyPair>>, Error> {
        Ok(if operation.needs_author_signature() { Some(self.identity()?.keys) } else { None })
    }

    /// Replaces the keys in a rejection with the names that they were resolved from, and adds the
    /// remedy for a request that is still queued.
    pub(super) fn explain(&self, error: Error) -> Error {
        let Some(sender) = self.sender.get() else { return error };
        if error.is_queued() {
            let directory = self.dir.path().into();
            let user = sender.name().into();
            return error.with_remedy(Remedy::SendQueued {
                directory,
                user,
                is_default_user: self.name.is_none(),
            });
        }
        error.map_reason(|reason| {
            let mut names = self.resolved_names.lock().unwrap_or_else(PoisonError::into_inner).clone();
            names.entry(sender.key()).or_insert_with(|| sender.name().into());
            names.iter().fold(reason.to_owned(), |reason, (key, name)| {
                reason.replace(&format!("the key {}", key.to_hex()), &escape_name(name))
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Arc, ChatOperation, ChatSession, Digest, Notice};
    use crate::session::Frontend;
    use outvote_chat_core::Opens;
    use outvote_sdk::protocol::WallTime;
    use outvote_sdk::unstable::directory::ClientDir;

    struct Silent;

    impl Frontend for Silent {
        fn notice(&self, _: &Notice) {}
    }

    // G37
    #[test]
    fn the_device_is_the_default_author_only_if_the_rules_store_the_signature() {
        let folder = tempfile::tempdir().unwrap();
        let dir = ClientDir::new(folder.path());
        let device = dir.identities().load_or_create("ada").unwrap().0.keys.public_key();
        let session = ChatSession::new(dir, None, Arc::new(Silent));
        let author = |operation: &ChatOperation| {
            session.default_author(operation).unwrap().map(|keys| keys.public_key())
        };
        let link = |previous| ChatOperation::CreateTicket {
            key: device,
            opens: Opens::Room { room: "plans".into(), previous, first_key: 0, uses: 1 },
            until: WallTime(1),
            label: String::new(),
        };
        let previous = Digest::of(b"rotation");
        for operation in [
            ChatOperation::SetEncryptionKey { key: [1; 32], version: 1 },
            ChatOperation::Admit { room: "plans".into(), previous, person: device, list: 0, first_key: 1 },
            link(previous),
        ] {
            assert_eq!(author(&operation), Some(device));
        }
        assert_eq!(author(&link(Digest::ZERO)), None);
        assert_eq!(author(&ChatOperation::Join { room: "plans".into() }), None);
    }
}
