//! Liars that try to force view changes, either constantly or to a view far in the future.

use crate::context::{LiarContext, read, send};
use crate::liar::Liar;
use outvote_replica::{Action, Recipients};
use outvote_types::{
    BoundedVec, Digest, Heartbeat, Instant, Message, Rank, Sequence, Status, Suspect, TimeoutCertificate,
    View, ViewChange, ViewChangeHead,
};

/// The lowest view number that `ViewJumper` claims.
const FAR: u64 = 1 << 60;

/// Suspects the leaders of the current and the next view whenever its replica sends a message.
#[derive(Default)]
pub struct ViewChangeSpammer {
    view: View,
}

impl Liar for ViewChangeSpammer {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if let Action::Send { frame, .. } = &action {
            self.view = self.view.max(view_of(frame).unwrap_or_default());
            let everybody = Recipients::Others;
            let views = [self.view, View(self.view.0.saturating_add(1))];
            for view in views.into_iter().take(context.extra_messages(views.len())) {
                let suspect = context.sign(Suspect { view, replica: context.me });
                out.push(send(everybody, &Message::Suspect(suspect.clone())));
                // Also send an invalid timeout certificate that has only this replica's signature.
                let votes = BoundedVec::truncated(vec![(context.me, suspect.signature)]);
                out.push(send(everybody, &Message::Timeout(TimeoutCertificate { view, votes })));
            }
        }
        out.push(action);
    }
}

/// Sends messages for views that no replica will ever reach.
#[derive(Default)]
pub struct ViewJumper;

impl Liar for ViewJumper {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if matches!(action, Action::Send { .. }) && context.extra_messages(1) > 0 {
            let replica = context.me;
            let everybody = Recipients::Others;
            let view = View(FAR.saturating_add(context.rng.below(FAR)));
            let sequence = Sequence(view.0);
            let rank = Rank { view: View(view.0 - 1), sequence };
            let head =
                context.sign(ViewChangeHead { view, rank, id: Digest::of(&view.0.to_le_bytes()), replica });
            let votes = BoundedVec::truncated(vec![(replica, head.signature)]);
            let timeout = TimeoutCertificate { view: View(view.0 - 1), votes };
            let change = ViewChange { head, certificate: None, timeout };
            let heartbeat = Heartbeat { view, proposed: sequence, committed: sequence, replica };
            let status =
                Status { view, rank, committed: sequence, stable: sequence, sitting_out: false, replica };
            out.push(send(everybody, &Message::Suspect(context.sign(Suspect { view, replica }))));
            out.push(send(everybody, &Message::ViewChange(Box::new(change))));
            out.push(send(everybody, &Message::Heartbeat(context.sign(heartbeat))));
            out.push(send(everybody, &Message::Status(context.sign(status))));
        }
        out.push(action);
    }
}

/// Returns the view of an outgoing message, if it reveals the replica's current view.
fn view_of(frame: &[u8]) -> Option<View> {
    match read(frame)? {
        Message::Prepare(prepare) => Some(prepare.vote.body.view),
        Message::Commit(vote) => Some(vote.body.view),
        Message::ViewChange(change) => Some(change.head.body.view),
        Message::Status(status) => Some(status.body.view),
        Message::Heartbeat(heartbeat) => Some(heartbeat.body.view),
        _ => None,
    }
}
