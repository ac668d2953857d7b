//! View change, first half: leaves a failed leader's view and collects locks for the next leader
//! (V10 to V18).
//!
//! A faulty leader can stop progress, so replicas must be able to replace it. A quorum of SUSPECT
//! messages forms a timeout certificate, which moves every replica to the next view. Requiring a
//! quorum stops a liar from removing a good leader on its own.
//!
//! Each replica then sends its lock to the next leader in a VIEWCHANGE message. From a quorum of
//! those, the leader learns of every block that may have been committed, and it announces in
//! NEWVIEW where it continues. The signed part of a VIEWCHANGE is called its *head*.

use crate::agreement::chain::Missing;
use crate::agreement::current_view::{CurrentView, Mode};
use crate::limits::{SILENT_LEADER_TIMEOUT_US, VIEW_CHANGE_TO_ALL};
use crate::output::{Draft, Note, Recipients};
use crate::record::{Justification, Record};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    BoundedVec, Digest, EpochBase, Evidence, Message, NewViewBody, Rank, ReplicaId, Sequence, Signature,
    Signed, Suspect, TimeoutCertificate, View, ViewChange, ViewChangeHead,
};

impl Replica {
    pub(crate) fn on_suspect(&mut self, from: ReplicaId, suspect: Signed<Suspect>) {
        let Suspect { view, replica } = suspect.body;
        if view < self.current.view || !self.quorum.has(replica) {
            return;
        }
        // T10: a SUSPECT wakes this replica even if its sender's PACE was lost. T11: without a
        // quorum, two replicas that suspect the leader would keep each other awake.
        if self.reaches_quorum() {
            self.wake();
        }
        // D2, D13: a peer may echo a SUSPECT that this replica signed before a restart. Do not
        // adopt that one, because it could be resent before the voting state is durable.
        if from == self.config.me && replica == from && view == self.current.view {
            self.view_change.my_suspect = Some(suspect.clone());
        }
        // V8, V11: only a SUSPECT from its signer is fresh. A forwarded one may be long outdated.
        if view == self.current.view && replica == from && from != self.config.me {
            self.view_change.record_suspect(replica, self.now);
        }
        self.view_change.keep(suspect, self.current.view);
        if view == self.current.view && replica == self.leader() && replica != self.config.me {
            // V4: the leader asks to be replaced (D10).
            self.suspect(Suspicion::LeaderResigned);
        }
        self.try_timeout(view);
    }

    /// V11: forms a timeout certificate once q replicas suspect `view`. For the current view, only
    /// replicas that still suspect the leader count.
    pub(crate) fn try_timeout(&mut self, view: View) {
        let vote = |suspect: &Signed<Suspect>| (suspect.body.replica, suspect.signature);
        let mut votes: Vec<(ReplicaId, Signature)> = if view == self.current.view {
            let me = self.config.me;
            let us = self.suspect_counts_us();
            self.view_change.counting_suspects(view, me, us, self.now).map(vote).collect()
        } else {
            self.view_change.suspects_of(view).map(vote).collect()
        };
        // Q4: a certificate is valid only if its votes are sorted by signer.
        votes.sort_unstable_by_key(|(replica, _)| *replica);
        if votes.len() >= self.quorum.quorum() {
            self.on_timeout(TimeoutCertificate { view, votes: BoundedVec::truncated(votes) });
        }
    }

    pub(crate) fn on_timeout(&mut self, timeout: TimeoutCertificate) {
        if !timeout.is_well_formed(self.quorum) {
            return;
        }
        if self.current.lacks_timeout(&timeout) {
            self.complete_justification(Justification::Timeout(timeout.clone()));
            if self.current.mode == Mode::Changing {
                // V14: the VIEWCHANGE could not be sent without this certificate.
                self.send_view_change(timeout);
            }
            return;
        }
        if timeout.view < self.current.view {
            return;
        }
        // V11: broadcast the timeout certificate, so that every replica enters the next view.
        self.send_ready(Recipients::Others, Message::Timeout(timeout.clone()));
        self.enter(timeout.view.next(), Justification::Timeout(timeout));
    }

    /// D26: stores a justification for the current view, replacing one that the disk lost.
    pub(crate) fn complete_justification(&mut self, justification: Justification) {
        // D2: VIEWCHANGE must wait until the justification is durable too.
        self.disk.promise_ticket = self.persist(alloc::vec![Record::Justification(justification.clone())]);
        self.current.justification = justification;
    }

