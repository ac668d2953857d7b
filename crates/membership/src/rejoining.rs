//! Lets a member that has lost its disk replace itself without the other operators (H33, H34).
//!
//! The request is an ordinary proposal that the member's old key has approved. Whoever has that key
//! could already act as the member, so the request grants no new power.

use crate::open::Entry;
use crate::{Learner, LocalNode, MembershipChangeRequest, MembershipState, Notice};
use outvote_crypto::{CommitteeChain, Scheme};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, Member, Quorum, ReplicaId, SignedChange, WallTime};

/// How long the old replica must be unreachable, so that a restart does not count.
const OFFLINE_US: u64 = 10_000_000;
/// A member that has replaced another one must wait this long before it can rejoin by itself.
const REJOIN_INTERVAL_US: u64 = 24 * 60 * 60 * 1_000_000;

/// Returns the time at which this member took the place of another one, if it did.
#[must_use]
pub fn replacement_time(lineage: &CommitteeChain, member: &Member) -> Option<WallTime> {
    let mut final_blocks = lineage.proofs().iter().filter_map(|proof| proof.border());
    let is_replacement =
        |signed: SignedChange| !signed.change.leave.is_empty() && signed.change.come.contains(member);
    final_blocks.find(|block| SignedChange::of(block).is_some_and(is_replacement)).map(|block| block.time)
}

impl MembershipState {
    /// H33: proposes that this new machine replaces the member with the key `previous`, unless that
    /// proposal is open. Call this repeatedly, because a proposal can expire or be cancelled.
    pub fn request_rejoining(&mut self, node: &LocalNode, previous: &dyn Scheme) {
        let (Ok(old), Some(saved)) = (self.place_of(previous), &node.address) else { return };
        let is_own = |entry: &Entry| entry.change.come[..] == [node.member] && entry.is_approved_by(old);
        if self.open.wanted().any(is_own) {
            return;
        }
        let (address, http, name) =
            (saved.place.address.clone(), saved.place.http.clone(), saved.place.name.clone());
        let come = vec![Learner { member: node.member, address, http, name }];
        let proposed = self
            .draft(MembershipChangeRequest { mode: None, leave: vec![old], come })
            .and_then(|proposal| self.propose(previous, &proposal));
        let refusal = proposed.err();
        if refusal != self.rejoining_refusal {
            self.notices.extend(refusal.as_ref().map(|refusal| Notice::CannotRejoin(refusal.to_string())));
            self.rejoining_refusal = refusal;
        }
    }

    /// H34: approves the requests to rejoin that meet all conditions, and returns their IDs. Call
    /// this at least once per second. `is_linked` says whether consensus is connected to a member,
    /// and `is_liar` whether there is evidence against it.
    pub fn approve_rejoining(
        &mut self,
        key: &dyn Scheme,
        is_linked: impl Fn(ReplicaId) -> bool,
        is_liar: impl Fn(ReplicaId) -> bool,
    ) -> Vec<Digest> {
        let Ok(me) = self.place_of(key) else { return Vec::new() };
        self.withdraw_from_liars(key, &is_liar);
        let is_offline = |old: ReplicaId, member: &Member| {
            old != me && !is_linked(old) && self.heard(member).is_none()
                || injected_bugs::is_on(Bug::OnlineMemberRejoins)
        };
        let requests: Vec<_> = self
            .open
            .wanted()
            .filter_map(|entry| Some((entry.change.id(), self.rejoining_member(entry)?)))
            .filter(|(_, (old, member))| is_offline(*old, member))
            .collect();
        self.offline_since.retain(|id, _| requests.iter().any(|(request, _)| request == id));
        let mut approved = Vec::new();
        for (id, (old, member)) in requests {
            let since = *self.offline_since.entry(id).or_insert(self.now);
            let has_rejoined = replacement_time(&self.lineage, &member)
                .is_some_and(|time| self.wall.since(time) < REJOIN_INTERVAL_US);
            let is_allowed = !is_liar(old) && !has_rejoined && !self.has_precedence_over(&id, old, me);
            let is_ready = self.now.since(since) >= OFFLINE_US && self.has_ready_newcomer(&id);
            if is_allowed && is_ready && self.approve(key, id).is_ok() {
                self.notices.push(Notice::RejoiningApproved(old));
                self.approved_rejoinings.insert(id, old);
                approved.push(id);
            }
        }
        approved
    }

    /// Returns true if the request must wait for an open change, which it would otherwise cancel.
    /// A change with `f + 1` approvals has an honest supporter, so a liar cannot block a request
    /// this way. One approval per leaving member also bounds what a liar can make `me` hold.
    fn has_precedence_over(&self, request: &Digest, old: ReplicaId, me: ReplicaId) -> bool {
        let weak = self.lineage.present().quorum().map_or(1, Quorum::weak);
        self.open.wanted().any(|entry| {
            let supporters = entry.approvals().filter(|(member, _)| *member != old).count();
            (entry.change.leave.contains(&old) && entry.is_approved_by(me))
                || (entry.change.id() != *request && supporters >= weak)
        })
    }

    /// Keeps a liar from collecting approvals first, and completing the change once it is caught.
    fn withdraw_from_liars(&mut self, key: &dyn Scheme, is_liar: impl Fn(ReplicaId) -> bool) {
        self.approved_rejoinings.retain(|id, _| self.open.get(id).is_some());
        let abused: Vec<_> = self.approved_rejoinings.extract_if(.., |_, old| is_liar(*old)).collect();
        for (id, _) in abused {
            // This fails only if the approval is already gone.
            let _ = self.withdraw(key, id);
        }
    }

    /// Returns the member that asks with this change to be replaced by one new machine.
    fn rejoining_member(&self, entry: &Entry) -> Option<(ReplicaId, Member)> {
        let (change, present) = (&entry.change, self.lineage.present());
        let ([old], [_]) = (&change.leave[..], &change.come[..]) else { return None };
        let has_asked = entry.is_approved_by(*old) || injected_bugs::is_on(Bug::AnybodyRequestsRejoining);
        present
            .member(*old)
            .filter(|_| has_asked && change.mode == present.mode)
            .map(|member| (*old, *member))
    }

    fn has_ready_newcomer(&self, change: &Digest) -> bool {
        self.open.get(change).is_some_and(|entry| {
            let is_ready = |new: &Member| entry.has_consent(&new.consensus_key) && self.heard(new).is_some();
            entry.change.come.iter().all(is_ready)
        })
    }
}
