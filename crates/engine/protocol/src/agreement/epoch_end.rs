//! Membership change: orders the change and ends the epoch (H7 to H10).
//!
//! The change goes through consensus like any other block, so that all replicas switch committees
//! at the same point in the log. That block is the final block of the epoch.

use crate::agreement::current_view::AllowedChildren;
use crate::agreement::final_state::Preview;
use crate::limits::CHANGE_TIMEOUT_US;
use crate::output::{Output, Recipients};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::block::MAX_CONTROL_BYTES;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Blob, BoundedVec, Certificate, Digest, EpochChangeProof, Header, Instant, Message, ReplicaId,
    SignedChange, WallTime,
};

/// The progress of the membership change that ends this epoch.
#[derive(Debug, Default)]
pub(crate) struct EpochEnd {
    /// The fully signed change that is waiting to be proposed.
    wanted: Option<Box<Wanted>>,
    /// The most recent certificate from which an epoch change proof was built.
    proven: Option<Box<Certificate>>,
    pub(crate) preview: Preview,
}

#[derive(Debug)]
pub(super) struct Wanted {
    pub(super) control: Blob<MAX_CONTROL_BYTES>,
    expires: WallTime,
    /// Whether the change's block must name a state root (H41).
    pub(super) certifies_state: bool,
    /// The time since which some change has been pending without interruption.
    since: Instant,
}

impl Replica {
    pub(crate) fn on_change(&mut self, control: Option<&SignedChange>) {
        let since = self.ending.wanted.as_ref().map_or(self.now, |wanted| wanted.since);
        let is_same =
            |wanted: &Wanted| control.and_then(SignedChange::to_blob).as_ref() == Some(&wanted.control);
        if self.is_leader() && !self.ending.wanted.as_deref().is_some_and(is_same) {
            // W2: a time that was chosen for an earlier change may be too old by now.
            self.ending.preview.forget();
        }
        self.ending.wanted = control.and_then(|control| {
            let expires = control.change.deadline();
            let certifies_state = control.change.certifies_state();
            Some(Box::new(Wanted { control: control.to_blob()?, expires, certifies_state, since }))
        });
    }

    /// H5: handles a header with an invalid change. An honest replica verifies a change before
    /// forwarding its header, so the sender is faulty.
    pub(crate) fn on_invalid_change(&mut self, from: ReplicaId) {
        if from == self.leader() {
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }

    /// H7: returns the pending change for a block with this timestamp, unless it has expired.
    pub(super) fn wanted_at(&self, time: WallTime) -> Option<&Wanted> {
        self.ending.wanted.as_deref().filter(|wanted| time <= wanted.expires)
    }

    /// H8: returns which blocks may extend block `id`, which must be stored with all its ancestors.
    /// Returns `if_closed` if that chain contains a membership change of this epoch.
    pub(crate) fn above_held(&self, id: Digest, if_closed: AllowedChildren) -> AllowedChildren {
        let is_base_a_change =
            injected_bugs::is_on(Bug::FinalBlockClosesNextEpoch) && self.config.base.sequence.0 > 0;
        if self.chain.has_change_up_to(id) || is_base_a_change {
            if_closed
        } else {
            AllowedChildren::Anything
        }
    }

    /// H8: returns true if the chain contains a membership change and so takes no more requests.
    pub(crate) fn is_closing(&self) -> bool {
        self.chain.final_block.is_some()
            || self.current.voted.is_some_and(|tip| tip.above != AllowedChildren::Anything)
    }

    /// H41: returns true if the leader should be waiting for execution, to propose a final block
    /// with a state root. H7 limits that wait.
    pub(crate) fn is_draining(&self) -> bool {
        self.wanted_at(self.next_time(self.chain.committed_time)).is_some_and(|wanted| wanted.certifies_state)
    }

    /// H7: returns the deadline after which the leader is suspected of delaying a change.
    pub(crate) fn change_overdue_at(&self) -> Option<Instant> {
        let since = if self.chain.final_block.is_some() {
            // H10: the final block is committed, so only a valid epoch change proof is missing. The
            // next view will produce another proof.
            self.timers.committed_at
        } else {
            let wanted = self.ending.wanted.as_ref().filter(|wanted| self.wall <= wanted.expires)?;
            (!self.is_leader() && !self.is_closing()).then_some(wanted.since)?
        };
        // Restart the wait in each view, or every new leader would be suspected immediately.
        Some(since.max(self.current.entered_at).plus(CHANGE_TIMEOUT_US))
    }

    /// H10: outputs an epoch change proof if the final block is committed. `certificate` must be
    /// for the final block or for a stored descendant of it.
    pub(crate) fn try_end(&mut self, certificate: &Certificate) {
        let Some(final_block) = self.chain.final_block.as_deref() else { return };
        if certificate.sequence < final_block.sequence || self.ending.proven.as_deref() == Some(certificate) {
            return;
        }
        let above = self.chain.ancestors(certificate.id).map(|(_, entry)| entry.header.body.clone());
        let above = above.filter(|header| header.sequence > final_block.sequence);
        let mut headers: Vec<Header> = above.chain([final_block.clone()]).collect();
        headers.reverse();
        let Some(headers) = BoundedVec::new(headers) else { return };
        if self.ending.proven.replace(certificate.clone().into()).is_none() {
            // The epoch's retransmissions (T5, T6) end now, so broadcast the certificate.
            self.send_ready(Recipients::Others, Message::Certificate(certificate.clone()));
        }
        self.out.push_back(Output::Ended(Box::new(EpochChangeProof {
            headers,
            certificate: certificate.clone(),
        })));
    }
}
