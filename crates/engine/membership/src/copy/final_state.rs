//! C18: lets a member that a change has overtaken copy the state after the previous epoch's final
//! block, before the new committee has a stable checkpoint. The final block normally certifies that
//! state (H41). After a version 1 change, `f + 1` members must vouch for it instead.

use super::CopyVerifier;
use crate::MembershipState;
use outvote_crypto::{Check, Scheme};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::news::MembershipStatement;
use outvote_types::{
    BoundedVec, CheckpointCertificate, Data, Digest, Domain, EpochChangeProof, ReplicaId, Sequence, Snapshot,
};
use std::collections::BTreeMap;

impl MembershipState {
    /// Signs the ledger's response to a copy request if it is a manifest without votes. Only a
    /// member may vouch for a state, so any other node reports that it has nothing before `oldest`.
    #[must_use]
    pub fn vouch_for(&self, data: Data, key: &dyn Scheme, oldest: Sequence) -> Data {
        match data {
            Data::Manifest(mut manifest) if manifest.certificate.votes.is_empty() => {
                let statement = self.place_of(key).ok().zip(self.final_state_bytes(&manifest.certificate));
                let Some((me, bytes)) = statement else { return Data::Gone { oldest } };
                manifest.certificate.votes = BoundedVec::truncated(vec![(me, key.sign(&bytes))]);
                Data::Manifest(manifest)
            }
            other => other,
        }
    }

    /// H41: returns true if the proof of the latest change certifies this state.
    fn is_final_state(&self, claim: &CheckpointCertificate) -> bool {
        let certified = self.lineage.proofs().last().and_then(EpochChangeProof::certified_state_root);
        claim.id == self.lineage.base().id && certified == Some(claim.state_root)
    }

    /// Returns the bytes that a member signs to vouch for this state, or `None` if it is not the
    /// state after the previous epoch's proven final block.
    fn final_state_bytes(&self, claim: &CheckpointCertificate) -> Option<[u8; 65]> {
        let CheckpointCertificate { sequence, id, state_root, .. } = *claim;
        let base = self.lineage.base();
        let domain = Domain::clients(&self.lineage.present().cluster_id());
        let is_final = !self.lineage.proofs().is_empty() && (sequence, id) == (base.sequence, base.id);
        is_final.then(|| MembershipStatement::FinalState { sequence, id, state_root }.signing_bytes(&domain))
    }
}

/// The block ID and state root that each member has most recently vouched for.
#[derive(Default)]
pub(super) struct FinalStateClaims(BTreeMap<ReplicaId, (Digest, Digest)>);

impl FinalStateClaims {
    /// Returns the manifest if the final block certifies its state, or once enough members vouch
    /// for it. Its signature is removed, so that the ledger does not take the checkpoint for a
    /// stable one.
    pub(super) fn accept(
        &mut self,
        state: &MembershipState,
        verifier: &CopyVerifier,
        mut manifest: Box<Snapshot>,
    ) -> Option<Box<Snapshot>> {
        let claim = &manifest.certificate;
        let is_proven =
            verifier.has_its_header(&manifest) && (state.is_final_state(claim) || self.add(state, claim));
        manifest.certificate.votes = BoundedVec::default();
        is_proven.then_some(manifest)
    }

    /// Records a member's signed claim. Returns true if `f + 1` members have made the same one.
    fn add(&mut self, state: &MembershipState, claim: &CheckpointCertificate) -> bool {
        let committee = state.lineage.present();
        let [(signer, signature)] = claim.votes[..] else { return false };
        let signed = committee.member(signer).zip(state.final_state_bytes(claim));
        let check = signed.map(|(member, bytes)| Check { key: member.consensus_key, bytes, signature });
        if !check.is_some_and(|check| state.verifier.verify_one(&check)) {
            return false;
        }
        let claimed = (claim.id, claim.state_root);
        self.0.insert(signer, claimed);
        let matching = self.0.values().filter(|other| **other == claimed).count();
        committee.quorum().is_ok_and(|quorum| matching >= quorum.weak())
            || injected_bugs::is_on(Bug::FinalStateFromOneMember)
    }
}
