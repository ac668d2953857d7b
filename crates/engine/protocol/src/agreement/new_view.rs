//! View change, second half: verifies the new leader's NEWVIEW and resumes voting (V19 to V22).
//!
//! The new leader may lie too, so it must prove where it continues from. NEWVIEW contains the
//! signed locks of a quorum, and the highest of them is the view's *base*. If a block was
//! committed, an honest replica in that quorum has locked it or a descendant. Building on the base
//! therefore keeps every committed block.

use crate::agreement::current_view::{AllowedChildren, Mode, Tip};
use crate::agreement::view_change::claims;
use crate::output::Note;
use crate::record::{Justification, Record};
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Evidence, NewView, ReplicaId};

impl Replica {
    pub(crate) fn on_new_view(&mut self, from: ReplicaId, new_view: NewView) {
        let body = &new_view.signed.body;
        if !body.is_allowed(self.quorum) {
            // V4, X1: a signed NEWVIEW that breaks the rules is evidence against its leader.
            return self.convict(Evidence::NewView(new_view.signed.into()));
        }
        if body.view < self.current.view {
            return;
        }
        let Some((rank, id)) = body.base() else { return };
        // V19: the attached certificate must match the highest head. The leader's signature does
        // not cover the attachment, so a wrong one is not evidence.
        if !claims(rank, id, new_view.certificate.as_ref(), &self.config.base) {
            return self.ignore(from, "V19 the NEWVIEW lacks its certificate");
        }
        if body.view > self.current.view {
            // V12: a valid NEWVIEW justifies entering its view.
            self.enter(body.view, Justification::NewView(new_view.clone().into()));
        }
        if let Some(held) = &self.current.new_view {
            if held.signed.body != *body {
                // X1: the leader signed two different NEWVIEW messages for one view.
                let first = held.signed.clone();
                self.convict(Evidence::NewViews(first.into(), new_view.signed.into()));
            }
            return;
        }
        if self.current.lacks_justification() {
            self.complete_justification(Justification::NewView(new_view.clone().into()));
        }
        self.current.new_view = Some(new_view);
        self.current.leader_heard = self.now;
        self.try_open();
    }

    /// V20: starts voting on top of the view's base block, once that block is stored.
    pub(crate) fn try_open(&mut self) {
        // V21: act on a NEWVIEW only if this process entered the view and has prepared nothing in
        // it. Otherwise a second NEWVIEW from a lying leader could fork the log.
        if self.current.mode != Mode::Changing || !self.current.entered_here || self.current.voted.is_some() {
            return;
        }
        let Some(new_view) = &self.current.new_view else { return };
        let Some((rank, id)) = new_view.signed.body.base() else { return };
        let certificate = new_view.certificate.clone();
        let opening = Justification::NewView(new_view.clone().into());
        if rank.sequence < self.chain.committed {
            return;
        }
        if !self.chain.holds(id, rank.sequence) {
            let mut sources: Vec<ReplicaId> = alloc::vec![self.leader()];
            sources.extend(certificate.iter().flat_map(|c| c.votes.iter().map(|vote| vote.0)));
            return self.need_base(id, rank.sequence, sources);
        }
        let Some(time) = self.chain.time_of(id, rank.sequence) else { return };
        // V22: accept a proven base even if this replica's lock is higher. The base's certificate
        // may raise the lock, but never lowers it.
        let is_on_empty = || self.chain.entries.get(&id).is_some_and(|base| !base.header.body.is_change());
        let is_stuck = injected_bugs::is_on(Bug::NothingAboveEmptyBlock) && is_on_empty();
        let above = self
            .above_held(id, if is_stuck { AllowedChildren::Nothing } else { AllowedChildren::EmptyBlock });
        self.current.voted = Some(Tip { sequence: rank.sequence, id, time, above });
        self.current.base = rank.sequence;
        // D9: a NEWVIEW never ends an abstention. An abstaining replica does not reach this line.
        self.current.sitting_out &= !injected_bugs::is_on(Bug::NewViewAfterRestart);
        self.current.mode = Mode::Normal;
        if !matches!(self.current.justification, Justification::NewView(_)) {
            // X5: log the NEWVIEW, because its heads identify the liars after a fork that spans
            // views. No message waits for this write.
            self.persist(alloc::vec![Record::Justification(opening)]);
        }
        if let Some(certificate) = certificate {
            self.on_certificate(certificate, None);
        }
        let view = self.current.view;
        self.note(Note::Opened { view });
        self.on_opened(id);
    }

    /// Marks the requests in the base block and its uncommitted ancestors as ordered.
    fn on_opened(&mut self, base: outvote_types::Digest) {
        self.on_ordered(base);
        self.current.leader_heard = self.now;
    }
}
