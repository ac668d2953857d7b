//! The pending ("open") membership changes of the current epoch, and the signatures collected for
//! each.

use crate::Forged;
use crate::withdrawals::Withdrawals;
use outvote_crypto::{Check, CommitteeChain, Verify, check_approval, check_change, check_consent};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::news::{MAX_CHANGES_PER_MEMBER, MembershipStatement, PendingChange};
use outvote_types::{
    BoundedVec, Change, Committee, Digest, Domain, PublicKey, ReplicaId, Signature, SignedChange, WallTime,
};
use std::collections::BTreeMap;

const DAY_US: u64 = 24 * 60 * 60 * 1_000_000;
/// H2: how long a proposed change stays open before it expires.
pub(crate) const OPEN_FOR_US: u64 = 7 * DAY_US;

/// One proposed change and its signatures, all of which have been verified.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) change: Change,
    /// The approving member whose quota of open changes this entry counts against (B1).
    kept_for: ReplicaId,
    approvals: BTreeMap<ReplicaId, Signature>,
    withdrawals: BTreeMap<ReplicaId, Signature>,
    consents: BTreeMap<PublicKey, Signature>,
}

impl Entry {
    /// Returns the approvals that have not been withdrawn, in ascending order of replica ID.
    pub(crate) fn approvals(&self) -> impl Iterator<Item = (ReplicaId, Signature)> {
        let shown = self.approvals.iter().filter(|(id, _)| !self.withdrawals.contains_key(id));
        shown.map(|(id, signature)| (*id, *signature))
    }

    /// Returns true if the change has at least one approval that was not withdrawn. A change
    /// without any is still stored, or gossip would reintroduce it.
    fn is_wanted(&self) -> bool {
        self.approvals().next().is_some()
    }

    pub(crate) fn is_approved_by(&self, member: ReplicaId) -> bool {
        self.approvals().any(|(signer, _)| signer == member)
    }

    pub(crate) fn has_withdrawn(&self, member: ReplicaId) -> bool {
        self.withdrawals.contains_key(&member)
    }

    pub(crate) fn has_consent(&self, newcomer: &PublicKey) -> bool {
        self.consents.contains_key(newcomer)
    }

    pub(crate) fn adds_member(&self, newcomer: &PublicKey) -> bool {
        self.change.come.iter().any(|member| member.consensus_key == *newcomer)
    }

    /// H5: returns the change as a block carries it, or `None` if approvals or consents are
    /// missing.
    pub(crate) fn control(&self, quorum: usize) -> Option<SignedChange> {
        let approvals: Vec<_> = self.approvals().take(quorum).collect();
        let consents =
            self.change.come.iter().map(|member| self.consents.get(&member.consensus_key).copied());
        let consents = BoundedVec::truncated(consents.collect::<Option<_>>()?);
        let change = self.change.clone();
        let is_agreed = approvals.len() == quorum;
        is_agreed.then(|| SignedChange { change, approvals: BoundedVec::truncated(approvals), consents })
    }

    /// Returns the change for display, without the withdrawn approvals.
    pub(crate) fn shown(&self) -> PendingChange {
        PendingChange { approvals: BoundedVec::truncated(self.approvals().collect()), ..self.to_gossip() }
    }

    fn to_gossip(&self) -> PendingChange {
        PendingChange {
            change: self.change.clone(),
            approvals: BoundedVec::truncated(self.approvals.clone().into_iter().collect()),
            withdrawals: BoundedVec::truncated(self.withdrawals.clone().into_iter().collect()),
            consents: BoundedVec::truncated(self.consents.clone().into_iter().collect()),
        }
    }

    fn signatures(&self) -> usize {
        self.approvals.len() + self.withdrawals.len() + self.consents.len()
    }

    /// Verifies and adds the new signatures. Known signatures are skipped without verification.
    fn take(
        &mut self,
        verifier: &dyn Verify,
        committee: &Committee,
        received: &PendingChange,
    ) -> Result<(), Forged> {
        let change = &self.change;
        // Process withdrawals first. Otherwise, a forged approval could abort the update and leave
        // a withdrawn approval in effect.
        add(&mut self.withdrawals, &received.withdrawals, |id, signature| {
            check_withdrawal(verifier, committee, change, *id, signature)
        })?;
        add(&mut self.approvals, &received.approvals, |id, signature| {
            check_approval(verifier, committee, change, *id, signature)
                || (injected_bugs::is_on(Bug::StrangerApprovalCounts) && committee.member(*id).is_none())
        })?;
        add(&mut self.consents, &received.consents, |key, signature| {
            check_consent(verifier, committee, change, key, signature)
        })
    }
}

fn add<K: Copy + Ord>(
    held: &mut BTreeMap<K, Signature>,
    received: &[(K, Signature)],
    holds: impl Fn(&K, &Signature) -> bool,
) -> Result<(), Forged> {
    for (signer, signature) in received {
        if !held.contains_key(signer) {
            holds(signer, signature).then_some(()).ok_or(Forged)?;
            held.insert(*signer, *signature);
        }
    }
    Ok(())
}

