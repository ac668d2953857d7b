//! A state of the membership model, and the facts derived from it: certificates, decisions and the
//! final blocks of epochs.

use super::blocks::{Blocks, Tree, each};
use super::mutant::Mutant;
use super::setup::Setup;
use outvote_types::{Quorum, QuorumError};

pub(super) const EPOCHS: usize = 3;
pub(super) const MACHINES: usize = 5;
const VIEWS: usize = 4;

/// What one machine has done and knows in one epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Part {
    /// Votes are never unsent.
    pub(super) prepared: Blocks,
    pub(super) committed: Blocks,
    pub(super) view: u8,
    /// The block that it builds on in this view, or 0 if it has none yet.
    pub(super) tip: u8,
    pub(super) lock: u8,
    /// After a restart in this view, one more than its lease; otherwise 0.
    pub(super) sits_out: u8,
    /// By view, the lowest lock that its VIEWCHANGE has named.
    pub(super) shown: [Option<u8>; VIEWS],
}

impl Part {
    /// Resets to an initial voting state. Votes that were already sent remain.
    pub(super) const fn forget(&mut self) {
        self.view = 0;
        self.tip = 0;
        self.lock = 0;
        self.sits_out = 0;
    }

    pub(super) fn next_view(&mut self) {
        self.view += 1;
        self.tip = 0;
        self.sits_out = 0;
        let shown = &mut self.shown[usize::from(self.view)];
        *shown = Some(shown.map_or(self.lock, |earlier| earlier.min(self.lock)));
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Disk {
    #[default]
    Whole,
    /// The disk was replaced with an old copy.
    Copy,
    Lost,
    /// The disk was lost, but a bug lets the member vote again.
    Revived,
    /// Its member has left.
    Gone,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Machine {
    pub(super) parts: [Part; EPOCHS],
    /// The number of epochs that it has finished. A leaving member finishes its last one too.
    pub(super) epoch: u8,
    pub(super) disk: Disk,
}

impl Machine {
    /// Returns true if it is running and has its data.
    pub(super) const fn is_there(&self) -> bool {
        matches!(self.disk, Disk::Whole | Disk::Copy)
    }

    pub(super) const fn votes(&self) -> bool {
        !matches!(self.disk, Disk::Lost | Disk::Gone)
    }
}

/// The global facts about one epoch, including a summary of the votes of finished views.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Record {
    /// In federated mode these are the leaders' proposals (N18).
    pub(super) certified: Blocks,
    pub(super) decided: Blocks,
    /// The blocks with enough votes for an epoch change proof.
    pub(super) proven: Blocks,
    /// The view that all members are in, unless the setup is free.
    pub(super) view: u8,
    /// H17: whether the checkpoint after the epoch's final block is stable.
    pub(super) is_stable: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct State {
    pub(super) records: [Record; EPOCHS],
    pub(super) machines: [Machine; MACHINES],
    /// The epoch whose steps are taken, unless the setup is free.
    pub(super) epoch: u8,
    pub(super) wipes: u8,
    pub(super) copies: u8,
}

/// An epoch's committee, and its blocks.
pub(super) struct Committee {
    /// Its correct members.
    pub(super) members: Vec<usize>,
    pub(super) liars: usize,
    pub(super) sizes: Quorum,
    /// The number of honest votes that form a certificate together with the liars' votes.
    pub(super) needed: usize,
    pub(super) tree: Tree,
}

/// A setup, ready to be searched.
pub(super) struct World {
    pub(super) setup: Setup,
    pub(super) mutant: Option<Mutant>,
    pub(super) committees: Vec<Committee>,
}

impl World {
    pub(super) fn new(setup: Setup, mutant: Option<Mutant>) -> Result<Self, QuorumError> {
        let mut committees: Vec<Committee> = Vec::new();
        for (epoch, digit) in setup.epochs.iter().zip('0'..) {
            let machines = 0..setup.correct.len();
            let members: Vec<usize> = machines.filter(|one| setup.correct[*one].contains(digit)).collect();
            let sizes = Quorum::of(epoch.mode, members.len() + epoch.liars)?;
            let needed = match (mutant, committees.last()) {
                (Some(Mutant::OldKeys), Some(old)) => sizes.quorum() - old.liars,
                (Some(Mutant::OldQuorum), Some(old)) => old.sizes.quorum(),
                _ => sizes.quorum(),
            };
            let ends = (committees.is_empty(), committees.len() + 1 == setup.epochs.len());
            let liars = epoch.liars;
            let tree = Tree::new(epoch, ends, mutant);
            committees.push(Committee { members, liars, sizes, needed: needed - liars, tree });
        }
        Ok(Self { setup, mutant, committees })
    }

    pub(super) fn has(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }

    pub(super) const fn last(&self) -> usize {
        self.committees.len() - 1
    }

    /// The blocks that at least `needed` correct members have voted for.
    fn voted(&self, state: &State, epoch: usize, needed: usize, votes: fn(&Part) -> Blocks) -> Blocks {
        let committee = &self.committees[epoch];
        let mut by_count = [0; MACHINES + 1];
        by_count[0] = committee.tree.of_view.iter().sum();
        for member in &committee.members {
            let own = votes(&state.machines[*member].parts[epoch]);
            (1..=needed).rev().for_each(|count| by_count[count] |= by_count[count - 1] & own);
        }
        by_count[needed]
    }

    pub(super) fn certified(&self, state: &State, epoch: usize) -> Blocks {
        let needed = self.committees[epoch].needed;
        state.records[epoch].certified | self.voted(state, epoch, needed, |part| part.prepared)
    }

    pub(super) fn decided(&self, state: &State, epoch: usize) -> Blocks {
        let needed = self.committees[epoch].needed;
        state.records[epoch].decided | self.voted(state, epoch, needed, |part| part.committed)
    }

    /// H10.
    pub(super) fn proven(&self, state: &State, epoch: usize) -> Blocks {
        if self.has(Mutant::EnterAfterPrepares) {
            return state.records[epoch].proven | self.certified(state, epoch);
        }
        let needed = self.committees[epoch].needed - usize::from(self.has(Mutant::ProofOneShort));
        state.records[epoch].proven | self.voted(state, epoch, needed, |part| part.committed)
    }

    /// H9: the blocks on which a proof lets the next epoch begin.
    pub(super) fn final_blocks(&self, state: &State, epoch: usize) -> Blocks {
        let tree = &self.committees[epoch].tree;
        each(self.proven(state, epoch)).fold(0, |final_blocks, block| {
            let changes = tree.blocks[block].chain & tree.changes;
            final_blocks
                | if changes != 0 && self.has(Mutant::EnterAtCertified) { 1 << block } else { changes }
        })
    }

    /// Members of this epoch who say that they have entered it. The liars always do.
    pub(super) fn entered(&self, state: &State, epoch: usize) -> usize {
        let committee = &self.committees[epoch];
        let has_entered = |member: &&usize| usize::from(state.machines[**member].epoch) >= epoch;
        committee.liars + committee.members.iter().filter(has_entered).count()
    }
}
