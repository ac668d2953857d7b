//! A liar that delays its proposals or votes by a fixed time.

use crate::context::{LiarContext, read};
use crate::liar::Liar;
use outvote_replica::Action;
use outvote_types::{Instant, Message};

/// The vote delay, which is longer than any honest delay on a local network but well below the view
/// timeout.
const VOTES_LATE_BY_US: u64 = 50_000;
/// The delay of a smart leader's late proposals, which is just below the initial view timeout.
const SMART_LATE_BY_US: u64 = 400_000;

/// The kind of message to delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DelayedMessage {
    Proposals,
    Votes,
}

/// Delays messages independently of each other. `SlowLeader` instead lets its delays accumulate.
#[derive(Debug)]
pub struct Delayer {
    what: DelayedMessage,
    late_by_us: u64,
    /// One in this many messages is delayed.
    one_in: u64,
    seen: u64,
}

impl Delayer {
    /// Creates a leader that delays every proposal by `late_by_us` microseconds.
    #[must_use]
    pub const fn of_proposals(late_by_us: u64) -> Self {
        Self { what: DelayedMessage::Proposals, late_by_us, one_in: 1, seen: 0 }
    }

    /// Creates a leader that is as slow as the slow-leader rule allows. It delays every other
    /// proposal by almost the view timeout.
    #[must_use]
    pub const fn smart() -> Self {
        Self { what: DelayedMessage::Proposals, late_by_us: SMART_LATE_BY_US, one_in: 2, seen: 0 }
    }

    /// Creates a replica that always votes last.
    #[must_use]
    pub const fn of_votes() -> Self {
        Self { what: DelayedMessage::Votes, late_by_us: VOTES_LATE_BY_US, one_in: 1, seen: 0 }
    }

    fn should_delay(&self, action: &Action) -> bool {
        let Action::Send { frame, .. } = action else { return false };
        // Check the tag first, to avoid decoding other messages.
        let is_near = frame.first().is_some_and(|tag| *tag <= 2);
        is_near
            && match read(frame) {
                Some(Message::Propose(_)) => self.what == DelayedMessage::Proposals,
                Some(Message::Prepare(_) | Message::Commit(_)) => self.what == DelayedMessage::Votes,
                _ => false,
            }
    }
}

impl Liar for Delayer {
    fn act(&mut self, context: &mut LiarContext, now: Instant, action: Action, out: &mut Vec<Action>) {
        if !self.should_delay(&action) {
            out.push(action);
            return;
        }
        self.seen = self.seen.wrapping_add(1);
        if self.seen.is_multiple_of(self.one_in) {
            context.keep(now.plus(self.late_by_us), action, out);
        } else {
            out.push(action);
        }
    }
}