/// Returns the bytes that a member signs to withdraw its approval.
pub(crate) fn withdrawal_bytes(committee: &Committee, change: &Change) -> [u8; 65] {
    let reply_signer =
        MembershipStatement::Withdrawal { committee: committee.config_digest(), change: change.id() };
    reply_signer.signing_bytes(&Domain::clients(&committee.cluster_id()))
}

pub(crate) fn check_withdrawal(
    verifier: &dyn Verify,
    committee: &Committee,
    change: &Change,
    member: ReplicaId,
    signature: &Signature,
) -> bool {
    let bytes = withdrawal_bytes(committee, change);
    let signature = *signature;
    let check = committee.member(member).map(|member| Check { key: member.consensus_key, bytes, signature });
    check.is_some_and(|check| verifier.verify_one(&check))
}

/// All open changes, by ID.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenChanges {
    entries: BTreeMap<Digest, Entry>,
    withdrawn: Withdrawals,
}

impl OpenChanges {
    /// Returns the changes that have at least one approval that was not withdrawn.
    pub(crate) fn wanted(&self) -> impl Iterator<Item = &Entry> {
        self.entries.values().filter(|entry| entry.is_wanted())
    }

    pub(crate) fn get(&self, id: &Digest) -> Option<&Entry> {
        self.entries.get(id)
    }

    pub(crate) fn to_gossip(&self) -> Vec<PendingChange> {
        let withdrawn = self.withdrawn.to_gossip(|id| self.entries.contains_key(id));
        self.entries.values().map(Entry::to_gossip).chain(withdrawn).collect()
    }

    /// H2: removes the expired changes, and returns true if there were any.
    pub(crate) fn remove_expired(&mut self, now: WallTime) -> bool {
        self.withdrawn.remove_expired(now);
        self.entries.extract_if(.., |_, entry| entry.change.deadline() <= now).count() > 0
    }

    /// Merges a gossiped change for the lineage's current committee, and sets `has_changed` if
    /// anything was new.
    pub(crate) fn take(
        &mut self,
        verifier: &dyn Verify,
        lineage: &CommitteeChain,
        now: WallTime,
        received: &PendingChange,
        has_changed: &mut bool,
    ) -> Result<(), Forged> {
        let id = received.change.id();
        let committee = lineage.present();
        let change = &received.change;
        // Ignore changes that have expired or expire too late, so that no entry can be held
        // indefinitely. The extra day allows for clock differences. H42: this check also makes a
        // program ignore versions of changes that it does not know.
        if change.deadline() <= now || change.deadline().0 > now.0.saturating_add(OPEN_FOR_US + DAY_US) {
            return Ok(());
        }
        let received = &self.withdrawn.complete(verifier, lineage, received)?;
        if !self.entries.contains_key(&id) {
            // B1: a new entry requires a member's signature, and each member has its own quota.
            let is_wanted =
                |(id, _): &(ReplicaId, _)| received.withdrawals.iter().all(|(gone, _)| gone != id);
            let has_room = |approval: &&(ReplicaId, Signature)| {
                let kept =
                    self.kept_for(approval.0).filter(|entry| entry.is_wanted() || !is_wanted(approval));
                kept.count() < MAX_CHANGES_PER_MEMBER
            };
            let Some(&(member, signature)) = received.approvals.iter().find(has_room) else { return Ok(()) };
            if !check_approval(verifier, committee, change, member, &signature) {
                return Err(Forged);
            }
            // H1, H4: check that the membership rules allow the change.
            check_change(verifier, committee, &lineage.base(), change).map_err(|_| Forged)?;
            if self.kept_for(member).count() >= MAX_CHANGES_PER_MEMBER {
                let unwanted = self.kept_for(member).filter(|entry| !entry.is_wanted());
                let oldest =
                    unwanted.min_by_key(|entry| entry.change.deadline()).map(|entry| entry.change.id());
                self.entries.retain(|id, _| Some(*id) != oldest);
            }
            let approvals = [(member, signature)].into();
            let withdrawals = [].into();
            let consents = [].into();
            self.entries.insert(
                id,
                Entry { change: change.clone(), kept_for: member, approvals, withdrawals, consents },
            );
            *has_changed = true;
        }
        if injected_bugs::is_on(Bug::ApprovalOfOtherChangeCounts) {
            let known: Vec<_> = self.entries.values().flat_map(Entry::approvals).collect();
            let repeated = received.approvals.iter().filter(|approval| known.contains(approval)).copied();
            self.entries.entry(id).and_modify(|entry| entry.approvals.extend(repeated));
        }
        let Some(entry) = self.entries.get_mut(&id) else { return Ok(()) };
        let before = entry.signatures();
        let taken = entry.take(verifier, committee, received);
        *has_changed |= entry.signatures() > before;
        taken
    }

    fn kept_for(&self, member: ReplicaId) -> impl Iterator<Item = &Entry> {
        self.entries.values().filter(move |entry| entry.kept_for == member)
    }
}
