//! Polls and votes, and the tags by which replicas recognise them in an encrypted room.

use super::{Content, EditTag, EntryView, Reported, is_name};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{BoundedVec, WallTime, encode};
use outvote_sdk::{Digest, PublicKey};
use std::collections::BTreeSet;
use std::fmt::Write as _;

const QUESTION_BYTES_MAX: usize = 500;
const LABEL_BYTES_MAX: usize = 200;
const CHOICES_MIN: usize = 2;
const CHOICES_MAX: usize = 12;
const PLACES_MAX: u16 = 1000;
/// G76: how far ahead a deadline can be.
const DURATION_US_MAX: u64 = 366 * 24 * 3600 * 1_000_000;
/// The reaction as which earlier clients show a vote.
const VOTE_SYMBOL: &str = "\u{1f5f3}\u{fe0f}";
/// The last line of a poll's text before rules version 12, which stored polls still have.
pub const OLD_POLL_ENDING: &str = "\nUpdate your app to vote.";
const POLL_PREFIX: &[u8; 24] = b"outvote poll\0\0\0\0\0\0\0\0\0\0\0\0";
const VOTE_PREFIX: &[u8; 24] = b"outvote vote\0\0\0\0\0\0\0\0\0\0\0\0";

/// A stamp's salt, named messages and quoted message.
type Names = ([u8; 16], BoundedVec<[u8; 16], 8>, Option<[u8; 16]>);
/// The trailing fields of a text before its poll.
type EarlierFields = (Option<Reported>, Option<String>, Option<[u8; 32]>, Option<WallTime>, Option<Names>);

/// One of a poll's choices.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PollChoice {
    /// The text of the choice.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub label: String,
    /// The number of places, or 0 if the choice is unlimited.
    pub places: u16,
}

/// The reason why a poll is invalid. Replicas hash these messages into results, so their text must
/// never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PollError {
    /// The question is blank, too long or has control characters.
    #[error("the poll needs a question: write one line of at most 500 bytes")]
    Question,
    /// There are too few or too many choices.
    #[error("a poll needs 2 to 12 choices: add or remove some")]
    ChoiceCount,
    /// A choice is blank, too long or has control characters.
    #[error("a choice is empty or too long: write one line of at most 200 bytes for each")]
    Label,
    /// Two choices have the same text.
    #[error("two choices are the same: change or remove one of them")]
    RepeatedLabel,
    /// A choice has too many places.
    #[error("a choice can have at most 1,000 places: lower the number, or leave the choice unlimited")]
    Places,
    /// The deadline is too far ahead.
    #[error("the deadline is more than a year away: choose an earlier one, or none")]
    Deadline,
}

/// A valid poll.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize)]
pub struct PollContent {
    question: String,
    choices: Vec<PollChoice>,
    deadline: WallTime,
}

#[derive(BorshDeserialize)]
struct UncheckedPoll {
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    question: String,
    choices: BoundedVec<PollChoice, CHOICES_MAX>,
    deadline: WallTime,
}

/// This uses only sets of characters that never change, because all replicas must agree.
fn is_line(text: &str, bytes_max: usize) -> bool {
    let is_visible = |character: char| is_name(character.encode_utf8(&mut [0; 4]));
    text.len() <= bytes_max && !text.chars().any(char::is_control) && text.chars().any(is_visible)
}

impl PollContent {
    /// G80: creates a poll. Its creator should also call [`PollContent::check_deadline`].
    ///
    /// # Errors
    /// Fails if the question or the choices are invalid.
    pub fn new(
        question: String,
        choices: Vec<PollChoice>,
        deadline: Option<WallTime>,
    ) -> Result<Self, PollError> {
        let labels: BTreeSet<_> = choices.iter().map(|choice| &choice.label).collect();
        if !is_line(&question, QUESTION_BYTES_MAX) {
            Err(PollError::Question)
        } else if !(CHOICES_MIN..=CHOICES_MAX).contains(&choices.len()) {
            Err(PollError::ChoiceCount)
        } else if !labels.iter().all(|label| is_line(label, LABEL_BYTES_MAX)) {
            Err(PollError::Label)
        } else if labels.len() < choices.len() {
            Err(PollError::RepeatedLabel)
        } else if choices.iter().any(|choice| choice.places > PLACES_MAX) {
            Err(PollError::Places)
        } else {
            Ok(Self { question, choices, deadline: deadline.unwrap_or_default() })
        }
    }

    /// G76: checks the deadline of a poll that is opened at time `now`.
    ///
    /// # Errors
    /// Fails if the deadline is too far ahead.
    pub const fn check_deadline(deadline: WallTime, now: WallTime) -> Result<(), PollError> {
        if deadline.0 > now.0.saturating_add(DURATION_US_MAX) { Err(PollError::Deadline) } else { Ok(()) }
    }

    /// Returns the question.
    #[must_use]
    pub fn question(&self) -> &str {
        &self.question
    }

    /// Returns the choices.
    #[must_use]
    pub fn choices(&self) -> &[PollChoice] {
        &self.choices
    }

    /// Returns the time from which votes no longer count.
    #[must_use]
    pub fn deadline(&self) -> Option<WallTime> {
        (self.deadline.0 != 0).then_some(self.deadline)
    }

