//! Tracks the user's outgoing messages until they appear in their room. A retry resends the same
//! signed request, so a message is never posted twice.

use serde::Serialize;

/// The delivery status of an outgoing message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum DeliveryStatus {
    /// The message is being sent.
    Sending,
    /// No response has arrived yet. The client is retrying, and the message may still be committed.
    Waiting,
    /// The message was committed.
    Agreed {
        /// The message's index in its room.
        index: u64,
    },
    /// The cluster rejected the message.
    Refused {
        /// The reason for the rejection.
        reason: String,
    },
}

/// An outgoing message that is not yet shown in its room's timeline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Outgoing {
    /// An ID that is unique within this outbox.
    pub id: u64,
    /// The destination room.
    pub room: String,
    /// The message's text.
    pub text: String,
    /// The message's delivery status.
    #[serde(flatten)]
    pub sending: DeliveryStatus,
}

/// The outbox's capacity. When it is full, the oldest committed or rejected message is dropped.
const MESSAGES_MAX: usize = 100;

/// The user's outgoing messages, in the order in which they were written.
#[derive(Clone, Debug, Default)]
pub struct Outbox {
    messages: Vec<Outgoing>,
    last: u64,
}

impl Outbox {
    /// Adds a message that is being sent, and returns its ID.
    pub fn add(&mut self, room: &str, text: &str) -> u64 {
        self.last += 1;
        let id = self.last;
        let room = room.into();
        let text = text.into();
        if self.messages.len() >= MESSAGES_MAX
            && let Some(decided) = self.messages.iter().position(|message| !message.is_open())
        {
            self.messages.remove(decided);
        }
        self.messages.push(Outgoing { id, room, text, sending: DeliveryStatus::Sending });
        id
    }

    /// Updates a message's delivery status. The status of a committed or rejected message is final.
    pub fn learn(&mut self, id: u64, sending: DeliveryStatus) {
        let message = self.messages.iter_mut().find(|message| message.id == id);
        if let Some(message) = message.filter(|message| message.is_open()) {
            message.sending = sending;
        }
    }

    /// Removes the committed messages with an index below `next`, which the room's timeline now
    /// shows. Removing them earlier would make them disappear briefly.
    pub fn settle(&mut self, room: &str, next: u64) {
        self.messages.retain(|message| {
            let is_shown = matches!(message.sending, DeliveryStatus::Agreed { index } if index < next);
            message.room != room || !is_shown
        });
    }

    /// Removes a rejected or committed message. A pending message is kept.
    pub fn dismiss(&mut self, id: u64) {
        self.messages.retain(|message| message.id != id || message.is_open());
    }

    /// Returns a room's outgoing messages, which clients show below its timeline.
    pub fn of_room<'a>(&'a self, room: &'a str) -> impl DoubleEndedIterator<Item = &'a Outgoing> {
        self.messages.iter().filter(move |message| message.room == room)
    }

    /// Returns the outgoing messages of all rooms.
    #[must_use]
    pub fn messages(&self) -> &[Outgoing] {
        &self.messages
    }
}

impl Outgoing {
    /// Returns true if the message's status has not changed since it was added.
    #[must_use]
    pub fn is_sending(&self) -> bool {
        self.sending == DeliveryStatus::Sending
    }

    /// Returns true if the message is still pending, that is, neither committed nor rejected.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        matches!(self.sending, DeliveryStatus::Sending | DeliveryStatus::Waiting)
    }
}
