//! A message in a room.

use super::handle::Handle;
use crate::error::{Error, ErrorKind};
use crate::internal::poll_text;
use crate::store::ReplyId;
use outvote_chat_core::view::MessageItem;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A message in a room. In an encrypted room, it has been decrypted and its author's signature has
/// been verified.
pub struct Message {
    handle: Arc<Handle>,
    /// The name under which the replicas know the room.
    room: String,
    room_id: String,
    item: MessageItem,
    is_poll: bool,
    /// For a message from the event stream, the numbers that make its replies idempotent.
    replies: Option<Mutex<ReplyNumbers>>,
}

/// Numbers the replies to one event.
#[derive(Default)]
struct ReplyNumbers {
    next: u32,
    /// The replies that failed, but may be queued or posted. The next calls continue them.
    interrupted: BTreeSet<u32>,
}

impl ReplyNumbers {
    fn take(&mut self) -> u32 {
        self.interrupted.pop_first().unwrap_or_else(|| {
            let number = self.next;
            self.next = number.saturating_add(1);
            number
        })
    }
}

impl Message {
    pub(super) fn from_history(handle: Arc<Handle>, room: String, item: MessageItem, is_poll: bool) -> Self {
        let room_id = handle.session.room_names().unambiguous_id(&room);
        Self { handle, room, room_id, item, is_poll, replies: None }
    }

    pub(super) fn from_event(handle: Arc<Handle>, room: String, item: MessageItem, is_poll: bool) -> Self {
        Self { replies: Some(Mutex::default()), ..Self::from_history(handle, room, item, is_poll) }
    }

    /// Returns the [ID](crate::Room::id) of the message's room, which
    /// [`ChatClient::send`](crate::ChatClient::send) accepts.
    #[must_use]
    pub fn room_id(&self) -> &str {
        &self.room_id
    }

    /// Returns the message's position in its room. The room ID and the index identify a message.
    #[must_use]
    pub const fn index(&self) -> u64 {
        self.item.index
    }

    /// Returns the author's name, which is unique in the chat and never changes.
    #[must_use]
    pub fn author(&self) -> &str {
        &self.item.author
    }

    /// Returns the text, the caption of a file, or the question and the choices of a poll.
    #[must_use]
    pub fn text(&self) -> &str {
        poll_text(&self.item.text).filter(|_| self.is_poll).unwrap_or(&self.item.text)
    }

    /// Returns true if the message is a poll. Pass its room ID and index to
    /// [`ChatClient::poll`](crate::ChatClient::poll) for the choices and the result.
    #[must_use]
    pub const fn is_poll(&self) -> bool {
        self.is_poll
    }

    /// Returns the time at which the replicas committed the message.
    #[must_use]
    pub fn time(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_micros(self.item.time_us)
    }

    /// Returns the index of the message to which this one replies.
    #[must_use]
    pub const fn in_reply_to(&self) -> Option<u64> {
        self.item.reply
    }

    /// Replies to this message, and returns the index of the reply. It waits like
    /// [`ChatClient::send`](crate::ChatClient::send).
    ///
    /// For a message from [`Events`](crate::Events), the reply is idempotent across restarts. If
    /// the message is delivered again after a crash, the first call returns the first reply from
    /// before the crash instead of posting another, even if the text differs. The same holds for
    /// the second call and the second reply, and so on.
    ///
    /// It is also safe to call this again after an error such as a full disk. If the failed call
    /// had already queued or posted its reply, the next call returns that reply.
    ///
    /// # Errors
    /// Fails if the text is empty or too long, if the reply cannot be saved, or if the chat rejects
    /// it, for example because the user is muted. A bot should log a
    /// [rejection](Error::is_rejection) and continue. If it exits instead, it receives the same
    /// message after every restart.
    pub async fn reply(&self, text: impl Into<String>) -> Result<u64, Error> {
        let number = self.reply_numbers().map(|mut numbers| numbers.take());
        let sent = self.send_reply(text.into(), number).await;
        let is_final = |error: &Error| error.is_rejection() || error.kind() == ErrorKind::InvalidInput;
        if sent.as_ref().is_err_and(|error| !is_final(error))
            && let Some(mut numbers) = self.reply_numbers()
        {
            numbers.interrupted.extend(number);
        }
        sent.map_err(|error| self.handle.with_room_names(error))
    }

    fn reply_numbers(&self) -> Option<MutexGuard<'_, ReplyNumbers>> {
        self.replies.as_ref().map(|numbers| numbers.lock().unwrap_or_else(PoisonError::into_inner))
    }

    async fn send_reply(&self, text: String, number: Option<u32>) -> Result<u64, Error> {
        let operation = self.handle.compose(&self.room, text, Some(self.index())).await?;
        let session = &self.handle.session;
        match number {
            Some(number) => {
                session.send_reply(&operation, ReplyId::new(&self.room, self.index(), number)).await
            }
            None => session.send_through_queue(&operation).await?.posted_index(),
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Message")
            .field("room_id", &self.room_id)
            .field("index", &self.index())
            .field("author", &self.author())
            .field("text", &self.text())
            .finish_non_exhaustive()
    }
}
