//! The model's rules for crash-tolerant mode, where a single process leads each view and its
//! proposal alone certifies a block.

use super::mutant::Mutant;
use super::rules::Context;
use super::state::{ABSENT, Block, Order, State};

impl Context<'_> {
    /// Generates the leaders' proposals. Leaders are not tied to replicas, because a leader that
    /// stops only proposes less.
    pub(super) fn propose(&self, visit: &mut impl FnMut(State)) {
        let views = match self.configuration.order {
            Order::Free => 0..self.configuration.views,
            Order::ByView => self.state.replicas[0].view..self.state.replicas[0].view + 1,
        };
        for view in views {
            let Some(block) = self.blocks_of(view).find(|block| !self.state.exists(*block)) else { continue };
            let is_first = block == self.configuration.first_of(view);
            if !is_first {
                // N3: the leader extends its own last proposal.
                self.put(block, block - 1, visit);
            }
            // D7: a leader that restarts in its view never opens it again.
            if is_first || self.configuration.is(Mutant::LeadsAgainAfterRestart) {
                self.bases_of(view).for_each(|base| self.put(block, base, visit));
            }
        }
    }

    fn put(&self, block: Block, parent: Block, visit: &mut impl FnMut(State)) {
        debug_assert_ne!(parent, ABSENT, "a parent exists");
        let mut next = *self.state;
        next.parents[usize::from(block) - 1] = parent;
        visit(next);
    }

    /// V18, Q6: the blocks from which a view may start.
    fn bases_of(&self, view: u8) -> impl Iterator<Item = Block> {
        let earlier = 0..self.configuration.first_of(view);
        earlier.filter(move |base| match view {
            0 => *base == 0,
            _ => self.state.exists(*base) && self.can_open(view, *base),
        })
    }
}
