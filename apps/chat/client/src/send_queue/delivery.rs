//! Sends each room's operations in the order in which they were issued, exactly once, and encrypted
//! if the room is.

use super::busy::explain_busy;
use super::hand_over::text_of;
use super::order::Scope;
use super::retry::{Persistence, RETRY_DELAY, is_temporary, retry};
use crate::e2ee::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::{ChatSession, Sent, unexpected_response};
use crate::store::{Keyring, QueueDir, QueuedOperation, ReplyId, UNSENT};
use outvote_chat_core::sealed::is_random_name;
use outvote_chat_core::{Access, ChatAnswer, ChatOperation};
use outvote_sdk::protocol::Sequence;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// If connecting fails within this time, as it does for a stopped demo, the operation is not
/// queued.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(1_200);

/// Returns true if the operation can be sent unchanged, whatever has happened in its room
/// meanwhile.
fn needs_no_queue(operation: &ChatOperation, keyring: &Keyring) -> bool {
    use ChatOperation::{Admit, CreateRoom, CreateTicket, Invite, Post, PostBlob, PostContent, RenameRoom};
    let Some(room) = operation.room() else { return true };
    let is_public = keyring.is_public(room);
    let is_known = keyring.read(|data| data.rooms.contains_key(room));
    match operation {
        CreateRoom { .. } => !(is_known && is_random_name(room)),
        Admit { .. } | CreateTicket { .. } => false,
        Post { .. } | PostContent { .. } | PostBlob { .. } | Invite { .. } | RenameRoom { .. } => is_public,
        // An unknown name may be an encrypted room's title, which must never appear in a block.
        _ => is_public || is_known,
    }
}

/// Waits until everything now in the outbox has an outcome, so that any pending removal of a member
/// has taken effect.
pub(crate) async fn flush(session: &ChatSession) -> Result<(), Error> {
    Box::pin(session.wait_for_stores()).await?;
    let sender = session.sender()?;
    let before = sender.waiting()?;
    if !before.is_empty() {
        session.early.discard();
    }
    // Poll, because `Sender::flush` skips requests that other tasks are handling.
    let is_left = || Ok::<_, Error>(sender.waiting()?.iter().any(|operation| before.contains(operation)));
    while is_left()? {
        Box::pin(session.wait_until_writable()).await;
        sender.flush().await?;
        if is_left()? {
            sleep(RETRY_DELAY).await;
        }
    }
    Ok(())
}

impl ChatSession {
    pub(crate) fn queue(&self) -> Result<QueueDir, Error> {
        Ok(QueueDir(self.user_file(UNSENT)?))
    }

    /// Like [`ChatSession::send`], but returns only the result and the number of its block.
    pub async fn execute(&self, operation: &ChatOperation) -> Result<(ChatAnswer, Sequence), Error> {
        self.send(operation).await.map(|sent| (sent.answer, sent.sequence))
    }

    /// Like [`ChatSession::send_without_deadline`], but also fails as pending at the frontend's
    /// deadline.
    pub async fn send(&self, operation: &ChatOperation) -> Result<Sent, Error> {
        // The deadline's first note says that the operation is saved, so this must not delay that.
        self.sender()?;
        self.must_wait(operation).await;
        self.with_deadline(Box::pin(self.send_without_deadline(operation))).await
    }

    /// Returns true for a text that cannot be confirmed now, but may be handed over.
    async fn must_wait(&self, operation: &ChatOperation) -> bool {
        text_of(operation).is_some() && self.roll_call().await.lacks_quorum()
    }

    /// Saves an operation to disk, and sends it after its room's queued ones. It is encrypted if
    /// the room is.
    ///
    /// If the error's remedy is [`Remedy::SendQueued`](crate::Remedy::SendQueued), the operation is
    /// saved. Call [`ChatSession::send_queued`] instead of sending it again.
    pub async fn send_without_deadline(&self, operation: &ChatOperation) -> Result<Sent, Error> {
        self.sender()?;
        let queue = self.queue()?;
        let keyring = self.keyring()?;
        if queue.numbers().is_empty()
            && keyring.as_ref().is_none_or(|keyring| needs_no_queue(operation, keyring))
            && !self.must_wait(operation).await
        {
            let sent = self.submit(None, operation).await?;
            if let ChatOperation::CreateRoom { room, access: Access::Public } = operation
                && let Some(keyring) = keyring
            {
                keyring.record_public(room);
            }
            return Ok(sent);
        }
        self.send_through_queue(operation).await
    }

