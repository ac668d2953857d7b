//! The trait that every Byzantine behaviour implements.

use crate::context::LiarContext;
use outvote_replica::{Action, Event};
use outvote_types::{Instant, ToClient};

/// A Byzantine behaviour. The wrapped replica follows the protocol, unaware that its events and
/// actions are being altered.
pub trait Liar: Send {
    /// Intercepts an event, and may change or drop it before the replica sees it. The simulator
    /// uses shared frames, so read a frame through its [bytes](Event::bytes) or its
    /// [message](Event::message).
    fn on_event(&mut self, _toolkit: &mut LiarContext, _now: Instant, event: Event) -> Option<Event> {
        Some(event)
    }

    /// Intercepts an action, and pushes the actions to perform instead onto `out`.
    fn act(&mut self, context: &mut LiarContext, now: Instant, action: Action, out: &mut Vec<Action>);

    /// Intercepts a message to a client, and may change or drop it.
    fn answer(&mut self, _toolkit: &mut LiarContext, answer: ToClient) -> Option<ToClient> {
        Some(answer)
    }
}
