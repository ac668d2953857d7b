//! H43: keeps the approvals of a member's removal when that member rejoins with new keys.
//!
//! A change names the leaving member by its number, which rejoining keeps. Only the signatures
//! expire with the epoch, so each member that had approved the removal signs it again.

use crate::{MembershipState, Notice};
use outvote_crypto::Scheme;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Change, ReplicaId, SignedChange};

/// A change of an ended epoch that its approvers still want.
pub(crate) struct KeptRemoval {
    change: Change,
    approvers: Vec<ReplicaId>,
}

impl MembershipState {
    /// Decides which open changes outlive the epoch that `last` ends, and reports the others as
    /// cancelled. Call this before the open changes are discarded.
    pub(crate) fn end_open_changes(&mut self, last: Option<&SignedChange>) {
        self.keep_removals(last);
        let is_cancelled = |change: &&Change| {
            last.is_none_or(|last| last.change != **change)
                && self.rejoining.kept_removals.iter().all(|kept| kept.change != **change)
        };
        let cancelled = self.open.wanted().map(|entry| &entry.change).filter(is_cancelled);
        self.notices.extend(cancelled.map(|change| Notice::Cancelled(change.id())));
    }

    fn keep_removals(&mut self, last: Option<&SignedChange>) {
        // A node may follow several epochs before it signs anything.
        let earlier = std::mem::take(&mut self.rejoining.kept_removals);
        let Some((last, seat)) =
            last.and_then(|last| Some((&last.change, self.replaced_seat(&last.change)?)))
        else {
            return;
        };
        let is_informed = self.is_informed();
        let open = self.open.wanted().filter(|entry| is_informed && entry.change != *last).map(|entry| {
            let automatic = self.rejoining.automatic_approver(&entry.change.id());
            let approvers = entry.approvals().map(|(id, _)| id).filter(|id| Some(*id) != automatic);
            KeptRemoval { change: entry.change.clone(), approvers: approvers.collect() }
        });
        let kept = earlier.into_iter().chain(open).filter_map(|mut removal| {
            removal.approvers.retain(|id| *id != seat && !self.has_operator_approved(last, *id));
            (removal.change.leave.contains(&seat) && !removal.approvers.is_empty()).then_some(removal)
        });
        self.rejoining.kept_removals = kept.collect();
    }

    /// Returns the leaving member, if the change only gives its number to a new machine. Its
    /// request is not required, because a liar could leave its own approval out of the block.
    fn replaced_seat(&self, change: &Change) -> Option<ReplicaId> {
        let &[seat] = &change.leave[..] else { return None };
        let [_] = &change.come[..] else { return None };
        (change.mode == self.lineage.present().mode && !injected_bugs::is_on(Bug::RemovalEscaped))
            .then_some(seat)
    }

    /// Returns true if this node has just gossiped with an honest member. An operator can withdraw
    /// an approval while its replica is stopped, and only the other members then know of that.
    fn is_informed(&self) -> bool {
        let present = self.lineage.present();
        let heard = present.members.iter().filter(|member| self.heard(member).is_some());
        present.quorum().is_ok_and(|quorum| heard.count() >= quorum.weak())
    }

    /// Returns true if this member's operator is known to want the new machine, which must then not
    /// be removed without asking again.
    fn has_operator_approved(&self, change: &Change, member: ReplicaId) -> bool {
        let id = change.id();
        self.open.get(&id).is_some_and(|entry| entry.is_approved_by(member))
            && self.rejoining.automatic_approver(&id) != Some(member)
    }

    /// Signs this member's approvals of the kept removals for the current committee.
    pub(crate) fn renew_removals(&mut self, key: &dyn Scheme) {
        for KeptRemoval { change, approvers } in std::mem::take(&mut self.rejoining.kept_removals) {
            let is_own = self.place_of(key).is_ok_and(|me| approvers.contains(&me));
            if is_own && self.sign_approval(key, &change).is_ok() && self.has_change(&change.id()) {
                self.notices.push(Notice::RemovalKept(change.id()));
            }
        }
    }
}
