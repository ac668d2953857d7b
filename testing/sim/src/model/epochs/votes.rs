//! The model's voting transitions within one epoch.

use super::blocks::{Blocks, Load, each};
use super::mutant::Mutant;
use super::state::{Part, State, World};

impl World {
    /// V16 to V20: the blocks on which this view can be opened.
    fn bases(&self, state: &State, epoch: usize, view: u8) -> Blocks {
        if view == 0 {
            return 1;
        }
        let committee = &self.committees[epoch];
        let shown = |member: &usize| state.machines[*member].parts[epoch].shown[usize::from(view)];
        let mut locks: Vec<u8> = committee.members.iter().filter_map(shown).collect();
        locks.sort_by_key(|lock| committee.tree.rank(*lock));
        let Some(lowest) = locks.get(committee.needed - 1).map(|lock| committee.tree.rank(*lock)) else {
            return 0;
        };
        // A liar can claim any certificate.
        let claimed = if committee.liars > 0 { self.certified(state, epoch) } else { 0 };
        let claimed =
            each(claimed).map(|block| block as u8).filter(|block| committee.tree.rank(*block).0 < view);
        let high = locks.into_iter().chain(claimed).filter(|block| committee.tree.rank(*block) >= lowest);
        high.fold(0, |bases, block| bases | 1 << block)
    }

    /// What a member may do in its view: PREPARE, COMMIT, or restart.
    pub(super) fn vote(&self, state: &State, member: usize, epoch: usize, next: &mut impl FnMut(State)) {
        let own = state.machines[member].parts[epoch];
        let committee = &self.committees[epoch];
        let tree = &committee.tree;
        let is_one_round = committee.sizes.prepares_alone();
        let mut becomes = |part: Part| {
            let mut after = *state;
            after.machines[member].parts[epoch] = part;
            next(after);
        };
        let parents = match own {
            _ if is_one_round => 0,
            Part { tip: 0, sits_out: 0, .. } => self.bases(state, epoch, own.view),
            Part { tip: 0, .. } => 0,
            Part { tip, .. } => 1 << tip,
        };
        let here = tree.of_view[usize::from(own.view)];
        let certified = self.certified(state, epoch);
        for number in each(here) {
            let block = tree.blocks[number];
            let bit = 1 << number;
            let number = number as u8;
            let held = tree.blocks[usize::from(own.lock)].chain | own.prepared | 1 << block.parent;
            let sees_change = self.has(Mutant::VoteAboveUnknown) && tree.changes & block.chain & held != 0;
            // N6, N10, V20, V21: on the last prepared block, or on the base of a NEWVIEW.
            if parents >> block.parent & 1 == 1 && !(sees_change && block.load == Load::LateRequests) {
                becomes(Part { prepared: own.prepared | bit, tip: number, ..own });
            }
            if certified & bit == 0 || each(own.committed & here).any(|b| tree.blocks[b].place == block.place)
            {
                continue;
            }
            // N11, N13, D9: the lock rises, COMMIT leaves, and votes go on from this block.
            let lock = if tree.rank(own.lock) < tree.rank(number) { number } else { own.lock };
            let is_ahead = own.tip == 0 || block.place > tree.rank(own.tip).1;
            let jumps = !is_one_round && is_ahead && block.place + 1 >= own.sits_out;
            let (tip, sits_out) = if jumps { (number, 0) } else { (own.tip, own.sits_out) };
            becomes(Part { committed: own.committed | bit, lock, tip, sits_out, ..own });
        }
        // D7: a restart forgets what was prepared.
        if self.setup.restarts && own.tip != 0 {
            let lease = each(own.prepared & here).map(|block| tree.blocks[block].place).max();
            becomes(Part { tip: 0, sits_out: lease.unwrap_or(0) + 1, ..own });
        }
    }

    /// N3, N18: the leader of a federated view opens it once, and proposes one chain.
    pub(super) fn propose(&self, state: &State, epoch: usize, view: u8, next: &mut impl FnMut(State)) {
        let tree = &self.committees[epoch].tree;
        let here = tree.of_view[usize::from(view)];
        let tip = each(state.records[epoch].certified & here).last();
        let parents = tip.map_or_else(|| self.bases(state, epoch, view), |tip| 1 << tip);
        for block in each(here).filter(|block| parents >> tree.blocks[*block].parent & 1 == 1) {
            let mut after = *state;
            after.records[epoch].certified |= 1 << block;
            next(after);
        }
    }

    /// All leave the view together.
    pub(super) fn end_view(&self, state: &State, epoch: usize) -> State {
        let mut after = self.summarise_votes(state, epoch);
        after.records[epoch].view += 1;
        for member in &self.committees[epoch].members {
            let machine = &mut after.machines[*member];
            if machine.votes() && usize::from(machine.epoch) == epoch {
                machine.parts[epoch].next_view();
            }
        }
        after
    }

    /// Summarises the votes, because those that have not formed a certificate never will. They are
    /// kept if a rolled-back member could still add to them.
    pub(super) fn summarise_votes(&self, state: &State, epoch: usize) -> State {
        let mut after = *state;
        let record = &mut after.records[epoch];
        record.certified = self.certified(state, epoch);
        record.decided = self.decided(state, epoch);
        record.proven = self.proven(state, epoch);
        if self.setup.copies == 0 || epoch == 0 {
            for part in after.machines.iter_mut().map(|machine| &mut machine.parts[epoch]) {
                part.prepared = 0;
                part.committed = 0;
            }
        }
        after
    }
}
