//! Fetches a poll's votes, decrypts them, and certifies a closed poll.

use super::poll_result::{PollResult, author_of, poll_text};
use crate::e2ee::Device;
use crate::error::{Error, ErrorKind};
use crate::session::{ChatSession, Reader, unexpected_response};
use outvote_chat_core::sealed::EncryptedMessage;
use outvote_chat_core::view::MessageItem;
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion, EntryView, poll_digest};
use outvote_sdk::unstable::directory::cluster_now_us;
use outvote_util::clock::now_us;

const NO_SUCH_POLL: &str = "no-such-poll";

impl Reader {
    /// G81: fetches and counts the votes of the poll at `index`.
    #[doc(hidden)]
    pub async fn poll(&self, room: &str, index: u64) -> Result<PollResult, Error> {
        let (stored, is_final) = self.stored_poll(room, index).await?;
        let mut entries = self.decrypt(room, stored.clone()).await?;
        let (poll, votes) = entries.split_first_mut().ok_or_else(unexpected_response)?;
        let doubts = Device::of(self).map(|device| device.open_votes(room, &stored[1..], votes));
        let doubts = doubts.unwrap_or_default();
        let mut result = PollResult::count(poll, votes, is_final).ok_or_else(|| {
            Error::rejected(NO_SUCH_POLL, &format!("message {index} is not a poll that this device can read"))
        })?;
        result.is_complete = doubts.unread.is_empty();
        let doubted = doubts.unread.union(&doubts.unverified);
        let doubted = doubted.filter_map(|key| votes.iter().find(|vote| vote.key == *key));
        result.unverified = doubted.map(author_of).collect();
        // An idle chat makes no block that could reach the deadline.
        if let Some(deadline_us) = result.deadline_us().filter(|time_us| !is_final && *time_us <= now_us()) {
            result.has_ended = deadline_us <= cluster_now_us(&self.client).await;
        }
        Ok(result)
    }

    /// Like `poll`, but returns `None` for an entry that G80 treats as an ordinary text.
    #[doc(hidden)]
    pub async fn poll_if_any(&self, room: &str, index: u64) -> Result<Option<PollResult>, Error> {
        match self.poll(room, index).await {
            Err(error) if error.has_code(NO_SUCH_POLL) || error.kind() == ErrorKind::Unsupported => Ok(None),
            result => result.map(Some),
        }
    }

    /// Returns the result if a confirmed message is a poll. Other texts cost no query.
    #[doc(hidden)]
    pub async fn poll_of(&self, room: &str, message: &MessageItem) -> Result<Option<PollResult>, Error> {
        if poll_text(&message.text).is_none() {
            return Ok(None);
        }
        self.poll_if_any(room, message.index).await
    }

    /// Returns a poll's entry followed by all of its votes, exactly as the replicas store them, and
    /// whether a block has reached the deadline.
    async fn stored_poll(&self, room: &str, index: u64) -> Result<(Vec<EntryView>, bool), Error> {
        let mut votes: Vec<EntryView> = Vec::new();
        loop {
            let after = votes.last().map_or(index, |vote| vote.index);
            let query = ChatQuestion::Poll { room: room.into(), index, after };
            let ChatAnswer::Poll { poll, votes: page, total, is_closed } = self.query_signed(&query).await?
            else {
                return Err(unexpected_response());
            };
            let has_advanced = page.first().is_some_and(|vote| vote.index > after);
            votes.extend(page);
            if votes.len() as u64 == total && poll.index == index {
                votes.insert(0, poll);
                return Ok((votes, is_closed));
            }
            if !has_advanced || votes.len() as u64 > total {
                return Err(unexpected_response());
            }
        }
    }
}

impl ChatSession {
    /// G79: returns a closed poll's entry and votes, and the JSON of the receipt that proves them.
    #[doc(hidden)]
    pub async fn certify_poll(&self, room: &str, index: u64) -> Result<(Vec<EntryView>, String), Error> {
        self.sender()?;
        let reader = self.reader().await?;
        let (entries, _) = reader.stored_poll(room, index).await?;
        if entries.iter().any(|entry| EncryptedMessage::is_kind_of(&entry.content)) {
            return Err(Error::invalid_input(
                "the result of an encrypted poll cannot be saved, because nobody could count it without the \
                 room's keys. Open a poll in an unencrypted room if you need a proof",
            ));
        }
        let operation = ChatOperation::CertifyPoll { room: room.into(), index };
        let (sent, request_id) = self.with_deadline(self.submit_with_id(None, &operation)).await?;
        // Votes may have arrived between the first query and the deadline.
        let (entries, _) = self.reader().await?.stored_poll(room, index).await?;
        let digest = entries.iter().fold(None, |earlier, entry| Some(poll_digest(earlier, entry)));
        if digest.map(|digest| ChatAnswer::PollCertified { digest }) != Some(sent.answer) {
            return Err(unexpected_response());
        }
        let receipt = self.client().await?.receipt_with_payloads(request_id, 0, vec![operation.encode()]);
        Ok((entries, receipt.await?.to_json()))
    }
}
