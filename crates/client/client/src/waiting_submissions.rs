//! Queues a session's submissions while its nonce window is full.

use crate::command::{Responder, Work};
use crate::error::ClientError;
use crate::submission::SubmitResult;
use std::collections::VecDeque;

/// The maximum number of queued submissions per session.
const MAX_SUBMISSIONS: usize = 65_536;
/// New submissions are refused once the queued ones hold this many bytes.
const MAX_BYTES: usize = 64 << 20;

/// A bounded queue of submissions, in the order in which they were started.
#[derive(Default)]
pub(crate) struct WaitingSubmissions {
    queue: VecDeque<(Work, Responder<SubmitResult>)>,
    bytes: usize,
}

impl WaitingSubmissions {
    /// B1: fails if the queue has reached its limit on submissions or bytes.
    pub(crate) fn check_room(&self) -> Result<(), ClientError> {
        if self.queue.len() >= MAX_SUBMISSIONS {
            return Err(ClientError::TooManyWaiting { limit: MAX_SUBMISSIONS });
        }
        if self.bytes >= MAX_BYTES {
            return Err(ClientError::TooMuchWaiting { limit: MAX_BYTES });
        }
        Ok(())
    }

    pub(crate) fn push(&mut self, work: Work, responder: Responder<SubmitResult>) {
        self.bytes += work.bytes();
        self.queue.push_back((work, responder));
    }

    /// Returns the oldest queued submission.
    pub(crate) fn first(&self) -> Option<&Work> {
        self.queue.front().map(|(work, _)| work)
    }

    pub(crate) fn pop(&mut self) -> Option<(Work, Responder<SubmitResult>)> {
        let (work, responder) = self.queue.pop_front()?;
        self.bytes -= work.bytes();
        Some((work, responder))
    }

    /// Discards the queued work and returns the callers' result channels, so that the driver can
    /// report an error.
    pub(crate) fn into_responders(self) -> impl Iterator<Item = Responder<SubmitResult>> {
        self.queue.into_iter().map(|(_, responder)| responder)
    }
}
