//! R15: signs and verifies queries that a caller lets another key present.

use crate::scheme::{Check, Sign, Verify};
use outvote_types::caller::{CallerQuery, Delegation, Purpose};
use outvote_types::{Blob, Domain, PublicKey, Signature, WallTime};

/// Returns the bytes of a caller query that `presenter` may send until `expires`. Returns `None`
/// if the query is too long.
#[must_use]
pub fn sign_caller_query<S: Sign + ?Sized>(
    signer: &S,
    clients: &Domain,
    purpose: Purpose,
    query: Vec<u8>,
    presenter: PublicKey,
    expires: WallTime,
    nonce: [u8; 16],
) -> Option<Vec<u8>> {
    let query =
        CallerQuery { purpose, caller: signer.public_key(), delegation: None, query: Blob::new(query)? };
    let unsigned = Delegation { presenter, expires, nonce, signature: Signature::default() };
    let signature = signer.sign(&query.signing_bytes(clients, &unsigned));
    Some(CallerQuery { delegation: Some(Delegation { signature, ..unsigned }), ..query }.to_bytes())
}

/// Returns true if the query has a delegation that its caller has signed. The presenter and the
/// expiry remain to be checked.
#[must_use]
pub fn check_delegation<V: Verify + ?Sized>(verify: &V, clients: &Domain, query: &CallerQuery) -> bool {
    query.delegation.is_some_and(|delegation| {
        let key = query.caller;
        let bytes = query.signing_bytes(clients, &delegation);
        verify.is_usable_key(&key)
            && verify.verify_one(&Check { key, bytes, signature: delegation.signature })
    })
}
