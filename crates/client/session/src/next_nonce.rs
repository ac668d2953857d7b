//! Determines a session's next nonce by asking a quorum of replicas.

use outvote_types::{Instant, Nonce, Quorum, ReplicaId};
use std::collections::BTreeMap;

/// The responses received so far about one session's next nonce.
#[derive(Debug)]
pub(crate) struct NextNonce {
    answers: BTreeMap<ReplicaId, Nonce>,
    pub(crate) asked_at: Instant,
    pub(crate) grace_until: Instant,
    pub(crate) retry_at: Instant,
}

impl NextNonce {
    pub(crate) const fn new(asked_at: Instant, grace_until: Instant, retry_at: Instant) -> Self {
        Self { answers: BTreeMap::new(), asked_at, grace_until, retry_at }
    }

    /// Records a replica's response, replacing any earlier one.
    pub(crate) fn on_answer(&mut self, from: ReplicaId, next: Nonce) {
        self.answers.insert(from, next);
    }

    pub(crate) fn count(&self) -> usize {
        self.answers.len()
    }

    pub(crate) fn has(&self, from: ReplicaId) -> bool {
        self.answers.contains_key(&from)
    }

    /// Returns the highest nonce that `f + 1` replicas have reached. Returns `None` until a
    /// quorum has responded. If a missing response could raise the nonce, it also waits for that
    /// response until the grace period is over. Without the `leader`, it waits for every response.
    ///
    /// One of those `f + 1` replicas is honest, so liars cannot raise the nonce above every honest
    /// response. Nor can they lower it below every honest response, because a quorum has at least
    /// `2f + 1` members and so includes `f + 1` honest ones. Waiting for `n - f` responses would
    /// add nothing. If `n` is a multiple of three, it would also tolerate one offline replica fewer
    /// than consensus does.
    pub(crate) fn decided(&self, quorum: Quorum, leader: Option<ReplicaId>, now: Instant) -> Option<Nonce> {
        if self.answers.len() < quorum.quorum() {
            return None;
        }
        let mut nonces: Vec<Nonce> = self.answers.values().copied().collect();
        nonces.sort_unstable_by(|a, b| b.cmp(a));
        let nonce = *nonces.get(quorum.f())?;
        let missing = quorum.n().saturating_sub(nonces.len());
        let is_final = match (leader, quorum.f().checked_sub(missing)) {
            (None, _) => missing == 0,
            // This would be the result if all missing responses were higher.
            (Some(_), Some(place)) => nonces[place] == nonce,
            // Where one reply is enough, clients normally get it from the leader (R8).
            (Some(leader), None) => quorum.weak() == 1 && self.answers.get(&leader) == Some(&nonce),
        };
        (is_final || now >= self.grace_until).then(|| nonce.max(Nonce(1)))
    }
}
