//! Standalone signature checks against a committee, for clients and receipts. They need no
//! [`crate::Checker`].

use crate::keyring::Keyring;
use crate::requests::form_error;
use crate::scheme::{Check, Verify};
use outvote_types::{
    Certificate, CheckpointCertificate, Reply, Request, ResponseStatement, Signable, Signed, SignedHeader,
};

fn all_valid<V: Verify + ?Sized>(verifier: &V, checks: &[Check]) -> bool {
    verifier.verify(checks).into_iter().all(|verdict| verdict)
}

fn is_signed<V: Verify + ?Sized, B: Signable>(verifier: &V, keyring: &Keyring, signed: &Signed<B>) -> bool {
    keyring.check_signed(signed).is_some_and(|check| verifier.verify_one(&check))
}

/// Returns true if the certificate consists of valid votes from a quorum of this committee.
#[must_use]
pub fn check_certificate<V: Verify + ?Sized>(
    verifier: &V,
    keyring: &Keyring,
    certificate: &Certificate,
) -> bool {
    keyring.checks_of_certificate(certificate).is_some_and(|checks| all_valid(verifier, &checks))
}

/// Returns true if the checkpoint certificate consists of valid votes from a quorum of this
/// committee.
#[must_use]
pub fn check_checkpoint<V: Verify + ?Sized>(
    verifier: &V,
    keyring: &Keyring,
    certificate: &CheckpointCertificate,
) -> bool {
    keyring.checks_of_checkpoint(certificate).is_some_and(|checks| all_valid(verifier, &checks))
}

/// Returns true if the REPLY is signed by the replica that it names.
#[must_use]
pub fn check_reply<V: Verify + ?Sized>(verifier: &V, keyring: &Keyring, reply: &Signed<Reply>) -> bool {
    is_signed(verifier, keyring, reply)
}

/// Returns true if the query response (OUTCOME) is signed by the replica that it names.
#[must_use]
pub fn check_outcome<V: Verify + ?Sized>(
    verifier: &V,
    keyring: &Keyring,
    outcome: &Signed<ResponseStatement>,
) -> bool {
    is_signed(verifier, keyring, outcome)
}

/// Returns true if the request is valid. This is the same check that every replica makes, and
/// depends only on the request's bytes (N8).
#[must_use]
pub fn check_request<V: Verify + ?Sized>(verifier: &V, keyring: &Keyring, request: &Request) -> bool {
    let checks = || keyring.checks_of_request(request).map(|(_, check)| check).collect::<Vec<_>>();
    form_error(verifier, request).is_none() && all_valid(verifier, &checks())
}

/// Returns true if the header is signed by the leader that it names.
#[must_use]
pub fn check_header<V: Verify + ?Sized>(verifier: &V, keyring: &Keyring, header: &SignedHeader) -> bool {
    is_signed(verifier, keyring, header)
}