    /// V12, V13: enters a higher view. The replica never votes in an earlier view again.
    pub(crate) fn enter(&mut self, view: View, justification: Justification) {
        if view <= self.current.view {
            return;
        }
        self.wake();
        self.on_view_ended();
        let leader = self.quorum.leader(view);
        let mut next = CurrentView::begin(view, leader, justification.clone(), self.now);
        if let Some(peer) = self.peers.get(leader.index())
            && leader != self.config.me
            && peer.is_silent(self.now)
        {
            // T2: give a leader that has long been silent only a short timeout.
            next.first_view_timeout_us = Some(SILENT_LEADER_TIMEOUT_US);
        }
        let tip = core::mem::replace(&mut self.current, next).voted.map(|tip| tip.id);
        // V13: persist the view, its justification, the lock and the first lease before sending
        // anything in this view. No block counts as prepared in it yet.
        let lease = self.lock.rank.sequence.max(self.chain.committed).plus(self.config.tunables.lease_slots);
        self.persist_voting_state(alloc::vec![Record::Justification(justification.clone())], lease);
        self.slots.forget(&self.current, self.chain.committed);
        self.view_change.begin(view, self.now);
        self.note(Note::Entered { view, leader });
        self.return_requests();
        self.forget_old_blocks(tip, &justification);
        self.performance.begin(self.now);
        self.tenure.begin();
        self.relays.begin();
        if let Justification::Timeout(timeout) = justification {
            self.send_view_change(timeout);
        }
        if self.charges.is_convicted(leader) {
            // V4: the new leader is already a proven liar.
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }

    /// B2: discards blocks proposed before the previous view that are not known to be certified, so
    /// that repeated failed views cannot fill memory. Any committed block remains stored on `w`
    /// honest replicas.
    fn forget_old_blocks(&mut self, tip: Option<Digest>, justification: &Justification) {
        let shown = match justification {
            Justification::NewView(new_view) => new_view.signed.body.base().map(|(_, id)| id),
            Justification::Certificate(certificate) => Some(certificate.id),
            Justification::Genesis | Justification::Timeout(_) => None,
        };
        let mut wanted: Vec<Digest> = self.catch_up.wanted().chain(tip).chain(shown).collect();
        wanted.push(self.lock.id);
        let last = View(self.current.view.0.saturating_sub(1));
        let agreed = self.chain.last_commit.as_ref().map_or(Sequence(0), |certificate| certificate.sequence);
        self.chain.forget_views_before(last, &wanted, agreed.max(self.lock.rank.sequence));
    }

    /// V14: sends this replica's lock to the new leader in a VIEWCHANGE message.
    pub(crate) fn send_view_change(&mut self, timeout: TimeoutCertificate) {
        // D23: the leader would ignore a VIEWCHANGE without the lock's certificate.
        if !self.may_vote() || self.lock.rank.view >= self.current.view || self.lock.lacks_proof() {
            return;
        }
        let head = ViewChangeHead {
            view: self.current.view,
            rank: self.lock.rank,
            id: self.lock.id,
            replica: self.config.me,
        };
        let to = self.leader();
        let to = if self.quorum.n() <= VIEW_CHANGE_TO_ALL {
            Recipients::Others
        } else if to == self.config.me {
            Recipients::Myself
        } else {
            Recipients::One(to)
        };
        // D2, V15: wait for the latest voting state record, which names this lock. Locks only rise,
        // so a repeated VIEWCHANGE never shows a lower one.
        let gate = self
            .disk
            .gate(self.disk.promise_ticket)
            .filter(|_| !injected_bugs::is_on(Bug::ViewChangeBeforeLock));
        let certificate = self.lock.certificate.clone().map(Box::new);
        self.send(to, Draft::ViewChange { head, certificate, timeout: timeout.into() }, gate);
    }

    pub(crate) fn on_view_change(&mut self, from: ReplicaId, change: ViewChange) {
        let head = change.head.body;
        if !head.is_allowed() {
            // X1: a signed head that breaks the rules is evidence against its signer.
            return self.convict(Evidence::ViewChange(change.head));
        }
        if change.timeout.view.next() != head.view {
            return self.ignore(from, "V12 the VIEWCHANGE lacks a timeout certificate for its view");
        }
        // The attached timeout certificate moves this replica to the new view, whoever leads it.
        self.on_timeout(change.timeout.clone());
        if head.view < self.current.view || self.quorum.leader(head.view) != self.config.me {
            return;
        }
        // V16: the attached certificate must match the lock that the head claims.
        if !is_backed(&head, &change, &self.config.base) {
            return self.ignore(from, "V16 the VIEWCHANGE lacks its certificate");
        }
        let held = self.view_change.received.get(&head.replica).map(|held| &held.head.body);
        // V15: only a higher rank replaces a stored VIEWCHANGE. B2: keep one per sender.
        let is_higher = held.is_some_and(|held| (held.view, held.rank) >= (head.view, head.rank));
        if is_higher {
            return;
        }
        self.view_change.received.insert(head.replica, change);
        self.try_new_view();
    }

    /// V18: as the new leader, broadcasts NEWVIEW once q VIEWCHANGE messages count.
    pub(crate) fn try_new_view(&mut self) {
        // D2, D7: only the process that entered the view may send NEWVIEW, and only once.
        let waits = self.is_leader()
            && self.current.view.0 > 0
            && self.current.entered_here
            && !self.current.leads
            && self.current.voted.is_none()
            && !self.is_leaving
            && !self.is_disk_stuck
            && self.may_vote();
        if !waits {
            return;
        }
        let heads = self.counted_heads();
        let has_own = heads.iter().any(|head| head.body.replica == self.config.me);
        // Require this leader's own head. The base then ranks at least as high as that head, and
        // the blocks of all counted heads at or above that rank are stored.
        if !has_own || heads.len() < self.quorum.quorum() {
            return;
        }
        let body = NewViewBody {
            view: self.current.view,
            leader: self.config.me,
            heads: BoundedVec::truncated(heads),
        };
        let Some(base) = body.base() else { return };
        let certificate = self
            .view_change
            .received
            .values()
            .find(|change| (change.head.body.rank, change.head.body.id) == base)
            .and_then(|change| change.certificate.clone())
            .map(Box::new);
        self.current.leads = true;
        let gate = self.view_gate();
        self.send(Recipients::Others, Draft::NewView { body, certificate }, gate);
    }

    /// V17: returns the VIEWCHANGE heads that count, and starts fetching the blocks that the others
    /// need.
    fn counted_heads(&mut self) -> Vec<Signed<ViewChangeHead>> {
        let view = self.current.view;
        let mut heads = Vec::new();
        let mut lacking: Vec<(Digest, Sequence, Vec<ReplicaId>)> = Vec::new();
        // V17: compare with the lock that this replica reported, because NEWVIEW is built from the
        // reports. The actual lock may have risen since.
        let own = self.view_change.received.get(&self.config.me);
        let own = own.map_or(self.lock.rank, |change| change.head.body.rank);
        for change in self.view_change.received.values().filter(|change| change.head.body.view == view) {
            let head = change.head.body;
            // C7, D23: even this replica's own locked block may be missing, and a view must not
            // start from a missing block.
            let is_low = head.rank < own || (head.rank == own && head.rank.sequence <= self.chain.committed);
            match if is_low { Missing::Nothing } else { self.chain.missing(head.id, head.rank.sequence) } {
                Missing::Nothing => heads.push(change.head.clone()),
                Missing::Impossible => {}
                Missing::Block(..) | Missing::Batches(_) => {
                    let mut sources = alloc::vec![head.replica];
                    sources.extend(change.certificate.iter().flat_map(|c| c.votes.iter().map(|vote| vote.0)));
                    lacking.push((head.id, head.rank.sequence, sources));
                }
            }
        }
        for (id, sequence, sources) in lacking {
            self.need(id, sequence, sources);
        }
        heads
    }
}

/// Returns true if a VIEWCHANGE's certificate matches the lock that its head claims (V16).
fn is_backed(head: &ViewChangeHead, change: &ViewChange, base: &EpochBase) -> bool {
    claims(head.rank, head.id, change.certificate.as_ref(), base)
}

/// Returns true if `certificate` proves this rank and block. The epoch's starting block needs no
/// certificate (H15).
pub(crate) fn claims(
    rank: Rank,
    id: Digest,
    certificate: Option<&outvote_types::Certificate>,
    base: &EpochBase,
) -> bool {
    match certificate {
        Some(certificate) => certificate.rank() == rank && certificate.id == id,
        None => rank == base.rank() && id == base.id,
    }
}
