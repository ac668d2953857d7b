//! A leader that delays each proposal until just before the view timeout.

use crate::context::{LiarContext, read};
use crate::liar::Liar;
use outvote_replica::Action;
use outvote_types::{Instant, Message};

/// The delay of a proposal, which is nine tenths of the initial view timeout.
pub const LATE_BY_US: u64 = 450_000;

/// A deliberately slow leader.
#[derive(Default)]
pub struct SlowLeader {
    last: Instant,
}

impl Liar for SlowLeader {
    fn act(&mut self, context: &mut LiarContext, now: Instant, action: Action, out: &mut Vec<Action>) {
        let is_proposal = match &action {
            Action::Send { frame, .. } => {
                frame.first() == Some(&0) && matches!(read(frame), Some(Message::Propose(_)))
            }
            _ => false,
        };
        if !is_proposal {
            out.push(action);
            return;
        }
        // Space the proposals `LATE_BY_US` apart, but delay none by more than twice that.
        self.last = self.last.max(now).plus(LATE_BY_US);
        if self.last > now.plus(2 * LATE_BY_US) {
            self.last = now.plus(2 * LATE_BY_US);
        }
        context.keep(self.last, action, out);
    }
}
