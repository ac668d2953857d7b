//! A liar that resends old messages, both its own and other replicas'.

use crate::context::LiarContext;
use crate::liar::Liar;
use outvote_replica::{Action, Event, Recipients};
use outvote_types::Instant;
use std::collections::VecDeque;
use std::sync::Arc;

/// The number of frames remembered for resending.
const MAX_FRAMES: usize = 256;

/// Sends a random old frame to a random peer along with each real message.
#[derive(Default)]
pub struct Replayer {
    frames: VecDeque<Arc<[u8]>>,
}

impl Replayer {
    fn remember(&mut self, frame: Arc<[u8]>) {
        if self.frames.len() == MAX_FRAMES {
            self.frames.pop_front();
        }
        self.frames.push_back(frame);
    }
}

impl Liar for Replayer {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        if let Some(bytes) = event.bytes() {
            self.remember(Arc::from(bytes));
        }
        Some(event)
    }

    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if let Action::Send { frame, .. } = &action {
            self.remember(Arc::clone(frame));
            if let Some(peer) = context.random_peer() {
                let old = &self.frames[context.rng.below(self.frames.len() as u64) as usize];
                let frame = Arc::clone(old);
                out.push(Action::Send { to: Recipients::One(peer), urgent: true, frame });
            }
        }
        out.push(action);
    }
}
