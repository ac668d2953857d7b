//! Tracks the committee that the application sees, which is the one that orders the next block.

use super::Executor;
use crate::state::Members;
use outvote_types::{Committee, Sequence};

impl Executor {
    /// Sets the cluster's first committee, which applications can read through
    /// `StateReader::members`. Call this before executing the first block.
    pub fn set_members(&mut self, members: Members) {
        self.set_committees(vec![(Sequence(0), members.committee)]);
    }

    /// Like `set_members`, but takes all proven committees in order, each with the sequence number
    /// after which it starts ordering. Executing an epoch's final block adds the next committee
    /// automatically. A state fetched from peers must belong to one of these epochs.
    pub fn set_committees(&mut self, committees: Vec<(Sequence, Committee)>) {
        self.committees = committees;
        self.start_without_logic_if_founded_so();
        self.update_members();
    }

    /// Returns true if the last executed block is the final block of its epoch.
    pub(crate) fn is_at_epoch_end(&self) -> bool {
        self.executed_header().is_some_and(|header| header.body.is_change())
    }

    /// Returns true if `sequence` is known to be below the final block of an epoch.
    pub(crate) fn is_in_past_epoch(&self, sequence: Sequence) -> bool {
        self.committees.last().is_some_and(|(base, _)| sequence < *base)
    }

    /// H9: updates the committee that the application sees. The next committee applies as soon as
    /// the epoch's final block is executed, even if the epoch change proof arrives later.
    pub(super) fn update_members(&mut self) {
        if let Some((_, last)) = self.committees.last()
            && let Some(header) = &self.executed.header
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
