//! A leader that proposes only one request at a time.

use crate::context::{LiarContext, filter_requests, read};
use crate::liar::Liar;
use outvote_replica::{Action, Event};
use outvote_types::{Instant, Message};

/// How long to wait for a request to be proposed before admitting another.
const PROPOSAL_TIMEOUT_US: u64 = 20_000;

/// Passes one request to its replica and drops all others until that one is proposed, so that each
/// batch has a single request.
#[derive(Default)]
pub struct TinyBatcher {
    /// When the pending request was passed to the replica.
    heard: Option<Instant>,
}

impl TinyBatcher {
    fn has_room(&mut self, now: Instant) -> bool {
        if self.heard.is_some_and(|heard| now.since(heard) < PROPOSAL_TIMEOUT_US) {
            return false;
        }
        self.heard = Some(now);
        true
    }
}

impl Liar for TinyBatcher {
    fn on_event(&mut self, _: &mut LiarContext, now: Instant, event: Event) -> Option<Event> {
        // At most one request is admitted, and the rest are dropped.
        filter_requests(event, |_| self.has_room(now))
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if let Action::Send { frame, .. } = &action
            && frame.first() == Some(&0)
            && matches!(read(frame), Some(Message::Propose(propose)) if !propose.batches.is_empty())
        {
            self.heard = None;
        }
        out.push(action);
    }
}
