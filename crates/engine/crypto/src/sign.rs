//! Functions for signing messages, requests and operations.

use crate::scheme::Sign;
use outvote_types::nested;
use outvote_types::{
    Author, Domain, Hashed, Kind, Nonce, Operation, PublicKey, Request, RequestBody, Signable, Signed,
};

/// Signs a replica's message body in its committee's signing domain.
#[must_use]
pub fn sign_body<S: Sign + ?Sized, B: Signable>(signer: &S, replicas: &Domain, body: B) -> Signed<B> {
    let signature = signer.sign(&replicas.signing_bytes(body.kind(), &body.digest()));
    Signed { body, signature }
}

/// Signs a request in the client signing domain. Overwrites `body.session` with the signer's public
/// key.
#[must_use]
pub fn sign_request<S: Sign + ?Sized>(signer: &S, clients: &Domain, mut body: RequestBody) -> Request {
    body.session = signer.public_key();
    sign_hashed(signer, clients, Hashed::new(body))
}

/// Like [`sign_request`], but gives the request the nested form (M15).
#[must_use]
pub fn sign_nested_request<S: Sign + ?Sized>(signer: &S, clients: &Domain, mut body: RequestBody) -> Request {
    body.session = signer.public_key();
    sign_hashed(signer, clients, nested::hashed(body))
}

fn sign_hashed<S: Sign + ?Sized>(signer: &S, clients: &Domain, body: Hashed<RequestBody>) -> Request {
    let signature = signer.sign(&clients.signing_bytes(Kind::Request, &nested::signed_digest(&body)));
    Request { body, signature }
}

/// Signs one operation as its author. The signature is only valid at position `index` of the
/// request identified by `session` and `nonce`.
#[must_use]
pub fn sign_author<S: Sign + ?Sized>(
    signer: &S,
    clients: &Domain,
    session: &PublicKey,
    nonce: Nonce,
    index: u32,
    operation: &Operation,
) -> Author {
    let bytes = operation.author_signing_bytes(clients, session, nonce, index);
    Author { key: signer.public_key(), signature: signer.sign(&bytes) }
}

/// Like [`sign_author`], with a signature that differs for each `salt`. Returns `None` if the
/// signer cannot make such signatures.
///
/// An outbox needs this to resend a request that a release before 0.2 stored (R13).
pub fn sign_author_salted<S: Sign + ?Sized>(
    signer: &S,
    clients: &Domain,
    session: &PublicKey,
    nonce: Nonce,
    index: u32,
    operation: &Operation,
    salt: &[u8],
) -> Option<Author> {
    let bytes = operation.author_signing_bytes(clients, session, nonce, index);
    Some(Author { key: signer.public_key(), signature: signer.sign_salted(&bytes, salt)? })
}
