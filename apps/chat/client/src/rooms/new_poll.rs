//! Builds the operations that open a poll and vote in one.

use super::poll_result::PollResult;
use crate::error::Error;
use crate::session::{ChatSession, unexpected_response};
use outvote_chat_core::sealed::primitives;
use outvote_chat_core::{ChatOperation, PollChoice, PollContent, Vote};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};
use outvote_util::clock::now_us;
use std::time::{SystemTime, UNIX_EPOCH};

/// A poll for [`ChatClient::open_poll`](crate::ChatClient::open_poll). It needs 2 to 12 choices.
///
/// ```
/// use outvote_chat_client::NewPoll;
/// use std::time::{Duration, SystemTime};
///
/// let poll = NewPoll::new("Who needs a lift?")
///     .limited_choice("Ada's car", 3)
///     .choice("The train")
///     .deadline(SystemTime::now() + Duration::from_secs(3600));
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct NewPoll {
    question: String,
    choices: Vec<(String, Option<u16>)>,
    deadline: Option<SystemTime>,
}

impl NewPoll {
    /// Starts a poll without choices and without a deadline.
    pub fn new(question: impl Into<String>) -> Self {
        Self { question: question.into(), choices: Vec::new(), deadline: None }
    }

    /// Adds a choice that any number of users can pick.
    pub fn choice(mut self, label: impl Into<String>) -> Self {
        self.choices.push((label.into(), None));
        self
    }

    /// Adds a choice with 1 to 1,000 places. Further voters join its waiting list.
    pub fn limited_choice(mut self, label: impl Into<String>, places: u16) -> Self {
        self.choices.push((label.into(), Some(places)));
        self
    }

    /// Sets the time from which votes are rejected. It can be at most a year away.
    pub const fn deadline(mut self, deadline: SystemTime) -> Self {
        self.deadline = Some(deadline);
        self
    }

    /// G80: checks the question and the choices.
    fn content(&self) -> Result<PollContent, Error> {
        if self.choices.iter().any(|(_, places)| *places == Some(0)) {
            return Err(Error::invalid_input(
                "a limited choice needs at least one place: raise the number, or leave the choice unlimited",
            ));
        }
        let choice = |(label, places): &(String, Option<u16>)| PollChoice {
            label: label.trim().into(),
            places: places.unwrap_or(0),
        };
        let deadline = self.deadline.map(|deadline| {
            let since_1970 = deadline.duration_since(UNIX_EPOCH).unwrap_or_default();
            // The time 0 would mean that there is no deadline.
            WallTime(u64::try_from(since_1970.as_micros()).unwrap_or(u64::MAX).max(1))
        });
        PollContent::new(self.question.trim().into(), self.choices.iter().map(choice).collect(), deadline)
            .map_err(Error::invalid_input)
    }
}

impl ChatSession {
    /// G76: builds the operation that opens a poll.
    #[doc(hidden)]
    pub async fn compose_poll(&self, room: String, poll: &NewPoll) -> Result<ChatOperation, Error> {
        let poll = poll.content()?;
        if let Some(deadline) = poll.deadline() {
            let now = WallTime(self.cluster_now_us().await);
            if deadline <= now {
                return Err(Error::invalid_input("the deadline is in the past: choose a later one, or none"));
            }
            PollContent::check_deadline(deadline, now).map_err(Error::invalid_input)?;
        }
        tagged_post(room, poll.tag(), poll.encode(WallTime(now_us()), primitives::random()))
    }
}

impl PollResult {
    /// G77: builds the operation that votes for the choice at this position, or retracts a vote.
    #[doc(hidden)]
    pub fn compose_vote(&self, room: String, choice: Option<usize>) -> Result<ChatOperation, Error> {
        let count = self.choices.len();
        let checked = |at: usize| {
            u8::try_from(at).ok().filter(|_| at < count).ok_or_else(|| {
                Error::invalid_input(format!("the poll has no choice {at}: its {count} choices count from 0"))
            })
        };
        let vote = Vote { poll: self.index, choice: choice.map(checked).transpose()? };
        tagged_post(room, vote.tag(), vote.encode())
    }
}

fn tagged_post(room: String, tag: PublicKey, content: Vec<u8>) -> Result<ChatOperation, Error> {
    let content = Blob::new(content).ok_or_else(unexpected_response)?;
    Ok(ChatOperation::PostContent { room, notify: BoundedVec::truncated(vec![tag]), content })
}
