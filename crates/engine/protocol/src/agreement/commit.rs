//! Step 4, execute: commits certified blocks and passes them to execution (N14, E10).
//!
//! A quorum of COMMIT votes forms a commit certificate, which makes its block and all ancestors
//! final: no later leader can drop them. Blocks are output in order, so every replica reaches the
//! same state. They wait here while the execution queue is full.

use crate::agreement::slot::Votes;
use crate::limits::SLOTS_AHEAD;
use crate::output::{Note, Output};
use crate::record::{Record, Voting};
use crate::replica::Replica;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Block, Certificate, Digest, Evidence, OrderedBlock, Phase, Sequence, Signed};

/// Blocks waiting for execution are released in groups. A group is the number of waiting blocks
/// divided by this constant, and at least one block.
const RESUME_BATCH_BLOCKS: u64 = 16;

impl Replica {
    /// N14: commits the certificate's block and all its ancestors.
    pub(super) fn commit(&mut self, certificate: Certificate) {
        let view = certificate.view;
        let is_full = self.chain.committed >= self.execution_end() || self.backlog.is_full();
        if is_full && self.chain.final_block.is_none() {
            if self.withhold(&certificate) {
                self.on_progress(view);
            }
            return;
        }
        let mut records = self.unwritten_blocks(certificate.id);
        if self.lock.certificate.as_ref() != Some(&certificate) {
            records.push(Record::Certificate(certificate.clone()));
        }
        self.persist(records);
        let old_committed = self.chain.committed;
        self.commit_chain(&certificate);
        if self.chain.last_commit.as_ref().is_none_or(|held| held.sequence < certificate.sequence) {
            self.chain.last_commit = Some(certificate);
        }
        self.after_commit(view);
        debug_assert!(
            self.chain.committed > old_committed || self.chain.final_block.is_some(),
            "a commit certificate above the tip must advance the tip"
        );
    }

    /// E10: defers this block and its ancestors until the execution queue has room. Returns true if
    /// it is the highest deferred block.
    fn withhold(&mut self, certificate: &Certificate) -> bool {
        // C5, R5: keep the certificate, because a later one may release this block. On a replica
        // that is always backlogged, no block would otherwise keep its own certificate.
        self.chain.replayed.insert(certificate.sequence, certificate.clone());
        self.catch_up.withhold(certificate)
    }

    /// Returns the highest sequence number that may be passed to execution now.
    pub(crate) fn execution_end(&self) -> Sequence {
        // E10: leave room for the slots that are in flight when the leader pauses.
        let tunables = &self.config.tunables;
        self.chain.executed.plus(tunables.execution_lag_max.saturating_add(tunables.in_flight_max).max(1))
    }

    /// Returns the highest final sequence number up to which all blocks are stored. This includes
    /// blocks that are waiting for room in the execution queue.
    pub(crate) fn agreed(&self) -> Sequence {
        let withheld = self.catch_up.withheld.as_ref().map(|certificate| certificate.sequence);
        withheld.map_or(self.chain.committed, |sequence| sequence.max(self.chain.committed))
    }

    /// Commits a stored block and its ancestors, as far as the execution queue has room.
    pub(crate) fn commit_chain(&mut self, certificate: &Certificate) {
        let end = self.execution_end();
        for id in self.chain.path_to(certificate.id, |_| true) {
            if self.chain.final_block.is_some() && !injected_bugs::is_on(Bug::CommitsAboveFinalBlock) {
                // H9: the next epoch reuses the sequence numbers above the final block.
                break;
            }
            if id != certificate.id && injected_bugs::is_on(Bug::AncestorsNotCommitted) {
                continue;
            }
            let Some(entry) = self.chain.entries.get(&id) else { return };
            let Some(block) = entry.block.clone() else { return };
            if block.header.body.sequence > end || self.backlog.is_full() {
                // E10: the remaining blocks wait until the execution queue has room.
                self.withhold(certificate);
                return;
            }
            let own = match self.chain.replayed.remove(&block.header.body.sequence) {
                _ if id == certificate.id => Some(certificate.clone()),
                replayed => replayed.filter(|replayed| replayed.id == id),
            };
            self.commit_block(id, block, own);
        }
        self.try_end(certificate);
    }

