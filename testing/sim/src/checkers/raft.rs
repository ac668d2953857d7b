//! Checks Raft's five safety properties, under their usual names, in crash-tolerant mode. A Raft
//! term corresponds to a view, and a Raft log to a chain of blocks.

use super::CheckResult;
use crate::digest_tables::{ByDigest, id_of};
use outvote_ledger::ArchivedBlock;
use outvote_replica::Record;
use outvote_types::{Digest, Header, OrderedBlock, ReplicaId, Sequence, View};
use std::collections::BTreeMap;

/// A block's sequence number and ID.
type BlockName = (Sequence, Digest);

/// The proposals of one view.
struct Term {
    /// The leader and its number of starts. A restarted process counts as another leader, because
    /// it has forgotten its proposals.
    leader: (ReplicaId, u64),
    /// The block from which the view started.
    base: BlockName,
    last: BlockName,
}

#[derive(Default)]
pub(super) struct RaftChecker {
    starts: BTreeMap<ReplicaId, u64>,
    terms: BTreeMap<View, Term>,
    parents: ByDigest<BlockName>,
    /// The only block that may be logged in each slot.
    logged: BTreeMap<(View, Sequence), Digest>,
    /// The blocks with their own commit certificate, and their views. Blocks that were committed
    /// only as ancestors are left out.
    committed: BTreeMap<Sequence, (View, Digest)>,
    /// The root of each block's results.
    states: BTreeMap<Sequence, (Digest, Digest)>,
}

impl RaftChecker {
    pub(super) fn on_start(&mut self, replica: ReplicaId) {
        *self.starts.entry(replica).or_default() += 1;
    }

    pub(super) fn on_propose(&mut self, header: &Header) -> CheckResult {
        let view = header.view;
        let leader = header.leader;
        let process = (leader, self.starts.get(&leader).copied().unwrap_or_default());
        let parent = (Sequence(header.sequence.0.saturating_sub(1)), header.parent);
        let place = (header.sequence, id_of(header));
        self.parents.insert(place.1, parent);
        let Some(term) = self.terms.get_mut(&view) else {
            self.terms.insert(view, Term { leader: process, base: parent, last: place });
            let before = self.committed.iter().rev().find(|(_, (of, _))| *of < view);
            return match before.map(|(sequence, (_, id))| (*sequence, *id)) {
                Some(committed) if !self.extends(parent, committed) => Err(lacks(view, committed)),
                _ => Ok(()),
            };
        };
        if term.leader != process {
            return Err(("one-leader-a-term", format!("{process:?} leads {view} after {:?}", term.leader)));
        }
        if term.last != parent {
            let what = format!("{leader} puts {place:?} on {parent:?} in {view}, after {:?}", term.last);
            return Err(("a-leader-only-appends", what));
        }
        term.last = place;
        Ok(())
    }

    pub(super) fn on_write(&mut self, replica: ReplicaId, records: &[Record]) -> CheckResult {
        for record in records {
            let Record::Block(block) = record else { continue };
            let header = &block.header.body;
            let slot = (header.view, header.sequence);
            let id = id_of(header);
            // Each block names its parent, so two logs that contain it agree on all earlier blocks.
            if *self.logged.entry(slot).or_insert(id) != id {
                return Err(("logs-match", format!("{replica} has {id:?} at {slot:?}, another one has not")));
            }
        }
        Ok(())
    }

    pub(super) fn on_commit(&mut self, block: &OrderedBlock) -> CheckResult {
        let header = &block.block.header.body;
        let committed = (header.sequence, block.id);
        if block.certificate.is_none()
            || self.committed.insert(header.sequence, (header.view, block.id)).is_some()
        {
            return Ok(());
        }
        let mut later = self.terms.range(header.view.next()..);
        let without = later.find(|(_, term)| !self.extends(term.base, committed));
        without.map_or(Ok(()), |(view, _)| Err(lacks(*view, committed)))
    }

    pub(super) fn on_executed(&mut self, replica: ReplicaId, block: &ArchivedBlock) -> CheckResult {
        let state = (block.id(), block.result_root);
        let known = *self.states.entry(block.sequence()).or_insert(state);
        if known != state {
            let what = format!("{replica} has {state:?} after {}, others {known:?}", block.sequence());
            return Err(("equal-states", what));
        }
        Ok(())
    }

    /// Returns true if `below` is `top` or one of its ancestors.
    fn extends(&self, mut top: BlockName, below: BlockName) -> bool {
        while top.0 > below.0 {
            let Some(parent) = self.parents.get(&top.1) else { return false };
            top = *parent;
        }
        top == below
    }
}

fn lacks(view: View, committed: BlockName) -> (&'static str, String) {
    ("a-leader-has-all-committed", format!("{view} begins without {committed:?}"))
}
