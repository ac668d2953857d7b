//! U27: hands texts to the replicas that still run while there is no quorum.
//!
//! A text that is handed over stays in the queue, with an attempt like any other. Once the quorum
//! is back, the usual delivery finds it in the room, or sends it again if it was rejected.

use super::order::Scope;
use crate::e2ee::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::{ChatSession, RollCall};
use crate::store::{Attempt, QueueDir, QueuedOperation};
use outvote_chat_core::sealed::primitives;
use outvote_chat_core::view::{MessageId, Stamp};
use outvote_chat_core::{ChatOperation, ChatQuestion, Content, MAX_NOTIFIED, StoreMessage};
use outvote_sdk::protocol::{Blob, BoundedVec, Nonce, Request, WallTime};
use outvote_sdk::{Digest, PublicKey};
use outvote_util::clock::now_us;
use serde::Deserialize;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a text waits for the texts before it to be handed over.
const TURN_TIMEOUT: Duration = Duration::from_secs(6);
/// The pause before the next attempt, and before the next look at the replicas.
const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// How often a client that stays open checks that its requests are still stored.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);
/// How long the stores get to submit a request by themselves once the quorum is back.
const STORES_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Deserialize)]
struct NextNonce {
    next_nonce: u64,
}

#[derive(Deserialize)]
struct Stored {
    stored: bool,
}

/// Returns the room, the mentioned users and the content of an operation that posts a plain text.
pub(super) fn text_of(
    operation: &ChatOperation,
) -> Option<(&str, BoundedVec<PublicKey, MAX_NOTIFIED>, Content)> {
    match operation {
        ChatOperation::Post { room, text } => Some((room, BoundedVec::default(), Content::text(text))),
        ChatOperation::PostContent { room, notify, content } => {
            // A stamp would replace further fields, such as those of a report.
            let quote = Stamp::read(content).filter(|stamp| stamp.quoted.is_some());
            let is_plain = |read: &Content| {
                let plain = quote.as_ref().map_or_else(|| read.encode(), |stamp| stamp.behind(read));
                matches!(read, Content::Text { .. }) && plain == **content
            };
            Some((room, notify.clone(), Content::read(content).filter(is_plain)?))
        }
        _ => None,
    }
}

/// U3: returns true if an unconfirmed operation cannot change who may read a later text.
fn may_precede_text(operation: &[u8]) -> bool {
    use ChatOperation::{HideMessage, Join, Post, PostContent, RequestKeys, SetEncryptionKey, ShareKeys};
    matches!(
        ChatOperation::decode(operation),
        Ok(Post { .. }
            | PostContent { .. }
            | HideMessage { .. }
            | Join { .. }
            | RequestKeys { .. }
            | ShareKeys { .. }
            | SetEncryptionKey { .. }
            | ChatOperation::EraseText { .. }
            | ChatOperation::SetProfile { .. }
            | ChatOperation::CertifyPoll { .. })
    )
}

impl ChatSession {
    /// Hands a text over if the quorum is missing, after the texts that it must follow. If that
    /// fails, the text waits on this device, and the usual delivery reports any lasting error.
    pub(super) async fn try_hand_over(&self, queue: &QueueDir, own: &QueuedOperation) {
        let end = Instant::now() + TURN_TIMEOUT;
        while text_of(&own.operation).is_some() && Instant::now() < end {
            let roll_call = self.roll_call().await;
            if !roll_call.lacks_quorum() {
                return;
            }
            match self.hand_over_queue(&roll_call, queue, Some(own)).await {
                Ok(0) => sleep(POLL_INTERVAL).await,
                Ok(replicas) => return self.frontend.notice(&Notice::HandedOver { replicas }),
                Err(_) => return,
            }
        }
    }

    /// Hands over the queued texts, up to `own` if given. Returns the number of replicas that store
    /// the whole outbox afterwards, or 0 if `own` is not in it.
    pub(super) async fn hand_over_queue(
        &self,
        roll_call: &RollCall,
        queue: &QueueDir,
        own: Option<&QueuedOperation>,
    ) -> Result<usize, Error> {
        // A text that joined the outbox without reaching a replica would outlive its room key (K8).
        let Some(earlier) = self.unexecuted_requests(roll_call).await? else { return Ok(0) };
        self.require_newest_rules().await?;
        if self.store_requests(roll_call, earlier).await == 0 {
            return Ok(0);
        }
        let mut left: Vec<Scope> = Vec::new();
        for number in
            queue.numbers().into_iter().filter(|number| own.is_none_or(|own| *number < own.number()))
        {
            let Some(seen) = queue.peek(number) else {
                left.extend(queue.contains(number).then_some(Scope::AnyRoom));
                continue;
            };
            let scope = Scope::of(self, &seen.operation, seen.is_unresolved);
            let mut is_done = self.is_handed_over(&seen)?;
            if !is_done
                && !left.iter().any(|earlier| scope.follows(earlier))
                && let Some(queued) = queue.take(number, false).await?
            {
                is_done = self.add_to_outbox(&queued).await.unwrap_or(false);
            }
            left.extend((!is_done).then_some(scope));
        }
        let mut is_included = true;
        if let Some(own) = own {
            let scope = Scope::of(self, &own.operation, own.is_unresolved);
            is_included = self.is_handed_over(own)?
                || !left.iter().any(|earlier| scope.follows(earlier)) && self.add_to_outbox(own).await?;
        }
        let Some(requests) = self.unexecuted_requests(roll_call).await? else { return Ok(0) };
        let replicas = self.store_requests(roll_call, requests).await;
        Ok(if is_included { replicas } else { 0 })
    }

