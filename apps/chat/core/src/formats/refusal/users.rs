//! The reasons for rejecting an operation or query about a poll or a profile. The messages are
//! hashed into results, so their text must never change.

use super::Refusal;
use crate::formats::PollError;
use outvote_types::Answer;

/// Any reason for a rejection. [`Refusal`] is released and cannot grow.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Rejection {
    #[error("{0}")]
    Earlier(Refusal),
    #[error(transparent)]
    InvalidPoll(#[from] PollError),
    #[error("the message is tagged as a poll, but is not a valid one: update your program")]
    NotAPoll,
    #[error("this message is not a poll, or it was deleted: look up the poll's number in the room")]
    NoSuchPoll,
    #[error("the poll's deadline has passed, so this vote does not count")]
    PollClosed,
    #[error("the poll is still open: wait for its deadline, without which a result is never final")]
    PollOpen,
    #[error("this is not a vote for one of the poll's choices: pick a choice that the poll lists")]
    BadVote,
    #[error("a vote cannot be deleted: vote again, or retract your vote while the poll is open")]
    VoteIsFinal,
    #[error("a poll cannot be edited: delete it and open a new one")]
    PollIsFinal,
    #[error("the display name is not valid: use 1 to 64 bytes, without control characters or an at sign")]
    BadDisplayName,
    #[error("the display name is another user's unique name: choose another one, or add an initial")]
    DisplayNameTaken,
    #[error("the picture is not accepted: use a JPEG, PNG or WebP file of at most 32 KiB")]
    BadPicture,
}

impl From<Refusal> for Rejection {
    fn from(refusal: Refusal) -> Self {
        Self::Earlier(refusal)
    }
}

impl Rejection {
    const fn code(&self) -> &'static str {
        match self {
            Self::Earlier(refusal) => refusal.code(),
            Self::InvalidPoll(_) | Self::NotAPoll => "bad-poll",
            Self::NoSuchPoll => "no-such-poll",
            Self::PollClosed => "poll-closed",
            Self::PollOpen => "poll-open",
            Self::BadVote => "bad-vote",
            Self::VoteIsFinal | Self::PollIsFinal => "poll-is-final",
            Self::BadDisplayName => "bad-name",
            Self::DisplayNameTaken => "name-taken",
            Self::BadPicture => "bad-picture",
        }
    }
}

impl From<Rejection> for Answer {
    fn from(rejection: Rejection) -> Self {
        Self::refused(rejection.code(), &rejection.to_string())
    }
}
