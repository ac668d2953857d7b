//! A leader that sends its batches to only half of the replicas, refuses fetches for them, and then
//! goes offline.

use crate::context::{LiarContext, read, send_each};
use crate::liar::Liar;
use outvote_replica::{Action, Recipients};
use outvote_types::{BoundedVec, Data, Instant, Message};

/// How long the leader stays offline.
const OFFLINE_US: u64 = 3_000_000;
/// The number of proposals after which the leader goes offline.
const PROPOSALS: u64 = 3;

/// Withholds its proposals' batches from half of the replicas.
#[derive(Default)]
pub struct HalfBatch {
    sent: u64,
    unplugged_until: Instant,
}

impl Liar for HalfBatch {
    fn act(&mut self, context: &mut LiarContext, now: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to, frame, .. } = &action else {
            out.push(action);
            return;
        };
        if now < self.unplugged_until {
            return;
        }
        match (read(frame), to) {
            // Drop fetch responses, so that peers must get the batch elsewhere.
            (Some(Message::Data(Data::Batches(_) | Data::Block(_))), _) => {}
            (Some(Message::Propose(propose)), Recipients::Others) if !propose.batches.is_empty() => {
                let view = propose.header.body.view;
                let mut bare = propose.clone();
                bare.batches = BoundedVec::default();
                send_each(context.others(), out, |peer| {
                    let chosen = if context.is_in_second_half(peer, view) { &bare } else { &propose };
                    Some(Message::Propose(chosen.clone()))
                });
                self.sent += 1;
                if self.sent.is_multiple_of(PROPOSALS) {
                    self.unplugged_until = now.plus(OFFLINE_US);
                }
            }
            _ => out.push(action),
        }
    }
}
