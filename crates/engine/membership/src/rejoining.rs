//! Lets a member that has lost its disk replace itself without the other operators (H33, H34).
//!
//! The request is an ordinary proposal that the member's old key has approved. Whoever has that key
//! could already act as the member, so the request grants no new power.

use crate::open::Entry;
use crate::removals::KeptRemoval;
use crate::{ChangeRejection, Learner, LocalNode, MembershipChangeRequest, MembershipState, Notice};
use outvote_crypto::{CommitteeChain, Scheme};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, Instant, Member, PublicKey, Quorum, ReplicaId, SignedChange, WallTime};
use std::collections::{BTreeMap, BTreeSet};

/// How long the old replica must be unreachable, so that a restart does not count.
const OFFLINE_US: u64 = 10_000_000;
/// A member that has replaced another one must wait this long before it can rejoin by itself.
const REJOIN_INTERVAL_US: u64 = 24 * 60 * 60 * 1_000_000;
/// A response that arrives this soon after a request to rejoin may have been sent before it.
const IN_FLIGHT_US: u64 = 1_000_000;
/// How long the connection to a dead machine may still seem to be open.
const STALE_LINK_US: u64 = 20_000_000;
/// B1: once a member has this many contested requests, all of its requests count as contested.
const CONTESTED_MAX: usize = 16;

/// H34: for each member, the new machines that asked for its place while it was running. Both are
/// named by their consensus keys, because a request gets a new ID whenever it is proposed again.
type ContestedRequests = BTreeMap<PublicKey, BTreeSet<PublicKey>>;
/// H34: for each member's consensus key, the ID of the request that this node has approved
/// automatically, and its own ID. It withdraws only those approvals, and never its operator's.
type AutomaticApprovals = BTreeMap<PublicKey, (Digest, ReplicaId)>;
/// The knowledge of requests to rejoin that must survive a restart, because no peer can supply it.
pub type RejoiningRecord = (ContestedRequests, AutomaticApprovals);

/// A node's knowledge of the requests to rejoin.
#[derive(Default)]
pub(crate) struct Rejoining {
    /// The open requests, by change ID.
    requests: BTreeMap<Digest, Request>,
    contested: ContestedRequests,
    approved: AutomaticApprovals,
    /// H33: why this node's own last request was not possible.
    refusal: Option<ChangeRejection>,
    /// H43: the removals that this member may have to approve again.
    pub(crate) kept_removals: Vec<KeptRemoval>,
}

impl Rejoining {
    /// Returns this member's ID if it has approved the change without its operator.
    pub(crate) fn automatic_approver(&self, change: &Digest) -> Option<ReplicaId> {
        self.approved.values().find(|(id, _)| id == change).map(|(_, me)| *me)
    }
}

