//! Enumerates all possible blocks of one epoch. A set of blocks is stored as a bit mask.

use super::mutant::Mutant;
use super::setup::Epoch;

/// A set of blocks, one bit each. Block numbers increase with view and height, and 0 is the base.
pub(super) type Blocks = u64;

/// The numbers in a set.
pub(super) fn each(mut blocks: Blocks) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let block = (blocks != 0).then(|| blocks.trailing_zeros() as usize);
        blocks &= blocks.wrapping_sub(1);
        block
    })
}

/// The contents of a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Load {
    Nothing,
    Requests,
    Change,
    ForgedChange,
    /// Requests after a membership change, which are never executed.
    LateRequests,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Block {
    pub(super) view: u8,
    pub(super) place: u8,
    pub(super) parent: usize,
    pub(super) load: Load,
    /// The block and its ancestors.
    pub(super) chain: Blocks,
}

pub(super) struct Tree {
    pub(super) blocks: Vec<Block>,
    pub(super) changes: Blocks,
    pub(super) late: Blocks,
    /// The blocks of each view.
    pub(super) of_view: Vec<Blocks>,
    has_requests: bool,
    is_first: bool,
    is_last: bool,
    mutant: Option<Mutant>,
}

impl Tree {
    pub(super) fn new(epoch: &Epoch, (is_first, is_last): (bool, bool), mutant: Option<Mutant>) -> Self {
        let base = Block { view: 0, place: 0, parent: 0, load: Load::Nothing, chain: 1 };
        let of_view = vec![0; epoch.views.into()];
        let has_requests = epoch.has_requests;
        let mut tree = Self {
            blocks: vec![base],
            changes: 0,
            late: 0,
            of_view,
            has_requests,
            is_first,
            is_last,
            mutant,
        };
        for view in 0..epoch.views {
            let mut parents = 0..tree.blocks.len();
            for slot in 0..if view == 0 { epoch.slots } else { 1 } {
                let from = tree.blocks.len();
                for parent in parents {
                    tree.allowed(parent, slot == 0).iter().for_each(|load| tree.add(view, parent, *load));
                }
                parents = from..tree.blocks.len();
            }
        }
        tree
    }

    /// Q5.
    pub(super) fn rank(&self, block: u8) -> (u8, u8) {
        let block = &self.blocks[usize::from(block)];
        (block.view, block.place)
    }

    pub(super) fn has_change(&self, block: usize) -> bool {
        self.blocks[block].chain & self.changes != 0
    }

    /// H8: the contents that an honest member may vote for on this parent. A repeated entry stands
    /// for two different blocks.
    pub(super) fn allowed(&self, parent: usize, is_first_of_view: bool) -> &'static [Load] {
        use Load::{Change, ForgedChange, LateRequests, Nothing, Requests};
        let is_over =
            self.has_change(parent) || (self.mutant == Some(Mutant::FinalBlockCountsAgain) && !self.is_first);
        let below = self.blocks[parent].load;
        match self.mutant {
            _ if !is_over && self.is_last => &[Requests, Requests],
            Some(Mutant::ApprovalsUnchecked) if !is_over => &[Change, ForgedChange],
            _ if !is_over && self.has_requests => &[Requests, Change, Change],
            _ if !is_over => &[Change, Change],
            Some(Mutant::PayloadAboveChange) => &[Nothing, LateRequests],
            Some(Mutant::VoteAboveUnknown) if is_first_of_view && below != LateRequests => {
                &[Nothing, LateRequests]
            }
            Some(Mutant::SecondChange) => &[Nothing, Change],
            Some(Mutant::NothingAboveEmpty) if below == Nothing => &[],
            _ if is_first_of_view => &[Nothing],
            _ => &[],
        }
    }

    fn add(&mut self, view: u8, parent: usize, load: Load) {
        assert!(self.blocks.len() < 64, "an epoch of this setup has too many blocks");
        let bit = 1 << self.blocks.len();
        let below = self.blocks[parent];
        self.blocks.push(Block { view, place: below.place + 1, parent, load, chain: below.chain | bit });
        self.of_view[usize::from(view)] |= bit;
        match load {
            Load::Change | Load::ForgedChange => self.changes |= bit,
            Load::LateRequests => self.late |= bit,
            Load::Nothing | Load::Requests => {}
        }
    }
}
