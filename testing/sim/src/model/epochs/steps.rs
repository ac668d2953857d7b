//! Enumerates the transitions from a state: votes, epoch changes and disk faults.

use super::mutant::Mutant;
use super::state::{Committee, Disk, Part, State, World};

impl World {
    pub(super) fn successors(&self, state: &State, next: &mut impl FnMut(State)) {
        let first = usize::from(state.epoch);
        for epoch in first..=if self.setup.free { self.last() } else { first } {
            self.in_epoch(state, epoch, next);
        }
        for machine in 0..self.setup.correct.len() {
            let steps =
                [self.cross_epoch_end(state, machine), self.wipe(state, machine), self.leave(state, machine)];
            steps.into_iter().flatten().for_each(&mut *next);
        }
    }

    fn in_epoch(&self, state: &State, epoch: usize, next: &mut impl FnMut(State)) {
        let committee = &self.committees[epoch];
        let views = self.setup.epochs[epoch].views;
        let votes_here = |member: &&usize| {
            let machine = &state.machines[**member];
            let beyond = usize::from(self.has(Mutant::VoteInOldEpoch));
            machine.votes() && (epoch..=epoch + beyond).contains(&machine.epoch.into())
        };
        let mut has_voter = false;
        for &member in committee.members.iter().filter(votes_here) {
            has_voter = true;
            self.vote(state, member, epoch, next);
            if self.setup.free && state.machines[member].parts[epoch].view + 1 < views {
                let mut after = *state;
                after.machines[member].parts[epoch].next_view();
                next(after);
            }
            self.enter_again(state, member, epoch).into_iter().for_each(&mut *next);
        }
        let view = state.records[epoch].view;
        if has_voter && committee.sizes.prepares_alone() {
            let open = if self.setup.free { 0..views } else { view..view + 1 };
            open.for_each(|view| self.propose(state, epoch, view, next));
        }
        if has_voter && !self.setup.free && view + 1 < views {
            next(self.end_view(state, epoch));
        }
    }

    /// Rolls a member that has voted back to a disk that knows nothing of this epoch.
    fn enter_again(&self, state: &State, member: usize, epoch: usize) -> Option<State> {
        let mut after = *state;
        let own = state.machines[member].parts[epoch];
        let is_copy = state.copies < self.setup.copies && self.is_forgotten(state, member, epoch);
        if epoch == 0
            || own.prepared | own.committed == 0
            || !(is_copy || self.has(Mutant::VoteBeforePromise))
        {
            return None;
        }
        let machine = &mut after.machines[member];
        if is_copy {
            after.copies = state.copies + 1;
            machine.disk = Disk::Copy;
        }
        machine.parts[epoch].forget();
        // It may have come back in any earlier view, and shown a lower lock since.
        (0..state.records[epoch].view).for_each(|_| machine.parts[epoch].next_view());
        Some(after)
    }

    /// H16: whether `q - 1` others let an old copy in, and none shows it what it has signed.
    fn is_forgotten(&self, state: &State, member: usize, epoch: usize) -> bool {
        let committee = &self.committees[epoch];
        let own = state.machines[member].parts[epoch];
        let others =
            committee.members.iter().filter(|other| **other != member).map(|other| &state.machines[*other]);
        // At least those peers remember it that have sent COMMIT for the same block.
        let unaware = others.filter(|other| usize::from(other.epoch) == epoch && !self.setup.remembers_all);
        let unaware =
            unaware.filter(|other| other.parts[epoch].committed & (own.prepared | own.committed) == 0);
        self.has(Mutant::CopyVotesAtOnce) || committee.liars + unaware.count() + 1 >= committee.sizes.quorum()
    }

    /// H13, H14: moves a machine into the next epoch. Members see the COMMITs themselves, and
    /// others learn of the change from a machine that has already moved on.
    fn cross_epoch_end(&self, state: &State, number: usize) -> Option<State> {
        let machine = &state.machines[number];
        let epoch = usize::from(machine.epoch);
        let is_revived = machine.disk == Disk::Lost && self.has(Mutant::WipedVotesAgain);
        let is_member = |committee: &Committee| committee.members.contains(&number);
        let is_reported = (machine.is_there() && is_member(&self.committees[epoch]))
            || state.machines.iter().any(|other| other.is_there() && other.epoch > machine.epoch);
        // Entering late is equivalent to entering early and staying silent, so it is left out.
        let is_in_time = epoch < self.last() && state.records[epoch + 1].view == 0;
        let is_wanted = self.committees[epoch..].iter().any(is_member);
        if !((machine.is_there() || is_revived) && is_reported && is_in_time && is_wanted)
            || self.final_blocks(state, epoch) == 0
        {
            return None;
        }
        let mut after = *state;
        if !self.setup.free && state.epoch == machine.epoch {
            after = self.summarise_votes(state, epoch);
            after.epoch += 1;
        }
        let machine = &mut after.machines[number];
        machine.epoch += 1;
        machine.disk = if is_revived { Disk::Revived } else { machine.disk };
        machine.parts[epoch].lock = 0;
        Some(after)
    }

    fn wipe(&self, state: &State, number: usize) -> Option<State> {
        let mut after = *state;
        let machine = &mut after.machines[number];
        if state.wipes == self.setup.wipes || !machine.is_there() {
            return None;
        }
        after.wipes = state.wipes + 1;
        machine.disk = Disk::Lost;
        machine.epoch = 0;
        machine.parts.iter_mut().for_each(Part::forget);
        Some(after)
    }

    /// H21: a former member deletes its key, and its data go.
    fn leave(&self, state: &State, number: usize) -> Option<State> {
        let machine = &state.machines[number];
        let epoch = usize::from(machine.epoch);
        let is_member = self.committees[epoch..].iter().any(|committee| committee.members.contains(&number));
        if is_member || !machine.is_there() {
            return None;
        }
        let may_go = if self.has(Mutant::LeaveEarly) {
            self.entered(state, epoch) >= self.committees[epoch].sizes.weak()
        } else {
            state.records[epoch - 1].is_stable
        };
        let mut after = *state;
        after.machines[number].disk = Disk::Gone;
        may_go.then_some(after)
    }
}
