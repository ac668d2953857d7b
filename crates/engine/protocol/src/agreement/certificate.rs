//! Step 3, COMMIT: locks a prepared block and casts the second vote (N11 to N14).
//!
//! A quorum of PREPARE votes forms a prepare certificate. A replica that has one stores it as its
//! *lock*, waits until the lock and the block are on disk, and then votes COMMIT.
//!
//! This second round lets a decision survive a leader change. A COMMIT vote promises to show the
//! lock to every future leader. Once a quorum has promised that, every new leader hears of the
//! block from at least one honest replica.

use crate::agreement::chain::Missing;
use crate::agreement::current_view::{AllowedChildren, Mode, Tip};
use crate::output::{Draft, Note};
use crate::record::{Justification, Record};
use crate::replica::Replica;
use alloc::boxed::Box;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Certificate, Phase, ReplicaId};

impl Replica {
    /// Handles a certificate with valid signatures, formed locally or received from a peer.
    pub(crate) fn on_certificate(&mut self, certificate: Certificate, from: Option<ReplicaId>) {
        if !certificate.is_well_formed(self.quorum) {
            // Q4: the verifier should already have rejected this certificate.
            return;
        }
        self.complete_lock(&certificate);
        if certificate.phase == Phase::Commit && certificate.sequence <= self.chain.committed {
            self.replace_unproven_lock(&certificate);
            return self.on_late_commit(certificate);
        }
        // Q7: a prepare certificate that ranks no higher than the lock cannot raise it.
        let is_new = match certificate.phase {
            Phase::Commit => true,
            Phase::Prepare => certificate.rank() > self.lock.rank || injected_bugs::is_on(Bug::LockGoesDown),
        };
        if !is_new {
            if self.is_commit_vote_missing(&certificate) {
                return self.vote_commit(&certificate);
            }
            return self.vote_commit_late(&certificate);
        }
        if certificate.view > self.current.view {
            // V12: a certificate from a later view justifies entering that view.
            self.enter(certificate.view, Justification::Certificate(certificate.clone()));
        }
        match self.chain.missing(certificate.id, certificate.sequence) {
            Missing::Nothing => self.accept(certificate),
            // N14, C9: the certificate takes effect only once its blocks have been fetched.
            Missing::Block(..) | Missing::Batches(_) => {
                self.need_certified(&certificate, from);
                self.slots.keep_early(&certificate);
                self.catch_up.keep(certificate);
            }
            Missing::Impossible => self.on_impossible(&certificate),
        }
    }

    /// D23: restores the lock's certificate if it was lost through disk damage.
    fn complete_lock(&mut self, certificate: &Certificate) {
        if !self.lock.lacks(certificate) {
            return;
        }
        self.lock.certificate = Some(certificate.clone());
        // D2: messages that name this lock must wait until the certificate is durable too.
        self.disk.promise_ticket = self.persist(alloc::vec![Record::Certificate(certificate.clone())]);
        self.refetch_lock();
        if certificate.view == self.current.view && self.chain.holds(certificate.id, certificate.sequence) {
            // D9: fast-forward, as a restart would if it found the certificate on disk.
            self.fast_forward(certificate);
        }
        self.send_delayed_view_change();
    }

    /// D23: raises a lock that lacks its certificate to the last committed block. If the state is
    /// ahead of the log, peers may have nothing newer to offer, and no longer have the lost one.
    fn replace_unproven_lock(&mut self, certificate: &Certificate) {
        if self.lock.lacks_proof()
            && certificate.id == self.chain.committed_id
            && certificate.rank() > self.lock.rank
            && certificate.view < self.current.view
            && !injected_bugs::is_on(Bug::UnprovenLockKept)
        {
            self.raise_lock(certificate);
            self.send_delayed_view_change();
        }
    }

    /// V14: sends the VIEWCHANGE that had to wait for the lock's certificate.
    fn send_delayed_view_change(&mut self) {
        if let Justification::Timeout(timeout) = &self.current.justification
            && self.current.mode == Mode::Changing
        {
            self.send_view_change(timeout.clone());
        }
    }

    /// Acts on a certificate whose block and ancestors are all stored.
    fn accept(&mut self, certificate: Certificate) {
        self.raise_lock(&certificate);
        if certificate.view == self.current.view {
            if self.current.lacks_justification() {
                self.complete_justification(Justification::Certificate(certificate.clone()));
            }
            // N13: prepare before skipping ahead, because other replicas may need this vote.
            self.try_prepare(Some(certificate.sequence));
            self.fast_forward(&certificate);
            self.vote_commit(&certificate);
        } else if injected_bugs::is_on(Bug::OldBlocksVotedFor) {
            self.send_commit(&certificate);
        }
        let is_premature = injected_bugs::is_on(Bug::CommitAfterPrepare)
            || (injected_bugs::is_on(Bug::EndsOnPrepares) && self.chain.has_change_up_to(certificate.id));
        if certificate.phase == Phase::Commit || is_premature {
            self.commit(certificate);
        } else if certificate.view == self.current.view {
            // P7: mark requests as ordered only for the current view. A late certificate from an
            // earlier view may be for a dropped block, whose requests are still pending.
            self.on_ordered(certificate.id);
        }
    }