    /// Queues an operation, and waits for its outcome. A retryable error means that the operation
    /// was not sent and is not queued, so the caller can repeat the call.
    pub(crate) async fn send_through_queue(&self, operation: &ChatOperation) -> Result<Sent, Error> {
        let sender = self.sender()?;
        let queue = self.queue()?;
        timeout(CONNECT_TIMEOUT, sender.client()).await.ok().transpose()?;
        let is_unresolved = operation.room().is_some_and(|room| self.is_unresolved(room));
        let queued = match queue.push(operation, is_unresolved, None) {
            Err(error) if !error.is_usage_error() => {
                self.frontend.notice(&Notice::RequestNotSaved { reason: error.to_string() });
                QueuedOperation::in_memory(operation, is_unresolved)
            }
            queued => queued?,
        };
        self.send_in_turn(&queue, queued).await
    }

    /// Sends an operation after its room's queued ones, for a caller that keeps its own record.
    pub(crate) async fn send_unsaved(&self, operation: &ChatOperation) -> Result<Sent, Error> {
        self.send_in_turn(&self.queue()?, QueuedOperation::in_memory(operation, false)).await
    }

    /// Sends a reply unless one with the same ID was sent or queued before, and returns its index.
    pub(crate) async fn send_reply(&self, operation: &ChatOperation, id: ReplyId) -> Result<u64, Error> {
        let queue = self.queue()?;
        // If an earlier process queued this reply, sending the queue turns it into a record.
        self.send_before(&queue, u64::MAX, Some(&Scope::of(self, operation, false))).await?;
        if let Some(index) = queue.sent_reply(&id)? {
            return Ok(index);
        }
        let queued = queue.push(operation, false, Some(id))?;
        self.send_in_turn(&queue, queued).await?.posted_index()
    }

    /// Sends all queued operations, without a deadline.
    pub async fn send_queued(&self) -> Result<(), Error> {
        self.send_queued_for(None).await
    }

    /// Sends the operations that earlier processes have left, if there are any. Without a quorum,
    /// it hands the texts among them to the replicas that still run, and does not wait for an
    /// outcome. While the chat is upgrading, they stay queued.
    pub async fn send_or_hand_over_queued(&self) -> Result<(), Error> {
        let queue = self.queue()?;
        if queue.numbers().is_empty() && self.sender()?.waiting()?.is_empty() {
            return Ok(());
        }
        let roll_call = self.roll_call().await;
        if roll_call.has_quorum() && self.is_upgrading().await? {
            self.frontend.notice(&Notice::Upgrading);
            Ok(())
        } else if roll_call.has_quorum() {
            self.send_queued().await
        } else {
            self.hand_over_queue(&roll_call, &queue, None).await.map(drop)
        }
    }

    /// Like [`ChatSession::send_queued`], but waits only for the operations of `room` if given.
    pub(crate) async fn send_queued_for(&self, room: Option<&str>) -> Result<(), Error> {
        let scope = room.map(|room| Scope::Room(room.into(), None));
        self.send_before(&self.queue()?, u64::MAX, scope.as_ref()).await?;
        if self.sender()?.waiting()?.is_empty() { Ok(()) } else { flush(self).await }
    }

    /// Returns true if `room` is an unresolved name, which may turn out to be an encrypted room's
    /// title.
    pub fn is_unresolved(&self, room: &str) -> bool {
        self.unresolved_rooms.lock().unwrap_or_else(PoisonError::into_inner).contains(room)
    }