    fn is_handed_over(&self, queued: &QueuedOperation) -> Result<bool, Error> {
        let attempts = queued.attempts();
        Ok(self.sender()?.handed_over()?.iter().any(|operation| {
            matches!(ChatOperation::decode(operation), Ok(ChatOperation::PostContent { content, .. })
                if attempts.iter().any(|attempt| attempt.content == Digest::of(&content)))
        }))
    }

    /// Stamps and encrypts a text, and stores it in the outbox. Returns false if it must wait.
    async fn add_to_outbox(&self, queued: &QueuedOperation) -> Result<bool, Error> {
        // An earlier attempt may still be executed, and only a quorum can tell.
        if text_of(&queued.operation).is_none() || !queued.attempts().is_empty() {
            return Ok(false);
        }
        let device = Device::for_session(self).await?;
        let mut operation = queued.operation.clone();
        device.resolve(&mut operation, queued.is_unresolved).await?;
        let Some((room, notify, text)) = text_of(&operation) else { return Ok(false) };
        // The first key of a room needs the quorum.
        let lacks_key = device.key_state(room).await?.is_none() && device.requires_encryption(room).await?;
        if lacks_key {
            return Ok(false);
        }
        let seen = self.unconfirmed_entries(Some(room)).await?.remove(room).unwrap_or_default();
        let seen: Vec<MessageId> =
            seen.iter().map(|entry| MessageId::of(&entry.key, &entry.content)).collect();
        let mut stamp = Stamp::new(WallTime(now_us()), primitives::random(), &seen);
        if let ChatOperation::PostContent { content, .. } = &operation {
            stamp.quoted = Stamp::read(content).and_then(|earlier| earlier.quoted);
        }
        let content = stamp.behind(&text);
        let (_, sequence) = device.reader.query(&ChatQuestion::Room { room: room.into() }).await?;
        let content = match device.key_state_for_writing(self, room).await? {
            Some(state) => device.encrypt_without_rotating(&state, &content),
            None => Some(content),
        };
        let sender = self.sender()?;
        let may_follow = sender.waiting()?.iter().all(|earlier| may_precede_text(earlier));
        let Some(content) = content.and_then(Blob::new).filter(|_| may_follow) else { return Ok(false) };
        let after = self.dir.origin().number_of(sequence).0;
        queued.record_attempt(Attempt { after, content: Digest::of(&content) })?;
        sender.store_for_hand_over(
            ChatOperation::PostContent { room: room.into(), notify, content }.encode(),
        )?;
        Ok(true)
    }

    /// Returns the outbox's requests that are not executed, or `None` if they cannot be signed now.
    async fn unexecuted_requests(&self, roll_call: &RollCall) -> Result<Option<Vec<Request>>, Error> {
        let sender = self.sender()?;
        // Too few replicas may be running to tell the chat's time, which the signature needs.
        if !roll_call.has_quorum() && !roll_call.lacks_quorum() {
            return Ok(None);
        }
        let query = self.reader().await?.encode_signed(&ChatQuestion::Rules {}).await?;
        let message = StoreMessage::NextNonce { device: sender.key(), query };
        let reported = self.ask_stores::<NextNonce>(roll_call, &[message]).await;
        let nonces: Vec<u64> = reported.into_iter().flatten().map(|response| response.next_nonce).collect();
        let is_vouched =
            |nonce: &&u64| roll_call.includes_honest(nonces.iter().filter(|other| other == nonce).count());
        let Some(next) = nonces.iter().filter(is_vouched).max() else { return Ok(None) };
        let cluster = self.client().await?.committee().committee.cluster_id();
        Ok(sender.sign_unexecuted(&cluster, Nonce(*next))?)
    }

    /// Returns the number of replicas that report storing all of these requests.
    async fn store_requests(&self, roll_call: &RollCall, requests: Vec<Request>) -> usize {
        let messages: Vec<_> =
            requests.into_iter().map(|request| StoreMessage::Store(Box::new(request))).collect();
        let responses = self.ask_stores::<Stored>(roll_call, &messages).await;
        responses.iter().filter(|responses| responses.iter().all(|response| response.stored)).count()
    }

    /// U15: waits while an honest replica stores this device's texts. The stores submit all users'
    /// texts in the order of their arrival, and a request that this device submitted would
    /// overtake.
    pub(super) async fn wait_for_stores(&self) -> Result<(), Error> {
        let mut quorum_since = None;
        while !self.sender()?.handed_over()?.is_empty() {
            let roll_call = self.roll_call().await;
            let requests = self.unexecuted_requests(&roll_call).await?.unwrap_or_default();
            let is_overdue = roll_call.has_quorum()
                && quorum_since.get_or_insert_with(Instant::now).elapsed() > STORES_TIMEOUT;
            if is_overdue
                || requests.is_empty()
                || !roll_call.includes_honest(self.store_requests(&roll_call, requests).await)
            {
                break;
            }
            let end = Instant::now() + REPEAT_INTERVAL;
            sleep(POLL_INTERVAL).await;
            while Instant::now() < end && !self.roll_call().await.has_quorum() {
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }
}
