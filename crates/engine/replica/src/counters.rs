//! Statistics for tests. The replica's behaviour never depends on their values.

use outvote_types::Message;

/// The type of a message between replicas, used as a key for counters. The variants have the order
/// of `Message`'s, so each one's number is the first byte of its frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "each counter counts the message of the same name")]
pub enum MessageType {
    Propose,
    Prepare,
    Commit,
    Certificate,
    Suspect,
    Timeout,
    ViewChange,
    NewView,
    Heartbeat,
    Status,
    Checkpoint,
    Stable,
    Evidence,
    Relay,
    Fetch,
    Data,
    Reminder,
    Pace,
}

impl MessageType {
    /// Returns the type of `message`.
    #[must_use]
    pub const fn of(message: &Message) -> Self {
        match message {
            Message::Propose(_) => Self::Propose,
            Message::Prepare(_) => Self::Prepare,
            Message::Commit(_) => Self::Commit,
            Message::Certificate(_) => Self::Certificate,
            Message::Suspect(_) => Self::Suspect,
            Message::Timeout(_) => Self::Timeout,
            Message::ViewChange(_) => Self::ViewChange,
            Message::NewView(_) => Self::NewView,
            Message::Heartbeat(_) => Self::Heartbeat,
            Message::Status(_) => Self::Status,
            Message::Checkpoint(_) => Self::Checkpoint,
            Message::Stable(_) => Self::Stable,
            Message::Evidence(_) => Self::Evidence,
            Message::Relay(_) => Self::Relay,
            Message::Fetch(_) => Self::Fetch,
            Message::Data(_) => Self::Data,
            Message::Reminder(_) => Self::Reminder,
            Message::Pace(_) => Self::Pace,
        }
    }

    /// Returns the type's name in `snake_case`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Propose => "propose",
            Self::Prepare => "prepare",
            Self::Commit => "commit",
            Self::Certificate => "certificate",
            Self::Suspect => "suspect",
            Self::Timeout => "timeout",
            Self::ViewChange => "view_change",
            Self::NewView => "new_view",
            Self::Heartbeat => "heartbeat",
            Self::Status => "status",
            Self::Checkpoint => "checkpoint",
            Self::Stable => "stable",
            Self::Evidence => "evidence",
            Self::Relay => "relay",
            Self::Fetch => "fetch",
            Self::Data => "data",
            Self::Reminder => "reminder",
            Self::Pace => "pace",
        }
    }
}

/// The number of message types.
const TYPES: usize = MessageType::Pace as usize + 1;

/// Totals since startup, which only increase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Frames received from peers, including malformed ones.
    pub frames_in: u64,
    /// Peer messages that passed verification, by type.
    messages_in: [u64; TYPES],
    /// Signatures verified inline on the consensus thread.
    pub signatures_in_place: u64,
    /// Signatures that failed verification.
    pub signatures_bad: u64,
    /// Client signatures that were not verified here, because their block was endorsed (C20).
    pub signatures_endorsed: u64,
    /// Proposals whose endorsement did not arrive in time, so that they were verified late (C21).
    pub endorsements_missed: u64,
    /// Signatures created with this replica's key.
    pub signatures_made: u64,
    /// Outgoing messages that had to wait for a disk write.
    pub withheld: u64,
}

impl Counters {
    /// Returns how many peer messages of this type passed verification.
    #[must_use]
    pub const fn messages_in(&self, message_type: MessageType) -> u64 {
        self.messages_in[message_type as usize]
    }

    pub(crate) fn message_in(&mut self, message: &Message) {
        let count = &mut self.messages_in[MessageType::of(message) as usize];
        *count = count.saturating_add(1);
    }
}
