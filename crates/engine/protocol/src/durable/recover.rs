//! Crash recovery: restores state from the log and decides when voting resumes (D7 to D11).
//! `outvote-wal` decides whether the replica may vote at all.

use crate::agreement::{AllowedChildren, HeldBlock, Mode, Tip};
use crate::durable::entering::EpochEntry;
use crate::durable::log_contents::LogContents;
use crate::output::Note;
use crate::record::{Justification, Voting, VotingState};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Block, Certificate, Digest, Evidence, NewView, Phase, Rank, Sequence};

impl Replica {
    /// Restores the replica's state from the contents of its log.
    pub(crate) fn restore_from_log(&mut self, mut found: LogContents, voting: Voting, first_start: bool) {
        let (justification, opening) = found.take_justification(self.current.view);
        self.own_statements.shared = voting == Voting::Twin;
        self.take_blocks(found.blocks);
        self.take_evidence(found.evidence);
        if let Some(stable) = found.stable {
            self.checkpoints.set_stable(stable);
        }
        self.apply_retirement();
        self.take_lock(&found.certificates, voting);
        let is_first_promise = self.config.committee.epoch.0 > 0 && self.disk.promise.counter == 0;
        if is_first_promise && self.may_vote() && !injected_bugs::is_on(Bug::EntersUnreminded) {
            // H16: wait for peers before voting in the epoch, even after a restart in between.
            self.entering = Some(EpochEntry::new(first_start));
            return;
        }
        if !first_start {
            self.rewrite_voting_state();
        }
        self.take_commits(found.last_commit, found.certificates);
        self.take_view(first_start, justification, opening);
        self.refetch_lock();
    }

    /// Loads the logged blocks above the last executed block.
    fn take_blocks(&mut self, blocks: Vec<Arc<Block>>) {
        for block in blocks {
            let header = &block.header.body;
            let id = header.id();
            if header.sequence <= self.chain.committed {
                continue;
            }
            let mut entry = HeldBlock::new(block.header.clone(), self.now, self.wall, self.now);
            for batch in &block.batches {
                entry.fill(batch, self.now);
            }
            entry.written = true;
            entry.from_log = true;
            self.chain.put(id, entry);
        }
    }

    fn take_evidence(&mut self, evidence: Vec<Evidence>) {
        for evidence in evidence {
            if let Some(charge) = evidence.charge(self.quorum, self.config.committee.epoch()) {
                self.charges.learn(charge.accused, charge.rule, &evidence);
            }
        }
    }

    /// Restores the lock named in the latest voting state record.
    fn take_lock(&mut self, certificates: &BTreeMap<(Rank, Digest), Certificate>, voting: Voting) {
        let promise = self.disk.promise;
        if promise.is_retired() {
            // D24: `apply_retirement` has already made this replica an observer.
            return;
        }
        if promise.epoch != self.config.committee.epoch() {
            // D19: voting state from another epoch says nothing about votes in this one.
            return self.become_observer("D19 the voting state on disk belongs to another committee");
        }
        if promise.high_rank == self.config.base.rank() || injected_bugs::is_on(Bug::LockLostAtRestart) {
            return;
        }
        let is_proven = certificates.contains_key(&(promise.high_rank, promise.high_id));
        match voting {
            // D13: this write never finished, so no COMMIT depended on it and the previous lock
            // applies. Keeping its view and lease is harmless.
            Voting::AllowedAfterGap { before } if !is_proven => self.take_earlier_lock(&before, certificates),
            // D15: ignore any higher certificate that reached the disk without its voting state. No
            // vote depended on it, and a peer can send it again.
            _ => self.take_lock_of(&promise, certificates),
        }
    }

    fn apply_retirement(&mut self) {
        if self.own_statements.retired {
            self.become_observer("D18 this disk was previously found to be an outdated copy");
        }
    }

    fn take_earlier_lock(
        &mut self,
        before: &VotingState,
        certificates: &BTreeMap<(Rank, Digest), Certificate>,
    ) {
        // D19: a lock from another epoch does not apply.
        let names_any = before.epoch == self.disk.promise.epoch && before.high_rank > self.config.base.rank();
        if names_any {
            self.take_lock_of(before, certificates);
        }
        self.disk.promise.high_rank = self.lock.rank;
        self.disk.promise.high_id = self.lock.id;
        // D18: if the write did finish and was corrupted later, a COMMIT that depended on it will
        // reveal the data loss.
        self.own_statements.locked_at(self.lock.rank);
    }

    /// D13: rewrites the recovered voting state before any message that depends on it is sent.
    ///
    /// An unfinished write may have left only one copy. Later writes would also move the damage
    /// away from the end of the log, where it could no longer be treated as an unfinished write.
    pub(super) fn rewrite_voting_state(&mut self) {
        if self.may_vote() {
            let lease = self.disk.promise.lease;
            self.disk.view_ticket = self.persist_voting_state(Vec::new(), lease);
        }
    }

