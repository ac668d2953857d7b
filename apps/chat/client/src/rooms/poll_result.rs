//! The result of a poll.

use outvote_chat_core::view::tally;
use outvote_chat_core::{EntryView, OLD_POLL_ENDING, PersonName, PollChoice, PollContent};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A poll and its votes, which this client has counted itself.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PollResult {
    /// The index of the poll's message in its room.
    pub index: u64,
    /// The user who opened the poll.
    pub author: PersonName,
    /// The question.
    pub question: String,
    /// The choices, in the poll's order.
    pub choices: Vec<ChoiceResult>,
    /// The time from which votes are rejected.
    pub deadline: Option<SystemTime>,
    /// True if the deadline has passed.
    pub has_ended: bool,
    /// True if a block has reached the deadline, so that no vote can be added any more. In an idle
    /// chat, that happens with the next operation after the deadline.
    pub is_final: bool,
    /// False if some votes are not counted, because this device lacks their room key.
    pub is_complete: bool,
    /// The users with a vote that this device could not read, or that counts although none of
    /// their known devices signed it.
    pub unverified: Vec<PersonName>,
}

/// One choice of a poll, and the users who picked it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChoiceResult {
    /// The text of the choice.
    pub label: String,
    /// The number of places, or `None` if the choice is unlimited.
    pub places: Option<u16>,
    /// The users who have a place, in the order in which they chose. Each has a `name` and a `key`.
    pub voters: Vec<PersonName>,
    /// The users who found all places taken. The first moves up when a place becomes free.
    pub waiting: Vec<PersonName>,
}

impl PollResult {
    /// G81, G82: counts decrypted votes. Returns `None` if `entry` is not a valid poll (G80).
    #[doc(hidden)]
    #[must_use]
    pub fn count(entry: &EntryView, votes: &[EntryView], is_final: bool) -> Option<Self> {
        let poll = PollContent::read(&entry.notify, &entry.content)?;
        let choice = |(choice, votes): (&PollChoice, Vec<&EntryView>)| {
            let places = (choice.places > 0).then_some(choice.places);
            let mut voters: Vec<_> = votes.into_iter().map(author_of).collect();
            let waiting = voters.split_off(places.map_or(usize::MAX, usize::from).min(voters.len()));
            ChoiceResult { label: choice.label.clone(), places, voters, waiting }
        };
        Some(Self {
            index: entry.index,
            author: author_of(entry),
            question: poll.question().into(),
            choices: poll.choices().iter().zip(tally(&poll, entry.index, votes)).map(choice).collect(),
            deadline: poll.deadline().and_then(|time| UNIX_EPOCH.checked_add(Duration::from_micros(time.0))),
            has_ended: is_final,
            is_final,
            is_complete: true,
            unverified: Vec::new(),
        })
    }

    /// Returns the deadline in microseconds since 1970.
    #[doc(hidden)]
    #[must_use]
    pub fn deadline_us(&self) -> Option<u64> {
        self.deadline?.duration_since(UNIX_EPOCH).ok()?.as_micros().try_into().ok()
    }
}

pub(super) fn author_of(entry: &EntryView) -> PersonName {
    PersonName { key: entry.key, name: entry.author.clone() }
}

/// If a text looks like a poll's, returns it without the last line that older polls have. Only the
/// replicas can confirm that the message is a poll.
#[doc(hidden)]
#[must_use]
pub fn poll_text(text: &str) -> Option<&str> {
    let text = text.strip_suffix(OLD_POLL_ENDING).unwrap_or(text);
    (text.starts_with("\u{1f4ca} ") && text.contains("\n1. ")).then_some(text)
}