    /// Releases deferred blocks once the execution queue has room. A single block is released
    /// immediately, because other replicas may need this replica's vote on the next one (N7). A
    /// long backlog, as after a restart, is released in groups.
    pub(crate) fn on_execution_room(&mut self) {
        let waiting = self.agreed().since(self.chain.committed);
        let more = (waiting / RESUME_BATCH_BLOCKS).min(self.config.tunables.execution_lag_max / 2);
        if self.chain.committed.plus(more) >= self.execution_end() || self.backlog.is_full() {
            return;
        }
        match self.catch_up.withheld.take() {
            Some(certificate) => self.on_certificate(certificate, None),
            None => self.resume_range(),
        }
    }

    fn commit_block(&mut self, id: Digest, block: Arc<Block>, certificate: Option<Certificate>) {
        self.on_ordered_late(&id, &block);
        self.on_requests_committed(&block);
        let rank = block.header.body.rank();
        self.measure_commit_time(rank);
        let committed = Arc::new(OrderedBlock { id, block, certificate });
        self.chain.advance(Arc::clone(&committed));
        if rank.view == self.current.view {
            self.tenure.count(&self.config.committee.parameters, self.now);
        }
        self.out.push_back(Output::Commit(committed));
        debug_assert_eq!(self.chain.committed, rank.sequence, "blocks are committed in order");
    }

    fn after_commit(&mut self, view: outvote_types::View) {
        self.chain.forget_below();
        self.slots.forget(&self.current, self.chain.committed);
        self.catch_up.forget(self.chain.committed, self.lock.rank);
        self.on_progress(view);
        self.on_block_held();
    }

    /// Handles a commit certificate for a sequence number that is already committed.
    pub(super) fn on_late_commit(&mut self, certificate: Certificate) {
        match self.chain.ids.get(certificate.sequence) {
            Some(id) if *id != certificate.id => self.on_fork(&certificate),
            Some(_) => {
                self.try_end(&certificate);
                let Some((cached, _)) = self.chain.cache.get_mut(certificate.sequence) else {
                    return;
                };
                if cached.certificate.is_none() {
                    // The block was committed through a descendant. Its own certificate makes
                    // receipts shorter.
                    let block = OrderedBlock { certificate: Some(certificate.clone()), ..(**cached).clone() };
                    *cached = Arc::new(block);
                    self.out.push_back(Output::Certified(certificate));
                }
            }
            None => {}
        }
    }

    pub(super) fn on_impossible(&mut self, certificate: &Certificate) {
        if certificate.phase == Phase::Commit
            && certificate.sequence.since(self.chain.committed) <= SLOTS_AHEAD
        {
            // A later block was committed that does not extend this replica's committed chain.
            self.on_fork(certificate);
        }
    }

    /// X5: handles a fork. Two conflicting committed blocks prove that more than `f` replicas lied,
    /// so this replica records evidence against them and stops voting.
    fn on_fork(&mut self, certificate: &Certificate) {
        let rank = certificate.rank();
        if let Some(slot) = self.slots.get(rank) {
            let doubles: Vec<Evidence> = contradictions(slot.votes(certificate.phase), certificate);
            doubles.into_iter().for_each(|evidence| self.convict(evidence));
        }
        self.persist(alloc::vec![Record::Certificate(certificate.clone())]);
        self.retire("X5 two commit certificates contradict each other");
    }

    pub(crate) fn become_observer(&mut self, why: &'static str) {
        if self.may_vote() {
            // D17: this key must never vote again.
            self.voting = Voting::Observer { why };
            self.note(Note::Observer { why });
        }
    }
}

/// Returns evidence against each signer of `certificate` who earlier voted for a different block in
/// the same slot.
fn contradictions(votes: &Votes, certificate: &Certificate) -> Vec<Evidence> {
    let pairs = certificate.votes.iter().filter_map(|(replica, signature)| {
        let (id, first) = votes.get(replica).filter(|(id, _)| *id != certificate.id)?;
        let second = certificate.vote_of(*replica);
        let first = Signed::new(outvote_types::Vote { id: *id, ..second }, *first);
        Some(Evidence::Votes(first, Signed::new(second, *signature)))
    });
    pairs.collect()
}
