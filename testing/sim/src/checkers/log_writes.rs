//! Checks the limit on log writes (B2). Among blocks that no honest replica has voted for, a
//! replica may write only one per slot, and only for its current view.
//!
//! If a block is certified, or `f + 1` members attest to it, then an honest replica has prepared
//! the block and all its ancestors. All other blocks came from liars, and their bytes do not count
//! towards any checkpoint. Without the limit, a leader could make every replica write 4 MiB with
//! each message.

use super::CheckResult;
use super::votes::VoteChecker;
use crate::digest_tables::{id_of, place_of};
use outvote_replica::Record;
use outvote_types::{Digest, ReplicaId, Sequence, View};
use std::collections::BTreeMap;

/// The log writes of one process.
#[derive(Clone, Default)]
struct Log {
    /// The replica's view before and after its last step.
    views: (View, View),
    /// The blocks that no honest replica had prepared when they were written.
    unvoted: BTreeMap<(View, Sequence), Digest>,
}

#[derive(Default)]
pub(super) struct LogWriteChecker(Vec<Log>);

impl LogWriteChecker {
    /// Resets the record, because a restarted process has forgotten earlier proposals.
    pub(super) fn on_start(&mut self, replica: ReplicaId, view: View) {
        *place_of(&mut self.0, replica) = Log { views: (view, view), ..Log::default() };
    }

    pub(super) fn on_step(&mut self, replica: ReplicaId, view: View) {
        let views = &mut place_of(&mut self.0, replica).views;
        *views = (views.1, view);
    }

    /// Resets the record, because installing a state can reopen slots that the replica has
    /// forgotten.
    pub(super) fn on_state(&mut self, replica: ReplicaId) {
        place_of(&mut self.0, replica).unvoted.clear();
    }

    pub(super) fn on_write(
        &mut self,
        replica: ReplicaId,
        records: &[Record],
        votes: &VoteChecker,
    ) -> CheckResult {
        let log = place_of(&mut self.0, replica);
        for record in records {
            let Record::Block(block) = record else { continue };
            let header = &block.header.body;
            let slot = (header.view, header.sequence);
            let id = id_of(header);
            if header.leader == replica || votes.is_prepared(slot, id) {
                continue;
            }
            if header.view < log.views.0 || log.views.1 < header.view {
                return Err(("log", format!("{replica} writes a block of {slot:?} in {:?}", log.views)));
            }
            if *log.unvoted.entry(slot).or_insert(id) != id {
                return Err(("log", format!("{replica} writes two blocks of {slot:?}")));
            }
        }
        Ok(())
    }
}
