//! Ordering a change of the members, and the end of the epoch (H7 to H10).

use crate::agreement::current_view::Above;
use crate::limits::CHANGE_PATIENCE_US;
use crate::output::{Output, Recipients};
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::block::MAX_CONTROL_BYTES;
use outvote_types::planted::{self, Bug};
use outvote_types::{
    Blob, BorderProof, BoundedVec, Certificate, Control, Digest, Header, Instant, Message, ReplicaId,
    WallTime,
};

/// What is known of the change that ends this epoch.
#[derive(Debug, Default)]
pub(crate) struct Ending {
    /// The complete change that waits to be ordered.
    wanted: Option<Box<Wanted>>,
    /// The last certificate that a proof was made of.
    proven: Option<Box<Certificate>>,
}

#[derive(Debug)]
struct Wanted {
    control: Blob<MAX_CONTROL_BYTES>,
    expires: WallTime,
    /// Since when any change has waited, without a break.
    since: Instant,
}

impl Replica {
    pub(crate) fn on_change(&mut self, control: Option<&Control>) {
        let since = self.ending.wanted.as_ref().map_or(self.now, |wanted| wanted.since);
        self.ending.wanted = control.and_then(|control| {
            Some(Box::new(Wanted { control: control.to_blob()?, expires: control.change.expires, since }))
        });
    }

    /// H5: no correct member passes on a header whose change it has not checked.
    pub(crate) fn on_invalid_change(&mut self, from: ReplicaId) {
        if from == self.leader() {
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }

    /// H7: the change that a block of this time is to carry.
    pub(super) fn change_for(&self, time: WallTime) -> Option<&Blob<MAX_CONTROL_BYTES>> {
        let wanted = self.ending.wanted.as_ref().filter(|wanted| time <= wanted.expires)?;
        Some(&wanted.control)
    }

    /// H8: what may stand on this block, which is held with all its ancestors. `if_closed` is the
    /// answer where one of them is a change of this epoch.
    pub(crate) fn above_held(&self, id: Digest, if_closed: Above) -> Above {
        let is_base_a_change = planted::is_on(Bug::BorderClosesNextEpoch) && self.config.base.sequence.0 > 0;
        if self.chain.has_change_up_to(id) || is_base_a_change { if_closed } else { Above::Anything }
    }

    /// H8: whether the chain that is voted on takes no payload any more.
    pub(crate) fn is_closing(&self) -> bool {
        self.chain.border.is_some() || self.current.voted.is_some_and(|tip| tip.above != Above::Anything)
    }

    /// H7: when the leader has held back a change for too long.
    pub(crate) fn change_overdue_at(&self) -> Option<Instant> {
        let since = if self.chain.border.is_some() {
            // H10: this run goes on only for want of a good proof, and the next view makes another.
            self.timers.committed_at
        } else {
            let wanted = self.ending.wanted.as_ref().filter(|wanted| self.wall <= wanted.expires)?;
            (!self.is_leader() && !self.is_closing()).then_some(wanted.since)?
        };
        // By the age of the change alone each new leader would be suspected at once.
        Some(since.max(self.current.entered_at).plus(CHANGE_PATIENCE_US))
    }

    /// H10: the border is committed, and this certificate is for it or for a held block above it.
    pub(crate) fn try_end(&mut self, certificate: &Certificate) {
        let Some(border) = self.chain.border.as_deref() else { return };
        if certificate.sequence < border.sequence || self.ending.proven.as_deref() == Some(certificate) {
            return;
        }
        let above = self.chain.way_down(certificate.id).map(|(_, entry)| entry.header.body.clone());
        let above = above.filter(|header| header.sequence > border.sequence);
        let mut headers: Vec<Header> = above.chain([border.clone()]).collect();
        headers.reverse();
        let Some(headers) = BoundedVec::new(headers) else { return };
        if self.ending.proven.replace(certificate.clone().into()).is_none() {
            // This run ends now, and with it all that would be sent again (T5, T6).
            self.send_ready(Recipients::Others, Message::Certificate(certificate.clone()));
        }
        self.out
            .push_back(Output::Ended(Box::new(BorderProof { headers, certificate: certificate.clone() })));
    }
}