/// An open request to rejoin.
#[derive(Clone, Copy)]
struct Request {
    old: ReplicaId,
    member: Member,
    /// The new machine's consensus key.
    new: PublicKey,
    seen_at: Instant,
    /// Since when the old replica has been unreachable.
    offline_since: Option<Instant>,
    is_contested: bool,
}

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
        let Ok(old) = self.place_of(previous) else { return };
        let Some(saved) = &node.address else { return };
        let is_own = |entry: &Entry| entry.change.come[..] == [node.member] && entry.is_approved_by(old);
        if self.open.wanted().any(is_own) {
            return;
        }
        let address = saved.place.address.clone();
        let http = saved.place.http.clone();
        let name = saved.place.name.clone();
        let come = vec![Learner { member: node.member, address, http, name }];
        let proposed = self
            .draft(MembershipChangeRequest { mode: None, leave: vec![old], come })
            .and_then(|proposal| self.propose(previous, &proposal));
        let refusal = proposed.err();
        if refusal != self.rejoining.refusal {
            self.notices.extend(refusal.as_ref().map(|refusal| Notice::CannotRejoin(refusal.to_string())));
            self.rejoining.refusal = refusal;
        }
    }

    /// Returns the record that the caller saves, and passes to [`Self::load_rejoining_record`]
    /// after a restart.
    #[must_use]
    pub fn rejoining_record(&self) -> RejoiningRecord {
        let mut contested = self.rejoining.contested.clone();
        contested.retain(|_, machines| !machines.is_empty());
        (contested, self.rejoining.approved.clone())
    }

    /// Continues from a saved record.
    pub fn load_rejoining_record(&mut self, record: RejoiningRecord) {
        (self.rejoining.contested, self.rejoining.approved) = record;
    }

    /// H34: records which requests to rejoin have an old replica that is still running, and
    /// withdraws their automatic approvals. Call this at least once per second, unless you call
    /// [`Self::approve_rejoining`].
    pub fn watch_rejoining(&mut self, key: &dyn Scheme, is_linked: impl Fn(ReplicaId) -> bool) {
        let open: Vec<_> = self
            .open
            .wanted()
            .filter_map(|entry| Some((entry.change.id(), self.request_in(entry)?)))
            .collect();
        let present = self.lineage.present();
        let known = std::mem::take(&mut self.rejoining.requests);
        self.rejoining.contested.retain(|old, _| present.has_key(old));
        self.rejoining.approved.retain(|old, _| present.has_key(old));
        for (id, new) in open {
            let mut request = known.get(&id).copied().unwrap_or(new);
            let old = request.old;
            let is_own = request.member.consensus_key == key.public_key();
            let is_ignored = injected_bugs::is_on(Bug::OnlineMemberRejoins);
            let is_running = !is_ignored && (is_own || self.has_outlived(&request, is_linked(old)));
            let is_offline = is_ignored || !is_linked(old) && self.heard(&request.member).is_none();
            request.offline_since = is_offline.then(|| request.offline_since.unwrap_or(self.now));
            let contested = self.rejoining.contested.entry(request.member.consensus_key).or_default();
            let is_full = contested.len() >= CONTESTED_MAX;
            if is_running && !is_full {
                contested.insert(request.new);
            }
            if !request.is_contested && (is_full || contested.contains(&request.new)) {
                request.is_contested = true;
                self.notices.push(if is_own {
                    Notice::OwnPlaceRequested(id)
                } else {
                    Notice::RejoiningContested(old)
                });
            }
            if request.is_contested {
                self.withdraw_automatic_approval(key, id, &request.member);
            }
            self.rejoining.requests.insert(id, request);
        }
    }

    /// Without this, a request could collect its approvals now and use them later.
    fn withdraw_automatic_approval(&mut self, key: &dyn Scheme, id: Digest, old: &Member) {
        // After a crash, this fails until gossip has brought the approval back.
        if self.is_approved_automatically(&id, old) && self.withdraw(key, id).is_ok() {
            self.rejoining.approved.remove(&old.consensus_key);
        }
    }

    fn is_approved_automatically(&self, id: &Digest, old: &Member) -> bool {
        self.rejoining.approved.get(&old.consensus_key).is_some_and(|(approved, _)| approved == id)
    }

    /// Returns true if the old replica was running after the request had been made.
    fn has_outlived(&self, request: &Request, is_linked: bool) -> bool {
        let is_link_fresh =
            request.offline_since.is_some() || self.now.since(request.seen_at) > STALE_LINK_US;
        is_linked && is_link_fresh
            || self.heard(&request.member).is_some_and(|heard| heard.at.since(request.seen_at) > IN_FLIGHT_US)
    }

    /// H34: approves the requests to rejoin that meet all conditions, and returns their IDs. Call
    /// this at least once per second. `is_linked` says whether consensus is connected to a member,
    /// and `is_liar` whether there is evidence against it, or it is in debt (P20).
    pub fn approve_rejoining(
        &mut self,
        key: &dyn Scheme,
        is_linked: impl Fn(ReplicaId) -> bool,
        is_liar: impl Fn(ReplicaId) -> bool,
    ) -> Vec<Digest> {
        let Ok(me) = self.place_of(key) else { return Vec::new() };
        self.watch_rejoining(key, is_linked);
        let mut approved = Vec::new();
        for (id, request) in self.rejoining.requests.clone() {
            let Request { old, member, offline_since, .. } = request;
            let has_rejoined = replacement_time(&self.lineage, &member)
                .is_some_and(|time| self.wall.since(time) < REJOIN_INTERVAL_US);
            let is_allowed = !has_rejoined && !self.has_precedence_over(&id, old, me);
            let is_gone = offline_since.is_some_and(|since| self.now.since(since) >= OFFLINE_US);
            if request.is_contested || is_liar(old) {
                self.withdraw_automatic_approval(key, id, &member);
            } else if is_allowed && is_gone && self.has_ready_newcomer(&id) && self.approve(key, id).is_ok() {
                self.notices.push(Notice::RejoiningApproved(old));
                self.rejoining.approved.insert(member.consensus_key, (id, me));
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

    /// Returns the request if a member asks with this change to be replaced by one new machine.
    fn request_in(&self, entry: &Entry) -> Option<Request> {
        let change = &entry.change;
        let present = self.lineage.present();
        let &[old] = &change.leave[..] else { return None };
        let [new] = &change.come[..] else { return None };
        // An automatic approval is still watched after the member has withdrawn its request.
        let has_asked = entry.is_approved_by(old)
            || present.member(old).is_some_and(|member| self.is_approved_automatically(&change.id(), member))
            || injected_bugs::is_on(Bug::AnybodyRequestsRejoining);
        let member = *present.member(old).filter(|_| has_asked && change.mode == present.mode)?;
        let new = new.consensus_key;
        let seen_at = self.now;
        Some(Request { old, member, new, seen_at, offline_since: None, is_contested: false })
    }

    fn has_ready_newcomer(&self, change: &Digest) -> bool {
        self.open.get(change).is_some_and(|entry| {
            let is_ready = |new: &Member| entry.has_consent(&new.consensus_key) && self.heard(new).is_some();
            entry.change.come.iter().all(is_ready)
        })
    }
}
