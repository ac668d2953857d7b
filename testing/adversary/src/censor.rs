//! A leader that never proposes one client's requests.

use crate::context::{LiarContext, filter_requests};
use crate::liar::Liar;
use outvote_replica::{Action, Event};
use outvote_types::{Instant, PublicKey};

/// Drops one client's requests, whether they arrive directly or are relayed. By default, the victim
/// is the first client seen.
#[derive(Default)]
pub struct Censor {
    victim: Option<PublicKey>,
}

impl Censor {
    /// Creates a censor for the client with this session key.
    #[must_use]
    pub const fn of(victim: PublicKey) -> Self {
        Self { victim: Some(victim) }
    }

    fn is_victim(&mut self, session: PublicKey) -> bool {
        *self.victim.get_or_insert(session) == session
    }
}

impl Liar for Censor {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        filter_requests(event, |request| !self.is_victim(request.body.session))
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        out.push(action);
    }
}
