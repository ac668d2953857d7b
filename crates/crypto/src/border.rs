//! Changes and border proofs, judged by the keys of the committee that they end.

use crate::keyring::Keyring;
use crate::scheme::{Check, Verify};
use outvote_types::planted::{self, Bug};
use outvote_types::{
    Base, BorderError, BorderProof, Change, ChangeError, Committee, Control, Member, PublicKey, ReplicaId,
    Signable as _, Signature, Verified,
};
use std::collections::BTreeSet;

/// Whether this committee, which began at `base`, may make the change; gives the next members.
///
/// # Errors
/// When it may not, whoever approves.
pub fn check_change<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    base: &Base,
    change: &Change,
) -> Result<Vec<Member>, ChangeError> {
    check_newcomers(verifier, committee, &base.former_keys, change)
}

fn check_newcomers<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    former_keys: &BTreeSet<PublicKey>,
    change: &Change,
) -> Result<Vec<Member>, ChangeError> {
    let members = change.members_after(committee)?;
    for key in change.come.iter().flat_map(Member::keys) {
        // H1: its home may have forgotten its votes.
        if former_keys.contains(&key) {
            return Err(ChangeError::UsedKey(key));
        }
        if !verifier.is_member_key(&key) {
            return Err(ChangeError::UnusableKey(key));
        }
    }
    Ok(members)
}

/// Whether this member has approved the change, in this committee's epoch.
#[must_use]
pub fn check_approval<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    change: &Change,
    replica: ReplicaId,
    signature: &Signature,
) -> bool {
    approval(committee, change, replica, signature).is_some_and(|check| verifier.verify_one(&check))
}

/// Whether the newcomer with this consensus key has consented to the change, in this committee's
/// epoch.
#[must_use]
pub fn check_consent<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    change: &Change,
    key: &PublicKey,
    signature: &Signature,
) -> bool {
    change.come.iter().any(|newcomer| newcomer.consensus_key == *key)
        && verifier.verify_one(&consent(committee, change, key, signature))
}

fn approval(committee: &Committee, change: &Change, id: ReplicaId, signature: &Signature) -> Option<Check> {
    let body = change.approval_of(id);
    // H2: in the present epoch's domain, so it ends with the epoch.
    let bytes = committee.domain().signing_bytes(body.kind(), &body.digest());
    Some(Check { key: committee.member(id)?.consensus_key, bytes, signature: *signature })
}

fn consent(committee: &Committee, change: &Change, key: &PublicKey, signature: &Signature) -> Check {
    Check { key: *key, bytes: change.consent_bytes(&committee.domain(), key), signature: *signature }
}

/// H5: the signatures that a change stands on, if all else about it is right.
pub(crate) fn checks_of_control<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    former_keys: &BTreeSet<PublicKey>,
    control: &Control,
) -> Result<Vec<Check>, ChangeError> {
    let Control { change, approvals, consents } = control;
    control.check_form(committee.quorum()?)?;
    check_newcomers(verifier, committee, former_keys, change)?;
    let approvals = approvals.iter().map(|(id, signature)| approval(committee, change, *id, signature));
    let consents = change.come.iter().zip(consents);
    let consents = consents.map(|(who, signature)| consent(committee, change, &who.consensus_key, signature));
    approvals.chain(consents.map(Some)).collect::<Option<_>>().ok_or(ChangeError::BadSignature)
}

/// Vouches for a change with its signatures. Whether it has lapsed is for a block's time to say.
///
/// # Errors
/// When this committee, which began at `base`, may not order it.
pub fn check_control<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    base: &Base,
    control: Control,
) -> Result<Verified<Control>, ChangeError> {
    let checks = checks_of_control(verifier, committee, &base.former_keys, &control)?;
    if all_hold(verifier, &checks) {
        Ok(Verified::vouched_for(control))
    } else {
        Err(ChangeError::BadSignature)
    }
}

/// The committee that follows a known one by this proof. A [`Lineage`](crate::Lineage) knows the
/// keys of former members as well.
///
/// # Errors
/// When the proof does not hold.
pub fn check_border<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    proof: &BorderProof,
) -> Result<Committee, BorderError> {
    check_border_after(verifier, committee, &BTreeSet::new(), proof)
}

pub(crate) fn check_border_after<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    former_keys: &BTreeSet<PublicKey>,
    proof: &BorderProof,
) -> Result<Committee, BorderError> {
    let border = proof.check_form(committee.quorum().map_err(ChangeError::from)?, committee.epoch())?;
    // H10: by the keys and the mode of the committee that ends, and every signature in either mode.
    let commits = Keyring::new(committee.clone()).checks_of_certificate(&proof.certificate);
    let spared = usize::from(planted::is_on(Bug::ProofOneCommitShort));
    if !commits.is_some_and(|checks| all_hold(verifier, &checks[spared..])) {
        return Err(BorderError::NotCommitted);
    }
    let control = Control::of(border).ok_or(ChangeError::NoChange)?;
    if !all_hold(verifier, &checks_of_control(verifier, committee, former_keys, &control)?) {
        return Err(ChangeError::BadSignature.into());
    }
    Ok(committee.after(border)?)
}

fn all_hold<V: Verify + ?Sized>(verifier: &V, checks: &[Check]) -> bool {
    verifier.verify(checks).into_iter().all(|holds| holds)
}
