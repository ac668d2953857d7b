//! Blocks that others vote for, and of which this replica hears nothing (C12).

use crate::limits::ANSWER_INTERVAL_US;
use crate::output::Recipients;
use crate::replica::Replica;
use outvote_types::{Instant, Phase, ReplicaId, Sequence, View, Vote};

/// A vote for a block whose proposal has not come.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Unseen {
    view: View,
    pub(super) sequence: Sequence,
    voter: ReplicaId,
    since: Instant,
    /// When its voter is asked about it.
    pub(super) due: Instant,
}

impl Replica {
    /// C12: where everybody echoes the header, as without trust, nobody misses it.
    pub(crate) fn note_unseen(&mut self, vote: &Vote) {
        let Vote { phase, view, sequence, replica: voter, .. } = *vote;
        let is_of_view = phase == Phase::Commit && view == self.current.view;
        // A block that others showed here is committed by now, or our own vote is for it.
        let is_lacking = sequence > self.chain.committed && voter != self.config.me;
        if self.quorum.only_leader_shows_blocks() && is_of_view && is_lacking {
            let (since, due) = (self.now, self.now.plus(self.fetch_delay_us()));
            self.catch_up.unseen.get_or_insert(Unseen { view, sequence, voter, since, due });
        }
    }

    /// C12: what our STATUS shows us to lack is sent at once (T5).
    pub(super) fn ask_for_unseen(&mut self) {
        let Some(mut unseen) = self.catch_up.unseen.take_if(|unseen| unseen.due <= self.now) else { return };
        // As a rule the vote has overtaken the proposal, or that one is long and still on its way.
        let leader = self.peers.get(self.leader().index());
        let is_cut_off = leader.is_some_and(|leader| leader.heard < unseen.since);
        if is_cut_off && unseen.view == self.current.view {
            self.send_status(Recipients::One(unseen.voter));
            unseen.due = self.now.plus(ANSWER_INTERVAL_US);
            self.catch_up.unseen = Some(unseen);
        }
    }
}
