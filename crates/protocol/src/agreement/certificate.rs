//! What a certificate does: it raises the lock, lets votes go on, and COMMIT leave (N11 to N14).

use crate::agreement::chain::Missing;
use crate::agreement::current_view::{Above, Mode, Tip};
use crate::output::{Draft, Note};
use crate::record::{Justification, Record};
use crate::replica::Replica;
use alloc::boxed::Box;
use outvote_types::planted::{self, Bug};
use outvote_types::{Certificate, Phase, ReplicaId};

impl Replica {
    /// A certificate, formed here or shown by a peer. Its signatures hold.
    pub(crate) fn on_certificate(&mut self, certificate: Certificate, from: Option<ReplicaId>) {
        if !certificate.is_well_formed(self.quorum) {
            // Q4: the verifier should have refused it already.
            return;
        }
        self.complete_lock(&certificate);
        if certificate.phase == Phase::Commit && certificate.sequence <= self.chain.committed {
            return self.on_late_commit(certificate);
        }
        // Q7: what ranks no higher than what is held changes nothing.
        let is_news = match certificate.phase {
            Phase::Commit => true,
            Phase::Prepare => certificate.rank() > self.lock.rank || planted::is_on(Bug::LockGoesDown),
        };
        if !is_news {
            if self.is_lock_unsaid(&certificate) {
                return self.vote_commit(&certificate);
            }
            return self.vote_commit_late(&certificate);
        }
        if certificate.view > self.current.view {
            // V12: a certificate of a view is the right to be in it.
            self.enter(certificate.view, Justification::Certificate(certificate.clone()));
        }
        match self.chain.missing(certificate.id, certificate.sequence) {
            Missing::Nothing => self.accept(certificate),
            // N14, C9: nothing follows from it before its data is here.
            Missing::Block(..) | Missing::Batches(_) => {
                self.need_certified(&certificate, from);
                self.slots.keep_early(&certificate);
                self.catch_up.keep(certificate);
            }
            Missing::Impossible => self.on_impossible(&certificate),
        }
    }

    /// D23: takes the proof of a lock that was lost from the disk.
    fn complete_lock(&mut self, certificate: &Certificate) {
        if !self.lock.lacks(certificate) {
            return;
        }
        self.lock.certificate = Some(certificate.clone());
        // D2: what names this lock waits for its proof as it does for its promise.
        self.disk.promise_ticket = self.persist(alloc::vec![Record::Certificate(certificate.clone())]);
        self.refetch_lock();
        if certificate.view == self.current.view && self.chain.holds(certificate.id, certificate.sequence) {
            // D9: as at a restart that finds it on the disk.
            self.fast_forward(certificate);
        }
        if let Justification::Timeout(timeout) = &self.current.justification
            && self.current.mode == Mode::Changing
        {
            // V14: what could not be told before.
            self.send_view_change(timeout.clone());
        }
    }

    /// A certificate whose block and ancestors are held.
    fn accept(&mut self, certificate: Certificate) {
        self.raise_lock(&certificate);
        if certificate.view == self.current.view {
            if self.current.lacks_justification() {
                self.complete_justification(Justification::Certificate(certificate.clone()));
            }
            // N13: the others may lack this very vote.
            self.try_prepare(Some(certificate.sequence));
            self.fast_forward(&certificate);
            self.vote_commit(&certificate);
        } else if planted::is_on(Bug::OldBlocksVotedFor) {
            self.send_commit(&certificate);
        }
        let is_hasty = planted::is_on(Bug::CommitAfterPrepare)
            || (planted::is_on(Bug::EndsOnPrepares) && self.chain.has_change_up_to(certificate.id));
        if certificate.phase == Phase::Commit || is_hasty {
            self.commit(certificate);
        } else if certificate.view == self.current.view {
            // P7: a block of an earlier view that is certified late may lie beside this view's
            // base; its requests still wait.
            self.on_ordered(certificate.id);
        }
    }

    /// N13: votes go on from a certified block above the last prepared one.
    pub(crate) fn fast_forward(&mut self, certificate: &Certificate) {
        let behind = self.current.voted.is_none_or(|tip| tip.sequence < certificate.sequence);
        // D9: while sitting out, only a block at or above the lease ends it.
        let below_lease = self.current.sitting_out
            && certificate.sequence < self.disk.promise.lease
            && self.may_vote()
            && !planted::is_on(Bug::SitsOutTooShort);
        if !behind || below_lease {
            return;
        }
        let Some(time) = self.chain.time_of(certificate.id, certificate.sequence) else { return };
        let above = self.above_held(certificate.id, Above::Nothing);
        self.current.voted = Some(Tip { sequence: certificate.sequence, id: certificate.id, time, above });
        self.current.base = certificate.sequence;
        let view = self.current.view;
        // D18: a replica that was retired while it sat out follows on, and casts no vote.
        if core::mem::take(&mut self.current.sitting_out) && self.may_vote() {
            self.note(Note::VotesAgain { view });
        }
        if self.current.mode == Mode::Changing {
            // N13: this sets normal mode by itself; a NEWVIEW of this view means nothing any more
            // (V21).
            self.current.mode = Mode::Normal;
            self.note(Note::Opened { view });
        }
    }

