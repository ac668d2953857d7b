//! Delayed COMMIT broadcasts in small crash-tolerant clusters (N19).
//!
//! With two or three replicas, a follower first sends its COMMIT only to the leader. The remaining
//! messages are delayed, so that one later COMMIT can replace several earlier ones.

use crate::limits::{FOLLOWER_SHARES_US, LEADER_SHARES_US};
use crate::output::Recipients;
use crate::replica::Replica;
use outvote_types::{Instant, Message, Signed, Vote};

/// This replica's highest COMMIT that has not been sent to all peers yet.
#[derive(Clone, Debug)]
pub(crate) struct DeferredCommit {
    vote: Signed<Vote>,
    /// The deadline for sending the vote to the remaining peers.
    pub(crate) due: Instant,
}

impl Replica {
    /// N19: returns the replicas that receive a COMMIT immediately.
    pub(super) fn awaits_commit(&self) -> Recipients {
        match (self.quorum.commits_through_leader(), self.is_leader()) {
            (false, _) => Recipients::Others,
            (true, true) => Recipients::Myself,
            (true, false) => Recipients::One(self.leader()),
        }
    }

    /// N19: schedules this replica's newly signed COMMIT for the remaining peers.
    pub(super) fn share_later(&mut self, vote: &Signed<Vote>) {
        if !self.quorum.commits_through_leader() || vote.body.view != self.current.view {
            return;
        }
        let after_us = if self.is_leader() { LEADER_SHARES_US } else { FOLLOWER_SHARES_US };
        let due = self.now.plus(after_us);
        let unshared =
            self.current.unshared.get_or_insert_with(|| DeferredCommit { vote: vote.clone(), due });
        if vote.body.sequence > unshared.vote.body.sequence {
            unshared.vote = vote.clone();
        }
    }

    /// N19, N12: sends the highest delayed COMMIT, which also covers the earlier slots.
    pub(crate) fn share_commit(&mut self) {
        let Some(DeferredCommit { vote, .. }) = self.current.unshared.take() else { return };
        // D17: an observer must not repeat its earlier votes either.
        if !self.may_vote() {
            return;
        }
        if self.is_leader() {
            return self.send_ready(Recipients::Others, Message::Commit(vote));
        }
        let me = self.config.me;
        let leader = self.leader();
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
