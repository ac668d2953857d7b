//! Verification of membership changes and epoch change proofs against the outgoing committee's
//! keys.

use crate::keyring::Keyring;
use crate::scheme::{Check, Verify};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Change, ChangeError, Committee, EpochBase, EpochChangeError, EpochChangeProof, Member, PublicKey,
    ReplicaId, Signable as _, Signature, SignedChange, Verified,
};
use std::collections::BTreeSet;

/// Checks that `committee`, whose epoch starts at `base`, may make the membership change, and
/// returns the next committee's members.
///
/// # Errors
/// Fails if the change is not allowed, regardless of who approves it.
pub fn check_change<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    base: &EpochBase,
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
        // H1: a former member's key cannot rejoin, because its replica may have lost the record of
        // its votes.
        if former_keys.contains(&key) {
            return Err(ChangeError::UsedKey(key));
        }
        if !verifier.is_member_key(&key) {
            return Err(ChangeError::UnusableKey(key));
        }
    }
    Ok(members)
}

/// Returns true if `signature` is `replica`'s approval of the change in this committee's epoch.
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

/// Returns true if `signature` is the consent of the joining replica with consensus key `key` to
/// the change in this committee's epoch.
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
    // H2: the approval is signed in the current epoch's domain, so it expires with the epoch.
    let bytes = committee.domain().signing_bytes(body.kind(), &body.digest());
    Some(Check { key: committee.member(id)?.consensus_key, bytes, signature: *signature })
}

fn consent(committee: &Committee, change: &Change, key: &PublicKey, signature: &Signature) -> Check {
    Check { key: *key, bytes: change.consent_bytes(&committee.domain(), key), signature: *signature }
}

/// H5: checks a membership change apart from its signatures, and returns the signatures that must
/// be verified.
pub(crate) fn checks_of_signed_change<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    former_keys: &BTreeSet<PublicKey>,
    control: &SignedChange,
) -> Result<Vec<Check>, ChangeError> {
    let SignedChange { change, approvals, consents } = control;
    control.check_form(committee.quorum()?)?;
    check_newcomers(verifier, committee, former_keys, change)?;
    let approvals = approvals.iter().map(|(id, signature)| approval(committee, change, *id, signature));
    let consents = change.come.iter().zip(consents);
    let consents =
        consents.map(|(name, signature)| consent(committee, change, &name.consensus_key, signature));
    approvals.chain(consents.map(Some)).collect::<Option<_>>().ok_or(ChangeError::BadSignature)
}

/// Verifies a membership change and its signatures. Does not check expiry, which depends on the
/// timestamp of the block that carries the change.
///
/// # Errors
/// Fails if `committee`, whose epoch starts at `base`, may not order the change.
pub fn check_signed_change<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    base: &EpochBase,
    control: SignedChange,
) -> Result<Verified<SignedChange>, ChangeError> {
    let checks = checks_of_signed_change(verifier, committee, &base.former_keys, &control)?;
    if all_valid(verifier, &checks) {
        Ok(Verified::assume_verified(control))
    } else {
        Err(ChangeError::BadSignature)
    }
}

/// Verifies an epoch change proof against `committee` and returns the next committee. No new member
/// may reuse one of `former_keys`.
pub(crate) fn check_epoch_change_after<V: Verify + ?Sized>(
    verifier: &V,
    committee: &Committee,
    former_keys: &BTreeSet<PublicKey>,
    proof: &EpochChangeProof,
) -> Result<Committee, EpochChangeError> {
    let final_block = proof.check_form(committee.quorum().map_err(ChangeError::from)?, committee.epoch())?;
    // H10: use the outgoing committee's keys and mode, and verify every signature even in
    // crash-tolerant mode.
    let commits = Keyring::new(committee.clone()).checks_of_certificate(&proof.certificate);
    let missing = usize::from(injected_bugs::is_on(Bug::ProofOneCommitShort));
    if !commits.is_some_and(|checks| all_valid(verifier, &checks[missing..])) {
        return Err(EpochChangeError::NotCommitted);
    }
    let control = SignedChange::of(final_block).ok_or(ChangeError::NoChange)?;
    if !all_valid(verifier, &checks_of_signed_change(verifier, committee, former_keys, &control)?) {
        return Err(ChangeError::BadSignature.into());
    }
    Ok(committee.after(final_block)?)
}

fn all_valid<V: Verify + ?Sized>(verifier: &V, checks: &[Check]) -> bool {
    verifier.verify(checks).into_iter().all(|holds| holds)
}