    /// N11: COMMIT once the lock, the block and all ancestors are durable.
    fn vote_commit(&mut self, certificate: &Certificate) {
        // N12: a later slot covers the earlier ones.
        if self.may_vote() && certificate.sequence > self.current.committed_vote {
            self.current.committed_vote = certificate.sequence;
            if self.quorum.prepares_alone() {
                // N18: this is the one vote, and so what the clocks run from (V3).
                self.slots.at(certificate.rank()).voted_at.get_or_insert(self.now);
            }
            self.send_commit(certificate);
        }
    }

    /// N18: whether this is the lock that an earlier life may have died with before it could vote.
    /// No other round would show the leader that it is here.
    fn is_lock_unsaid(&mut self, certificate: &Certificate) -> bool {
        self.quorum.prepares_alone()
            && certificate.rank() == self.lock.rank
            && certificate.view == self.current.view
            && certificate.sequence > self.current.committed_vote
            && self.chain.holds(certificate.id, certificate.sequence)
    }

    /// N12: a slot that was certified after a later one. The others may lack the later certificate,
    /// or this very vote.
    fn vote_commit_late(&mut self, certificate: &Certificate) {
        let rank = certificate.rank();
        let is_covered =
            certificate.view == self.current.view && certificate.sequence < self.current.committed_vote;
        let is_unsaid =
            self.slots.get(rank).is_some_and(|slot| !slot.is_committed_late && slot.my_commit.is_none());
        if self.may_vote()
            && is_covered
            && is_unsaid
            && self.own_statements.has_committed_below(rank)
            && self.chain.holds(certificate.id, certificate.sequence)
        {
            self.slots.at(rank).is_committed_late = true;
            // D1: the lock covers it, and stays. This certificate is written as any other is that a
            // COMMIT rests on.
            self.persist(alloc::vec![Record::Certificate(certificate.clone())]);
            self.send_commit(certificate);
        }
    }

    /// N12: certificates that were complete before their blocks take effect one by one as these
    /// come, and not the highest alone: that may be another one each time.
    pub(crate) fn accept_early(&mut self) {
        while let Some(certificate) = self.next_early() {
            self.on_certificate(*certificate, None);
        }
    }

    /// The lowest of them above the lock, if its block is here.
    fn next_early(&mut self) -> Option<Box<Certificate>> {
        let next = self
            .slots
            .above(self.current.view, self.chain.committed)
            .filter_map(|slot| slot.early.as_deref())
            .find(|early| early.rank() > self.lock.rank)?;
        let rank = next.rank();
        // D18: the first COMMIT since the start is for the highest one, as it would be without
        // these.
        let is_due =
            self.own_statements.has_committed_below(rank) && self.chain.holds(next.id, next.sequence);
        self.slots.at(rank).early.take_if(|_| is_due)
    }

    /// N14: the same for commit certificates. The highest whose block is here is enough for all
    /// below it.
    pub(crate) fn commit_early(&mut self) {
        let agreed = self.agreed();
        let chain = &mut self.chain;
        let is_here = |early: &&Certificate| chain.holds(early.id, early.sequence);
        let early =
            self.slots.above(self.current.view, agreed).filter_map(|slot| slot.early_commit.as_deref());
        let Some(rank) = early.take_while(is_here).last().map(Certificate::rank) else { return };
        // D18: as above. An observer sends no COMMIT, and would otherwise wait for its first one
        // for ever.
        if (!self.may_vote() || self.own_statements.has_committed_below(rank))
            && let Some(certificate) = self.slots.at(rank).early_commit.take()
        {
            self.on_certificate(*certificate, None);
        }
    }

    fn send_commit(&mut self, certificate: &Certificate) {
        let vote = self.vote(Phase::Commit, certificate.rank(), certificate.id);
        // D1, D2: the last promise names this lock or a higher one of this view, and the view
        // itself. Where a lock that was there already got its block back (C7, D23), the block was
        // handed to the disk after that promise.
        let gate = self.disk.gate(self.disk.last).filter(|_| !planted::is_on(Bug::CommitBeforeLock));
        self.send(self.awaits_commit(), Draft::Commit(vote), gate);
    }
}
