//! The invariants that must hold in every state of the membership model.

use super::blocks::{Load, each};
use super::state::{Disk, State, World};

/// A violation that the search can find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// Two decided blocks of one epoch are not on one chain.
    Fork,
    /// Members can start the next epoch from different blocks.
    TwoFinalBlocks,
    /// A change that was never approved takes effect.
    ForgedFinalBlock,
    /// Requests are decided after the epoch's final block, so they get a receipt but are never
    /// executed.
    DecidedInVain,
    /// The remaining members do not hold every decided block.
    Lost,
    /// The remaining members cannot decide anything new.
    Stuck,
}

impl World {
    pub(super) fn check_invariants(&self, state: &State) -> Result<(), Failure> {
        (0..=self.last()).try_for_each(|epoch| self.is_safe(state, epoch))?;
        if self.has_too_many_faults(state) { Ok(()) } else { self.can_recover(state) }
    }

    fn is_safe(&self, state: &State, epoch: usize) -> Result<(), Failure> {
        let tree = &self.committees[epoch].tree;
        let final_blocks = self.final_blocks(state, epoch);
        let decided = self.decided(state, epoch);
        // Block numbers increase with view and height, so the last block's chain must hold all
        // others.
        let chain = each(decided).last().map_or(0, |last| tree.blocks[last].chain);
        if each(final_blocks).any(|final_block| tree.blocks[final_block].load == Load::ForgedChange) {
            Err(Failure::ForgedFinalBlock)
        } else if final_blocks.count_ones() > 1 {
            Err(Failure::TwoFinalBlocks)
        } else if decided & !chain != 0 {
            Err(Failure::Fork)
        } else if chain & tree.late != 0 {
            Err(Failure::DecidedInVain)
        } else {
            Ok(())
        }
    }

    /// Returns true if more than `n - q` members lie or have lost data in an epoch that still
    /// matters.
    fn has_too_many_faults(&self, state: &State) -> bool {
        let over = state.records.iter().take_while(|record| record.is_stable).count();
        self.committees[over..].iter().any(|committee| {
            let has_forgotten =
                |member: &&usize| !matches!(state.machines[**member].disk, Disk::Whole | Disk::Gone);
            committee.liars + committee.members.iter().filter(has_forgotten).count() > committee.sizes.away()
        })
    }

    /// Checks that the honest members' disks alone suffice to continue.
    fn can_recover(&self, state: &State) -> Result<(), Failure> {
        let there = state.machines.iter().filter(|machine| machine.is_there());
        let now = there.map(|machine| usize::from(machine.epoch)).max().unwrap_or(0);
        for (epoch, committee) in self.committees.iter().enumerate().skip(now) {
            let tree = &committee.tree;
            let voters = committee.members.iter().map(|member| &state.machines[*member]);
            let voters = voters.filter(|machine| machine.is_there());
            let locks = voters.clone().map(|machine| machine.parts[epoch].lock);
            let base = usize::from(locks.max_by_key(|lock| tree.rank(*lock)).unwrap_or(0));
            if self.decided(state, epoch) & !tree.blocks[base].chain != 0 {
                return Err(Failure::Lost);
            }
            // A liar can claim any certificate, and the leader must build on it.
            let is_dead_end = |block| tree.allowed(block, true).is_empty();
            let is_idle = !tree.has_change(base) && tree.allowed(base, true) == [Load::Nothing];
            if voters.count() < committee.sizes.quorum()
                || is_idle
                || each(self.certified(state, epoch)).any(is_dead_end)
            {
                return Err(Failure::Stuck);
            }
        }
        Ok(())
    }
}
