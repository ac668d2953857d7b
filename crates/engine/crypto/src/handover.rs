//! Verification of handovers to a successor cluster, using only the old committee's keys.

use crate::client_checks::check_checkpoint;
use crate::key_rules::check_committee;
use crate::keyring::Keyring;
use crate::scheme::{Check, Verify};
use outvote_types::vote::is_ascending_quorum;
use outvote_types::{Committee, Epoch, HandoverRecord, MigrationCertificate, Signable as _, SnapshotHead};

/// Verifies a handover record. Returns a description of the problem, or `None` if the record is
/// valid.
#[must_use]
pub fn handover_record_error<V: Verify + ?Sized>(
    verifier: &V,
    record: &HandoverRecord,
) -> Option<&'static str> {
    if check_committee(&record.committee).is_err() {
        return Some("its committee is invalid");
    }
    let keyring = Keyring::new(record.committee.clone());
    if !check_checkpoint(verifier, &keyring, &record.checkpoint) {
        return Some("the state is not signed by a quorum of its committee");
    }
    let is_quorum = is_ascending_quorum(record.approvals.iter().map(|(id, _)| *id), keyring.quorum());
    let votes = record.approvals.iter();
    let checks = votes.map(|(id, signature)| keyring.check(&record.approval_of(*id), signature));
    let checks: Option<Vec<Check>> = checks.collect();
    let holds = |checks: Vec<Check>| verifier.verify(&checks).into_iter().all(|holds| holds);
    (!is_quorum || !checks.is_some_and(holds))
        .then_some("the successor is not approved by a quorum of its committee")
}

/// Returns true if a quorum of the old committee authorised `successor`, through the successor key.
/// Clients that trusted the old committee may then switch without asking their user.
#[must_use]
pub fn authorises_successor<V: Verify + ?Sized>(
    verifier: &V,
    handover: &MigrationCertificate,
    successor: &Committee,
) -> bool {
    let record = &handover.record;
    let Some(signature) = handover.signature else { return false };
    let naming = MigrationCertificate::naming(successor);
    let bytes = record.committee.domain().signing_bytes(naming.kind(), &naming.digest());
    record.digest().0 == successor.genesis_salt
        && verifier.verify_one(&Check { key: record.successor_key, bytes, signature })
        && handover_record_error(verifier, record).is_none()
}

/// Verifies the signed header of a snapshot. Returns a description of the problem, or `None` if it
/// is valid. Does not check the state's key-value pairs.
#[must_use]
pub fn snapshot_head_error<V: Verify + ?Sized>(verifier: &V, head: &SnapshotHead) -> Option<&'static str> {
    let record = &head.record;
    let header = &head.header.body;
    if (header.sequence, header.id()) != (record.checkpoint.sequence, record.checkpoint.id) {
        return Some("its last block is not the one that was signed");
    }
    if head.origin().after(header) != record.origin {
        return Some("its block numbers do not match");
    }
    handover_record_error(verifier, record).or_else(|| handover_chain_error(&head.earlier, &record.committee))
}

/// Checks the chain of handovers that leads to `committee`: each cluster's genesis salt must be the
/// digest of its predecessor's handover record. Returns a description of the problem, if any.
///
/// A committee has a different salt after a membership change (H11), so that link cannot be
/// checked. For the history before it, only the block numbering is proven, because the members
/// signed it.
fn handover_chain_error(handovers: &[MigrationCertificate], committee: &Committee) -> Option<&'static str> {
    let mut successor = committee;
    for MigrationCertificate { record, .. } in handovers {
        if successor.epoch == Epoch(0) && record.digest().0 != successor.genesis_salt {
            return Some("one of its earlier committees did not hand over to the next one");
        }
        successor = &record.committee;
    }
    None
}
