//! Which committee the application is shown: the one that orders the next block.

use super::Executor;
use crate::state::Members;
use outvote_types::{Committee, Sequence};

impl Executor {
    /// Says whose replicas execute this, for applications that ask: a cluster's first committee.
    /// To be called before the first block is executed.
    pub fn set_members(&mut self, members: Members) {
        self.set_committees(vec![(Sequence(0), members.committee)]);
    }

    /// The same with all committees that are proven, in their order, each with the sequence above
    /// which it orders. A border that is executed brings the next one by itself; a state that is
    /// fetched must be of one of these epochs.
    pub fn set_committees(&mut self, committees: Vec<(Sequence, Committee)>) {
        self.committees = committees;
        self.show_members();
    }

    /// Whether the last executed block has ended its epoch.
    pub(crate) fn is_at_border(&self) -> bool {
        self.executed_header().is_some_and(|header| header.body.is_change())
    }

    /// H9: from the border on the state is the next committee's, whenever its proof comes.
    pub(super) fn show_members(&mut self) {
        if let (Some((_, last)), Some(header)) = (self.committees.last(), &self.executed.header)
            && header.body.epoch == last.epoch()
            && let Ok(next) = last.after(&header.body)
        {
            self.committees.push((header.body.sequence, next));
        }
        let executed = self.executed.sequence;
        if let Some((_, committee)) = self.committees.iter().rfind(|(base, _)| *base <= executed) {
            self.store.set_members(Members::of(committee));
        }
    }
}
