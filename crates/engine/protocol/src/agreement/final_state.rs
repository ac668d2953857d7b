//! Certifies the state from which the next committee starts (H41).
//!
//! The final block of an epoch names the state root that executing it produces, and each voter
//! checks that root first. The epoch change proof then also proves the state, so a lagging replica
//! can copy it from a single honest member (C18).

use crate::agreement::current_view::{AllowedChildren, Tip};
use crate::output::{Note, Output, WriteId};
use crate::replica::Replica;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, PlannedBlock, SignedChange, WallTime};

/// The latest block that the ledger was asked to preview.
#[derive(Debug, Default)]
pub(crate) struct Preview {
    block: Option<PlannedBlock>,
    /// The state root after that block, once the ledger has responded.
    state_root: Option<Digest>,
    /// Whether the operator has been told that the leader names another root.
    is_reported: bool,
}

impl Preview {
    pub(crate) fn on_result(&mut self, block: PlannedBlock, state_root: Digest) {
        if self.block == Some(block) {
            self.state_root = Some(state_root);
        }
    }

    /// Discards the preview, because its time is outdated or the state has been replaced.
    pub(crate) fn forget(&mut self) {
        *self = Self::default();
    }
}

impl Replica {
    /// Returns the state root after `block`. Asks the ledger for it once the parent is executed.
    fn try_preview(&mut self, block: PlannedBlock) -> Option<Digest> {
        let is_executed =
            self.chain.committed_id == block.parent && self.chain.executed == self.chain.committed;
        // C4, C6: a state that is wrong or is being replaced cannot vouch for anything.
        if !is_executed || self.checkpoints.diverged || self.checkpoints.is_fetching() {
            return None;
        }
        if self.ending.preview.block != Some(block) {
            self.ending.preview = Preview { block: Some(block), ..Preview::default() };
            self.out.push_back(Output::Preview(block));
        }
        self.ending.preview.state_root
    }

    /// Returns true if this leader's next block is to be a final block with a state root. A view's
    /// first block never is, because its parent may need that block in order to be committed.
    pub(super) fn plans_final_block(&self, tip: &Tip) -> bool {
        self.current.proposed && self.wanted_at(self.next_time(tip.time)).is_some_and(|it| it.certifies_state)
    }

    /// Proposes the final block once all earlier blocks are executed and its state root is known.
    pub(super) fn try_propose_final_block(&mut self) {
        let Some(tip) = self.current.voted.filter(|tip| self.plans_final_block(tip)) else { return };
        if !self.is_proposer() || tip.above != AllowedChildren::Anything || self.is_tenure_over(tip.sequence)
        {
            return;
        }
        // The root depends on the time, so the block keeps the time of its preview.
        let planned = self.ending.preview.block.filter(|block| block.parent == tip.id);
        let block = planned.unwrap_or(PlannedBlock { parent: tip.id, time: self.next_time(tip.time) });
        if let Some(state_root) = self.try_preview(block) {
            self.propose_on(tip, Some((block.time, state_root)));
        }
    }

    /// Returns the deadline of the change in block `id`, if that block must name a state root.
    pub(super) fn certified_change_in(&self, id: &Digest) -> Option<WallTime> {
        let change = SignedChange::of(&self.chain.entries.get(id)?.header.body)?.change;
        change.certifies_state().then(|| change.deadline())
    }

    /// Returns true if block `id` needs no state root, or names the one that this replica computes.
    ///
    /// Another root is no evidence against the leader, because this replica's own state may be the
    /// wrong one. The usual timers replace a leader whose block gets too few votes.
    pub(super) fn has_checked_final_state(&mut self, id: Digest) -> bool {
        let Some(entry) = self.chain.entries.get(&id) else { return false };
        let header = &entry.header.body;
        let block = PlannedBlock { parent: header.parent, time: header.time };
        let named = header.new_view_digest;
        let Some(deadline) = self.certified_change_in(&id) else { return true };
        if injected_bugs::is_on(Bug::FinalRootUnchecked) {
            return true;
        }
        let Some(own) = (block.time <= deadline).then(|| self.try_preview(block)).flatten() else {
            return false;
        };
        if named != Some(own) && !core::mem::replace(&mut self.ending.preview.is_reported, true) {
            self.note(Note::OtherFinalState { leader: self.current.leader });
        }
        named == Some(own)
    }

    /// Returns the write that a vote for a state root must wait for. With its whole log durable,
    /// the voter can compute that state again after a crash.
    pub(super) fn final_state_gate(&self) -> Option<WriteId> {
        self.disk.gate(self.disk.last)
    }
}