    /// Returns the key that must come first in the entry's list of users to notify.
    #[must_use]
    pub fn tag(&self) -> PublicKey {
        tag(POLL_PREFIX, self.deadline.0)
    }

    /// Returns the question and the choices as plain text, for previews and quotes.
    #[must_use]
    pub fn text(&self) -> String {
        let mut text = format!("\u{1f4ca} {}", self.question);
        for (number, PollChoice { label, places }) in (1..).zip(&self.choices) {
            // Writing to a string cannot fail.
            let _ = match places {
                0 => write!(text, "\n{number}. {label}"),
                _ => write!(text, "\n{number}. {label} (places: {places})"),
            };
        }
        text
    }

    /// Encodes the poll as an entry's content, with a stamp that names no message. The salt must
    /// be random.
    #[must_use]
    pub fn encode(&self, written: WallTime, salt: [u8; 16]) -> Vec<u8> {
        let earlier: EarlierFields =
            (None, None, None, Some(written), Some((salt, BoundedVec::truncated(Vec::new()), None)));
        encode(&(Content::text(self.text()), earlier, Some(self)))
    }

    /// G80: returns the poll in an entry's plain content, if it is valid and matches its tag.
    #[must_use]
    pub fn read(notify: &[PublicKey], mut content: &[u8]) -> Option<Self> {
        let Some(PollTag::Poll { deadline }) = PollTag::of(notify, content) else { return None };
        let Ok(Content::Text { text, .. }) = Content::deserialize(&mut content) else { return None };
        let (_, poll) = <(EarlierFields, Option<UncheckedPoll>)>::deserialize(&mut content).ok()?;
        let poll = poll.filter(|poll| poll.deadline == deadline)?;
        let poll = Self::new(poll.question, poll.choices.into_inner(), Some(deadline)).ok()?;
        (poll.text() == text.strip_suffix(OLD_POLL_ENDING).unwrap_or(&text)).then_some(poll)
    }
}

/// A vote, or the retraction of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vote {
    /// The poll's index in the room.
    pub poll: u64,
    /// The choice, counted from 0, or `None` for a retraction.
    pub choice: Option<u8>,
}

impl Vote {
    /// The size of a vote in an encrypted room.
    pub(crate) const ENCRYPTED_BYTES: usize = 277;

    /// Returns the only key in the entry's list of users to notify.
    #[must_use]
    pub fn tag(&self) -> PublicKey {
        tag(VOTE_PREFIX, self.poll)
    }

    /// Encodes the vote as an entry's content.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let reaction =
            Content::Reaction { index: self.poll, symbol: VOTE_SYMBOL.into(), is_on: self.choice.is_some() };
        encode(&(reaction, self.choice.unwrap_or(0)))
    }

    /// Returns the vote in an entry's plain content, if it is canonical and matches its tag.
    #[must_use]
    pub fn read(notify: &[PublicKey], content: &[u8]) -> Option<Self> {
        let Some(PollTag::Vote { poll }) = PollTag::of(notify, content) else { return None };
        let [.., is_on, choice] = *content else { return None };
        let vote = Self { poll, choice: (is_on == 1).then_some(choice) };
        (vote.encode() == content).then_some(vote)
    }
}

/// The public part of a poll or a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PollTag {
    /// The entry opens a poll.
    Poll {
        /// The deadline, or 0.
        deadline: WallTime,
    },
    /// The entry is a vote.
    Vote {
        /// The poll's index.
        poll: u64,
    },
}

fn tag(prefix: &[u8; 24], number: u64) -> PublicKey {
    let mut key = [0; 32];
    key[..24].copy_from_slice(prefix);
    key[24..].copy_from_slice(&number.to_le_bytes());
    PublicKey(key)
}

impl PollTag {
    /// Returns an entry's tag. The content may be encrypted. A poll tag counts only on a text, and
    /// a vote tag only on a reaction.
    #[must_use]
    pub fn of(notify: &[PublicKey], content: &[u8]) -> Option<Self> {
        let (prefix, number) = notify.first()?.0.split_last_chunk()?;
        let number = u64::from_le_bytes(*number);
        match content.first()? {
            0 | 4 if prefix == POLL_PREFIX => Some(Self::Poll { deadline: WallTime(number) }),
            2 | 5 if prefix == VOTE_PREFIX => Some(Self::Vote { poll: number }),
            _ => None,
        }
    }

    /// Returns true if a list of users to notify starts with a vote tag, whatever the content is.
    #[must_use]
    pub fn is_of_vote(notify: &[PublicKey]) -> bool {
        notify.first().is_some_and(|key| key.0.starts_with(VOTE_PREFIX))
    }

    /// Returns true if this key in a list of users to notify is a tag, and so names nobody.
    #[must_use]
    pub fn is_tag(key: &PublicKey) -> bool {
        key.0.starts_with(POLL_PREFIX) || key.0.starts_with(VOTE_PREFIX) || EditTag::is_tag(key)
    }
}

/// G79: returns the digest of a poll's entries up to this one. `earlier` is `None` for the poll.
#[must_use]
pub fn poll_digest(earlier: Option<Digest>, entry: &EntryView) -> Digest {
    Digest::of_prefixed(earlier.as_ref().map_or(b"outvote poll", |digest| &digest.0), entry)
}
