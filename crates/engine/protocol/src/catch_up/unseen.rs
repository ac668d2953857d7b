//! Recovers blocks that peers vote for when this replica cannot hear the leader. Used only in
//! crash-tolerant mode (C12).

use crate::limits::ANSWER_INTERVAL_US;
use crate::output::Recipients;
use crate::replica::Replica;
use outvote_types::{Instant, Phase, ReplicaId, Sequence, View, Vote};

/// A vote for a block whose proposal has not arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UnknownBlockVote {
    view: View,
    pub(super) sequence: Sequence,
    voter: ReplicaId,
    since: Instant,
    /// When to ask the voter for the block.
    pub(super) due: Instant,
}

impl Replica {
    /// C12: records a vote for an unknown block. Byzantine mode does not need this, because every
    /// PREPARE includes the header.
    pub(crate) fn note_unseen(&mut self, vote: &Vote) {
        let Vote { phase, view, sequence, replica: voter, .. } = *vote;
        let is_of_view = phase == Phase::Commit && view == self.current.view;
        // Skip a block that this replica has already committed, and skip its own votes.
        let is_lacking = sequence > self.chain.committed && voter != self.config.me;
        if self.quorum.only_leader_shows_blocks() && is_of_view && is_lacking {
            let since = self.now;
            let due = self.now.plus(self.fetch_delay_us());
            self.catch_up.unseen.get_or_insert(UnknownBlockVote { view, sequence, voter, since, due });
        }
    }

    /// C12: sends STATUS to the voter, which responds with the missing data (T5).
    pub(super) fn ask_for_unseen(&mut self) {
        let Some(mut unseen) = self.catch_up.unseen.take_if(|unseen| unseen.due <= self.now) else { return };
        // Ask only if the leader has been silent. Usually the vote has just overtaken the proposal,
        // or the proposal is large and still in transit.
        let leader = self.peers.get(self.leader().index());
        let is_cut_off = leader.is_some_and(|leader| leader.heard < unseen.since);
        if is_cut_off && unseen.view == self.current.view {
            self.send_status(Recipients::One(unseen.voter));
            unseen.due = self.now.plus(ANSWER_INTERVAL_US);
            self.catch_up.unseen = Some(unseen);
        }
    }
}
