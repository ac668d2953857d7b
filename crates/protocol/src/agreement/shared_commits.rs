//! Who hears a COMMIT, and when (N19).

use crate::limits::{FOLLOWER_SHARES_US, LEADER_SHARES_US};
use crate::output::Recipients;
use crate::replica::Replica;
use outvote_types::{Instant, Message, Signed, Vote};

/// Our highest COMMIT of which not all others have heard.
#[derive(Clone, Debug)]
pub(crate) struct Unshared {
    vote: Signed<Vote>,
    /// When they hear of it, whatever happens.
    pub(crate) due: Instant,
}

impl Replica {
    /// N19: to whom a COMMIT goes at once.
    pub(super) fn awaits_commit(&self) -> Recipients {
        match (self.quorum.commits_through_leader(), self.is_leader()) {
            (false, _) => Recipients::Others,
            (true, true) => Recipients::Myself,
            (true, false) => Recipients::One(self.leader()),
        }
    }

    /// N19: this COMMIT of ours is signed.
    pub(super) fn share_later(&mut self, vote: &Signed<Vote>) {
        if !self.quorum.commits_through_leader() || vote.body.view != self.current.view {
            return;
        }
        let after_us = if self.is_leader() { LEADER_SHARES_US } else { FOLLOWER_SHARES_US };
        let due = self.now.plus(after_us);
        let unshared = self.current.unshared.get_or_insert_with(|| Unshared { vote: vote.clone(), due });
        if vote.body.sequence > unshared.vote.body.sequence {
            unshared.vote = vote.clone();
        }
    }

    /// N19, N12: the highest one speaks for those before it.
    pub(crate) fn share_commit(&mut self) {
        let Some(Unshared { vote, .. }) = self.current.unshared.take() else { return };
        // D17: a key that votes no more does not repeat its votes either.
        if !self.may_vote() {
            return;
        }
        if self.is_leader() {
            return self.send_ready(Recipients::Others, Message::Commit(vote));
        }
        let (me, leader) = (self.config.me, self.leader());
        for peer in self.quorum.members().filter(|peer| *peer != me && *peer != leader) {
            self.send_ready(Recipients::One(peer), Message::Commit(vote.clone()));
        }
    }

    pub(crate) fn share_on_time(&mut self) {
        if self.current.unshared.as_ref().is_some_and(|unshared| unshared.due <= self.now) {
            self.share_commit();
        }
    }
}
