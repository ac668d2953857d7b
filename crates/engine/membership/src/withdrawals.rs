//! Keeps withdrawals even after their change has been evicted. Otherwise, anyone who kept an
//! approval could reopen the change, and a member that was offline would never learn of the
//! withdrawal.
//!
//! Each member's last 32 withdrawals are kept.

use crate::Forged;
use crate::open::check_withdrawal;
use outvote_crypto::{CommitteeChain, Verify, check_change};
use outvote_types::news::PendingChange;
use outvote_types::{BoundedVec, Change, Digest, ReplicaId, Signature, WallTime};
use std::collections::BTreeMap;

/// B1: the number of withdrawals kept per member. Those that expire last are kept.
const KEPT_PER_MEMBER: usize = 32;

/// One member's withdrawals, ordered by the expiry time of their changes.
type MemberWithdrawals = BTreeMap<(WallTime, Digest), (Change, Signature)>;

/// All members' withdrawals. Every signature has been verified.
#[derive(Clone, Debug, Default)]
pub(crate) struct Withdrawals(BTreeMap<ReplicaId, MemberWithdrawals>);

impl Withdrawals {
    /// Verifies and stores the new withdrawals in `to_gossip`, and returns the change with all its
    /// known withdrawals.
    pub(crate) fn complete(
        &mut self,
        verifier: &dyn Verify,
        lineage: &CommitteeChain,
        received: &PendingChange,
    ) -> Result<PendingChange, Forged> {
        let change = &received.change;
        let key = (received.change.deadline(), received.change.id());
        let committee = lineage.present();
        let known = self.0.iter().filter_map(|(member, held)| Some((*member, held.get(&key)?.1)));
        let mut all: BTreeMap<ReplicaId, Signature> = known.collect();
        for (member, signature) in &received.withdrawals {
            if all.contains_key(member) {
                continue;
            }
            check_withdrawal(verifier, committee, change, *member, signature).then_some(()).ok_or(Forged)?;
            check_change(verifier, committee, &lineage.base(), change).map_err(|_| Forged)?;
            all.insert(*member, *signature);
            let held = self.0.entry(*member).or_default();
            held.insert(key, (change.clone(), *signature));
            if held.len() > KEPT_PER_MEMBER {
                held.pop_first();
            }
        }
        Ok(PendingChange {
            withdrawals: BoundedVec::truncated(all.into_iter().collect()),
            ..received.clone()
        })
    }

    /// Returns the withdrawals of the changes that are no longer stored, for gossip.
    pub(crate) fn to_gossip(&self, has_place: impl Fn(&Digest) -> bool) -> Vec<PendingChange> {
        let mut received = Vec::new();
        for (member, held) in &self.0 {
            for (_, (change, signature)) in held.iter().filter(|((_, id), _)| !has_place(id)) {
                let withdrawals = BoundedVec::truncated(vec![(*member, *signature)]);
                let (approvals, consents) = Default::default();
                received.push(PendingChange { change: change.clone(), approvals, withdrawals, consents });
            }
        }
        received
    }

    pub(crate) fn remove_expired(&mut self, now: WallTime) {
        for held in self.0.values_mut() {
            held.retain(|(expires, _), _| *expires > now);
        }
    }
}
