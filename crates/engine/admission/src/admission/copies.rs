//! Decides how long a follower holds its copy of a request, and when it drops that copy (P16).

use super::{Admission, BACKLOG_FROM};
use crate::queue::Waiting;
use crate::sessions::Session;
use crate::space::is_large;
use crate::window::Start;
use outvote_types::{Instant, Nonce, PublicKey, Signature};

/// The longest hold of a copy, unless there is a backlog.
const HOLD_MAX_US: u64 = 100_000;
/// A block with this many requests shows that the leader is working (P10).
const USEFUL_REQUESTS: u64 = 50;
/// A larger block shows that for proportionally longer, up to this time.
const USEFUL_MAX_US: u64 = 400_000;

impl Admission {
    /// P16: a copy exists only in case the leader ignores the request. While the leader is working
    /// through a backlog, forwarding copies would only add work.
    pub(super) fn hold_ends(&self, arrived: Instant) -> Instant {
        let relay_after_us = self.window.load.relay_after_us;
        let usual = arrived.plus(relay_after_us.min(HOLD_MAX_US));
        if relay_after_us == 0 {
            return usual;
        }
        self.leader_works_until.min(arrived.plus(self.policy.backlog_hold_us)).max(usual)
    }

    /// P16: drops the waiting copies of a committed block's requests.
    pub fn on_committed(
        &mut self,
        now: Instant,
        requests: impl Iterator<Item = (PublicKey, Nonce, Signature)>,
    ) {
        // The queue is shortest just after a commit, which does not mean that the backlog is over.
        let has_backlog = self.queue.regulars() + self.queue.low_priority() >= BACKLOG_FROM;
        let mut count = 0;
        for (session, nonce, signature) in requests {
            self.drop_copies(now, session, nonce, &signature, false);
            count += 1;
        }
        let each_us = self.window.load.relay_after_us;
        let earned_us = each_us.saturating_mul(count / USEFUL_REQUESTS).min(each_us.max(USEFUL_MAX_US));
        if has_backlog && earned_us > 0 {
            self.leader_works_until = self.leader_works_until.max(now.plus(earned_us));
        }
    }

    /// Removes a committed request's copies from the queue. A large copy that has to be verified
    /// stops waiting for space once the request `is_executed`.
    pub(super) fn drop_copies(
        &mut self,
        now: Instant,
        key: PublicKey,
        nonce: Nonce,
        signature: &Signature,
        is_executed: bool,
    ) {
        // A request with the same signature is either that request or a forgery.
        let is_done = |copy: &Waiting| {
            copy.request.has_signature(signature)
                && (copy.may_skip || (is_executed && is_large(&copy.request)))
        };
        for (flow, index, copy) in self.queue.take_copies(key, nonce, is_done) {
            self.note_wait(now, &copy);
            if copy.may_skip {
                self.connections.release(flow.1, copy.request.memory_bytes());
            } else {
                self.start(flow.1, copy.request, Start::Bypass);
            }
            let session = self.sessions.get(&key);
            let seen = session.seen.max(nonce);
            let copier = Some(flow.1);
            self.sessions.set(key, Session { seen, copier, ..session });
            if index == 0 {
                self.reschedule(now, flow);
            }
        }
    }
}
