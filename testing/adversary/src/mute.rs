//! A liar that sends nothing to replicas or clients.

use crate::context::LiarContext;
use crate::liar::Liar;
use outvote_replica::Action;
use outvote_types::{Instant, ToClient};

/// Keeps following the log, but drops all outgoing messages.
#[derive(Default)]
pub struct Mute;

impl Liar for Mute {
    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if !matches!(action, Action::Send { .. } | Action::Refuse { .. }) {
            out.push(action);
        }
    }

    fn answer(&mut self, _: &mut LiarContext, answer: ToClient) -> Option<ToClient> {
        // Let through only the acknowledgement of the command that made this replica mute.
        matches!(answer, ToClient::Behaved { .. }).then_some(answer)
    }
}
