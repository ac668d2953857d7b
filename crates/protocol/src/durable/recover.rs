//! When a replica votes again after a restart (D7 to D11). `outvote-wal` says whether it may.

use crate::agreement::{Above, HeldBlock, Mode, Tip};
use crate::durable::entering::Entering;
use crate::durable::log_contents::LogContents;
use crate::output::Note;
use crate::record::{Justification, Promise, Voting};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::planted::{self, Bug};
use outvote_types::{Block, Certificate, Digest, Evidence, NewView, Phase, Rank, Sequence};

impl Replica {
    /// Takes over all that the log holds.
    pub(crate) fn go_on_from_log(&mut self, mut found: LogContents, voting: Voting, first_start: bool) {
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
        if is_first_promise && self.may_vote() && !planted::is_on(Bug::EntersUnreminded) {
            // H16: also if it has restarted meanwhile.
            self.entering = Some(Entering::new(first_start));
            return;
        }
        if !first_start {
            self.promise_anew();
        }
        self.take_commits(found.last_commit, found.certificates);
        self.take_view(first_start, justification, opening);
        self.refetch_lock();
    }

    /// Blocks of the log: those above the executed one are needed again, a few below may be asked
    /// for.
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

    /// The lock that the last promise names.
    fn take_lock(&mut self, certificates: &BTreeMap<(Rank, Digest), Certificate>, voting: Voting) {
        let promise = self.disk.promise;
        if promise.is_retired() {
            // D24: `apply_retirement` says so.
            return;
        }
        if promise.epoch != self.config.committee.epoch() {
            // D19: promises of another committee say nothing about this one.
            return self.become_observer("D19 the promises on the disk are another committee's");
        }
        if promise.high_rank == self.config.base.rank() || planted::is_on(Bug::LockLostAtRestart) {
            return;
        }
        let is_proven = certificates.contains_key(&(promise.high_rank, promise.high_id));
        match voting {
            // D13: no COMMIT was ever sent under this promise, so the lock is the one before it.
            // View and lease are taken over; adopting them is harmless.
            Voting::AllowedAfterGap { before } if !is_proven => self.take_earlier_lock(&before, certificates),
            // D15: a higher certificate that reached the disk ahead of its promise was never acted
            // upon, and may be taken later from any peer.
            _ => self.take_lock_of(&promise, certificates),
        }
    }

    fn apply_retirement(&mut self) {
        if self.own_statements.retired {
            self.become_observer("D18 this disk was found to be an old copy before");
        }
    }

    fn take_earlier_lock(&mut self, before: &Promise, certificates: &BTreeMap<(Rank, Digest), Certificate>) {
        // D19: a lock of another committee binds to nothing here.
        let names_any = before.epoch == self.disk.promise.epoch && before.high_rank > self.config.base.rank();
        if names_any {
            self.take_lock_of(before, certificates);
        }
        (self.disk.promise.high_rank, self.disk.promise.high_id) = (self.lock.rank, self.lock.id);
        // D18: if the write was finished after all and rotted, a COMMIT that was sent under it
        // shows that.
        self.own_statements.locked_at(self.lock.rank);
    }

    /// D13: what counts of the disk is promised once more before anything that rests on it is sent.
    /// Of a write that was not finished one copy may be all that is left, and the next write would
    /// cover a gap behind which nothing counts.
    pub(super) fn promise_anew(&mut self) {
        if self.may_vote() {
            let lease = self.disk.promise.lease;
            self.disk.view_ticket = self.persist_promise(Vec::new(), lease);
        }
    }

    /// D23: the promise is whole; where its lock's proof is lost, that proves itself and comes from
    /// a peer that has it.
    fn take_lock_of(&mut self, promise: &Promise, certificates: &BTreeMap<(Rank, Digest), Certificate>) {
        let (rank, id) = (promise.high_rank, promise.high_id);
        let certificate = certificates.get(&(rank, id)).cloned();
        if certificate.is_none() {
            self.note(Note::ProofMissing { rank, id });
        }
        self.lock.set(rank, id, certificate);
    }

    /// Commits again what the log shows to be committed above the executed block.
    fn take_commits(
        &mut self,
        last_commit: Option<Certificate>,
        certificates: BTreeMap<(Rank, Digest), Certificate>,
    ) {
        let Some(certificate) = last_commit else { return };
        self.chain.last_commit = Some(certificate.clone());
        let (committed, last) = (self.chain.committed, certificate.sequence);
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
            // D23, D25: what lies below the hole is agreed and held, perhaps nowhere else any more.
            return if let Some(highest) = self.highest_held_commit() {
                self.hand_out(&highest);
                self.chain.forget_below();
            };
        }
        self.hand_out(&certificate);
        self.chain.forget_below();
    }

    /// The highest commit certificate of the log whose block is held with all its ancestors.
    fn highest_held_commit(&mut self) -> Option<Certificate> {
        let mut highest = None;
        for certificate in self.chain.replayed.values().cloned().collect::<Vec<_>>() {
            if !self.chain.holds(certificate.id, certificate.sequence) {
                // What is above extends what is missing.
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
        // Kept for laggards; V21: never acted upon again.
        self.current.new_view = opening;
        if planted::is_on(Bug::NewViewAfterRestart) {
            self.current.new_view = None;
        }
        if (first_start || (view.0 == 0 && planted::is_on(Bug::VotesAgainAfterRestart))) && self.may_vote() {
            return self.begin_first_view();
        }
        // V21: this process did not enter the view.
        self.current.entered_here = planted::is_on(Bug::NewViewAfterRestart);
        if !self.may_vote() {
            return;
        }
        // D7: what was prepared here before is not known any more, so nothing at or below the lease
        // is prepared. N18: only a leader prepares where members trust each other, and it leads
        // here no more.
        self.current.sitting_out = self.quorum.sits_out_after_restart();
        if planted::is_on(Bug::LeaseLostAtRestart) {
            self.disk.promise.lease = Sequence(0);
        }
        self.disk.durable_lease = self.disk.promise.lease;
        let lock = self.lock.clone();
        let sequence = lock.rank.sequence;
        if let (true, Some(certificate)) = (lock.rank.view == view, lock.certificate)
            && self.chain.holds(lock.id, sequence)
        {
            // D9: the lock itself may end the sitting out.
            self.fast_forward(&certificate);
        }
        if self.is_leader() {
            // D10: a leader that restarts leads no more here, and says so at once.
            self.suspect(Suspicion::HandingOver);
        }
    }

    /// Q6, H15: view 0 begins as if its NEWVIEW on the epoch's base had been accepted.
    fn begin_first_view(&mut self) {
        let (base, chain) = (&self.config.base, &self.chain);
        let (sequence, id, time) = match base.sequence.0 {
            0 => (chain.committed, chain.committed_id, chain.committed_time),
            _ => (base.sequence, base.id, base.time),
        };
        let lease = sequence.max(chain.committed).plus(self.config.tunables.lease_slots);
        self.persist_promise(Vec::new(), lease);
        if planted::is_on(Bug::VotesBeforeFirstLease) && self.config.committee.epoch.0 > 0 {
            self.disk.durable_lease = lease;
        }
        if self.chain.committed > sequence {
            // N13: its state was copied from those who went ahead, so it goes on from a
            // certificate.
            return;
        }
        self.current.mode = Mode::Normal;
        self.current.voted = Some(Tip { sequence, id, time, above: self.above_held(id, Above::EmptyBlock) });
        self.current.base = sequence;
        self.current.leads = self.is_leader();
        let view = self.current.view;
        self.note(Note::Opened { view });
    }
}