    /// D23: restores the lock from an intact voting state record. A lost certificate can safely be
    /// fetched from a peer, because its signatures prove it.
    fn take_lock_of(&mut self, promise: &VotingState, certificates: &BTreeMap<(Rank, Digest), Certificate>) {
        let rank = promise.high_rank;
        let id = promise.high_id;
        let certificate = certificates.get(&(rank, id)).cloned();
        if certificate.is_none() {
            self.note(Note::ProofMissing { rank, id });
        }
        self.lock.set(rank, id, certificate);
    }

    /// Replays the blocks that the log shows as committed but that are not executed yet.
    fn take_commits(
        &mut self,
        last_commit: Option<Certificate>,
        certificates: BTreeMap<(Rank, Digest), Certificate>,
    ) {
        let Some(certificate) = last_commit else { return };
        self.chain.last_commit = Some(certificate.clone());
        let committed = self.chain.committed;
        let last = certificate.sequence;
        let above = certificates.into_values().filter(|certificate| {
            certificate.phase == Phase::Commit
                && (committed < certificate.sequence && certificate.sequence <= last)
        });
        self.chain.replayed = above.map(|certificate| (certificate.sequence, certificate)).collect();
        if certificate.sequence <= self.chain.committed {
            return self.try_end(&certificate);
        }
        if !self.chain.holds(certificate.id, certificate.sequence) {
            self.need_certified(&certificate, None);
            self.catch_up.keep(certificate);
            // D23, D25: still commit the blocks below the gap, because this may be their last copy.
            return if let Some(highest) = self.highest_held_commit() {
                self.commit_chain(&highest);
                self.chain.forget_below();
            };
        }
        self.commit_chain(&certificate);
        self.chain.forget_below();
    }

    /// Returns the highest logged commit certificate whose block and ancestors are all stored.
    fn highest_held_commit(&mut self) -> Option<Certificate> {
        let mut highest = None;
        for certificate in self.chain.replayed.values().cloned().collect::<Vec<_>>() {
            if !self.chain.holds(certificate.id, certificate.sequence) {
                // All later blocks descend from the missing one.
                break;
            }
            highest = Some(certificate);
        }
        highest
    }

    pub(super) fn take_view(
        &mut self,
        first_start: bool,
        justification: Option<Justification>,
        opening: Option<NewView>,
    ) {
        let view = self.disk.promise.view;
        self.current.justification = justification.unwrap_or(Justification::Genesis);
        // Keep the NEWVIEW for lagging peers. V21: this replica never acts on it again.
        self.current.new_view = opening;
        if injected_bugs::is_on(Bug::NewViewAfterRestart) {
            self.current.new_view = None;
        }
        if (first_start || (view.0 == 0 && injected_bugs::is_on(Bug::VotesAgainAfterRestart)))
            && self.may_vote()
        {
            return self.begin_first_view();
        }
        // V21: a previous process entered this view, not the running one.
        self.current.entered_here = injected_bugs::is_on(Bug::NewViewAfterRestart);
        if !self.may_vote() {
            return;
        }
        // D7: the earlier PREPARE votes are unknown, so prepare nothing at or below the lease. N18:
        // in crash-tolerant mode only the leader prepares, and a restarted leader no longer leads.
        self.current.sitting_out = self.quorum.sits_out_after_restart();
        if injected_bugs::is_on(Bug::LeaseLostAtRestart) {
            self.disk.promise.lease = Sequence(0);
        }
        self.disk.durable_lease = self.disk.promise.lease;
        let lock = self.lock.clone();
        let sequence = lock.rank.sequence;
        if lock.rank.view == view
            && let Some(certificate) = lock.certificate
            && self.chain.holds(lock.id, sequence)
        {
            // D9: if the lock is at or above the lease, this ends the abstention.
            self.fast_forward(&certificate);
        }
        if self.is_leader() {
            // D10: a restarted leader cannot propose in this view, so it asks to be replaced.
            self.suspect(Suspicion::HandingOver);
        }
    }

    /// Q6, H15: starts view 0 as if a NEWVIEW based on the epoch's starting block had been
    /// accepted.
    fn begin_first_view(&mut self) {
        let base = &self.config.base;
        let chain = &self.chain;
        let (sequence, id, time) = match base.sequence.0 {
            0 => (chain.committed, chain.committed_id, chain.committed_time),
            _ => (base.sequence, base.id, base.time),
        };
        let lease = sequence.max(chain.committed).plus(self.config.tunables.lease_slots);
        self.persist_voting_state(Vec::new(), lease);
        if injected_bugs::is_on(Bug::VotesBeforeFirstLease) && self.config.committee.epoch.0 > 0 {
            self.disk.durable_lease = lease;
        }
        if self.chain.committed > sequence {
            // N13: the state was copied from peers that are ahead, so voting starts from a
            // certificate.
            return;
        }
        self.current.mode = Mode::Normal;
        self.current.voted =
            Some(Tip { sequence, id, time, above: self.above_held(id, AllowedChildren::EmptyBlock) });
        self.current.base = sequence;
        self.current.leads = self.is_leader();
        let view = self.current.view;
        self.note(Note::Opened { view });
    }
}