    pub(super) async fn send_in_turn(
        &self,
        queue: &QueueDir,
        queued: QueuedOperation,
    ) -> Result<Sent, Error> {
        let scope = Scope::of(self, &queued.operation, queued.is_unresolved);
        Box::pin(self.try_hand_over(queue, &queued)).await;
        let sent = match self.send_before(queue, queued.number(), Some(&scope)).await {
            Ok(()) => retry(self, Persistence::UntilCommitted, || self.try_deliver(&queued)).await,
            Err(error) => Err(error),
        };
        record_if_reply(queue, &queued, &sent)?;
        // The caller may repeat a call that fails, so no error may leave the operation queued, and
        // a failure to remove it may not hide that it was committed.
        retry(self, Persistence::UntilCommitted, || async { queued.remove() }).await?;
        sent
    }

    /// Tries to send the operations before position `end`. Returns once those that `next` must
    /// follow are sent, or all of them if `next` is `None`.
    async fn send_before(&self, queue: &QueueDir, end: u64, next: Option<&Scope>) -> Result<(), Error> {
        let mut numbers = queue.numbers();
        let mut reported = BTreeSet::new();
        let mut attempted = BTreeMap::new();
        numbers.retain(|number| *number < end);
        loop {
            let mut left: Vec<Scope> = Vec::new();
            for &number in &numbers {
                let scope =
                    queue.peek(number).map(|queued| Scope::of(self, &queued.operation, queued.is_unresolved));
                let scope = scope.unwrap_or(Scope::AnyRoom);
                let waits = next.is_some_and(|next| next.follows(&scope));
                if !left.iter().any(|earlier| scope.follows(earlier))
                    && let Some(queued) = queue.take(number, waits).await?
                {
                    let was_attempted = *attempted.entry(number).or_insert(!queued.attempts().is_empty());
                    match self.try_deliver(&queued).await {
                        Err(error) if is_temporary(&error) => {
                            if error.is_retryable()
                                && !error.is_pending()
                                && reported.insert(error.to_string())
                            {
                                self.frontend.notice(&Notice::Retrying { reason: error.to_string() });
                            }
                        }
                        sent => self.conclude(queue, &queued, sent, was_attempted)?,
                    }
                }
                left.extend(queue.contains(number).then_some(scope));
            }
            if !left.iter().any(|earlier| next.is_none_or(|next| next.follows(earlier))) {
                return Ok(());
            }
            sleep(RETRY_DELAY).await;
        }
    }

    /// Removes an operation that an earlier sender left queued, and reports its outcome.
    fn conclude(
        &self,
        queue: &QueueDir,
        queued: &QueuedOperation,
        sent: Result<Sent, Error>,
        was_attempted: bool,
    ) -> Result<(), Error> {
        let operation = &queued.operation;
        let removed = record_if_reply(queue, queued, &sent).and_then(|()| queued.remove());
        // If the operation had reached the outbox unchanged, the outbox has already reported its
        // outcome.
        let is_encrypted = operation.room().is_some_and(|room| self.is_encrypted(room));
        let is_post = matches!(operation, ChatOperation::Post { .. } | ChatOperation::PostContent { .. });
        if !was_attempted || is_encrypted && (is_post || sent.is_ok()) {
            self.frontend.queue_outcome(operation, sent.map(|sent| sent.answer), &self.room_names());
        }
        removed
    }

    async fn try_deliver(&self, queued: &QueuedOperation) -> Result<Sent, Error> {
        let deliver = async {
            flush(self).await?;
            Box::pin(self.wait_for_upgrade()).await?;
            Device::for_session(self).await?.attempt(self, queued).await
        };
        explain_busy(self, Box::pin(deliver)).await
    }
}

/// Records a committed reply. Call this before removing it from the queue, so that no crash leaves
/// it both unrecorded and absent from the queue.
fn record_if_reply(
    queue: &QueueDir,
    queued: &QueuedOperation,
    sent: &Result<Sent, Error>,
) -> Result<(), Error> {
    match (&queued.reply, sent) {
        (Some(reply), Ok(sent)) => queue.record_reply(reply, sent.posted_index()?),
        _ => Ok(()),
    }
}

impl Sent {
    /// Returns the index of the message that the operation posted.
    pub(crate) fn posted_index(&self) -> Result<u64, Error> {
        match self.answer {
            ChatAnswer::Posted { index, .. } => Ok(index),
            _ => Err(unexpected_response()),
        }
    }
}