    /// N13: skips ahead to a certified block above the last prepared one, and resumes voting from
    /// there.
    pub(crate) fn fast_forward(&mut self, certificate: &Certificate) {
        let behind = self.current.voted.is_none_or(|tip| tip.sequence < certificate.sequence);
        // D9: an abstaining replica may resume voting only from a block at or above its lease.
        let below_lease = self.current.sitting_out
            && certificate.sequence < self.disk.promise.lease
            && self.may_vote()
            && !injected_bugs::is_on(Bug::SitsOutTooShort);
        if !behind || below_lease {
            return;
        }
        let Some(time) = self.chain.time_of(certificate.id, certificate.sequence) else { return };
        let above = self.above_held(certificate.id, AllowedChildren::Nothing);
        self.current.voted = Some(Tip { sequence: certificate.sequence, id: certificate.id, time, above });
        self.current.base = certificate.sequence;
        let view = self.current.view;
        // D18: a replica that became an observer while abstaining follows the log but does not
        // vote.
        if core::mem::take(&mut self.current.sitting_out) && self.may_vote() {
            self.note(Note::VotesAgain { view });
        }
        if self.current.mode == Mode::Changing {
            // N13: fast-forwarding enters normal mode, so this view's NEWVIEW is now ignored (V21).
            self.current.mode = Mode::Normal;
            self.note(Note::Opened { view });
        }
    }

    /// N11: votes COMMIT. The vote is sent once the lock, the block and all its ancestors are
    /// durable.
    fn vote_commit(&mut self, certificate: &Certificate) {
        // N12: a COMMIT for a later slot also covers the earlier slots.
        if self.may_vote() && certificate.sequence > self.current.committed_vote {
            self.current.committed_vote = certificate.sequence;
            if self.quorum.prepares_alone() {
                // N18: COMMIT is the only vote in this mode, so it starts the commit timer (V3).
                self.slots.at(certificate.rank()).voted_at.get_or_insert(self.now);
            }
            self.send_commit(certificate);
        }
    }

    /// N18: returns true if this certificate is the lock and this process has not voted for it. The
    /// replica may have crashed between storing the lock and voting. In crash-tolerant mode, no
    /// other vote would tell the leader that this replica has the block.
    fn is_commit_vote_missing(&mut self, certificate: &Certificate) -> bool {
        self.quorum.prepares_alone()
            && certificate.rank() == self.lock.rank
            && certificate.view == self.current.view
            && certificate.sequence > self.current.committed_vote
            && self.chain.holds(certificate.id, certificate.sequence)
    }

    /// N12: votes COMMIT for a slot that was certified after a later slot. Other replicas may lack
    /// the later certificate, or need this vote for a quorum.
    fn vote_commit_late(&mut self, certificate: &Certificate) {
        let rank = certificate.rank();
        let is_covered =
            certificate.view == self.current.view && certificate.sequence < self.current.committed_vote;
        let is_unsent =
            self.slots.get(rank).is_some_and(|slot| !slot.is_committed_late && slot.my_commit.is_none());
        if self.may_vote()
            && is_covered
            && is_unsent
            && self.own_statements.has_committed_below(rank)
            && self.chain.holds(certificate.id, certificate.sequence)
        {
            self.slots.at(rank).is_committed_late = true;
            // D1: the lock already covers this slot and is unchanged. Persist the certificate
            // anyway, as before every COMMIT.
            self.persist(alloc::vec![Record::Certificate(certificate.clone())]);
            self.send_commit(certificate);
        }
    }

    /// N12: applies certificates that arrived before their blocks, one by one as the blocks arrive.
    /// Waiting for the highest certificate alone could take forever, because higher ones keep
    /// arriving.
    pub(crate) fn accept_early(&mut self) {
        while let Some(certificate) = self.next_early() {
            self.on_certificate(*certificate, None);
        }
    }

    /// Takes the lowest waiting prepare certificate above the lock, if its block has arrived.
    fn next_early(&mut self) -> Option<Box<Certificate>> {
        let next = self
            .slots
            .above(self.current.view, self.chain.committed)
            .filter_map(|slot| slot.early.as_deref())
            .find(|early| early.rank() > self.lock.rank)?;
        let rank = next.rank();
        // D18: after a restart, the first COMMIT must be for the highest certificate.
        let is_due =
            self.own_statements.has_committed_below(rank) && self.chain.holds(next.id, next.sequence);
        self.slots.at(rank).early.take_if(|_| is_due)
    }

    /// N14: applies commit certificates that arrived before their blocks. The highest one whose
    /// block is stored suffices, because it commits all ancestors.
    pub(crate) fn commit_early(&mut self) {
        let agreed = self.agreed();
        let chain = &mut self.chain;
        let is_held = |early: &&Certificate| chain.holds(early.id, early.sequence);
        let early =
            self.slots.above(self.current.view, agreed).filter_map(|slot| slot.early_commit.as_deref());
        let Some(rank) = early.take_while(is_held).last().map(Certificate::rank) else { return };
        // D18: as in `next_early`. An observer is exempt, because it never sends a first COMMIT and
        // would wait forever.
        if (!self.may_vote() || self.own_statements.has_committed_below(rank))
            && let Some(certificate) = self.slots.at(rank).early_commit.take()
        {
            self.on_certificate(*certificate, None);
        }
    }

    fn send_commit(&mut self, certificate: &Certificate) {
        let vote = self.vote(Phase::Commit, certificate.rank(), certificate.id);
        // D1, D2: the latest voting state record names this view, and this lock or a higher one.
        // Wait for the latest write of any kind, because a refetched block (C7, D23) may have been
        // written after that record.
        let gate = self.disk.gate(self.disk.last).filter(|_| !injected_bugs::is_on(Bug::CommitBeforeLock));
        self.send(self.awaits_commit(), Draft::Commit(vote), gate);
    }
}
