//! Builds valid and invalid requests for attackers.

use super::Targets;
use outvote_crypto::{KeyPair, sign_request};
use outvote_kv::KvOperation;
use outvote_types::{Blob, BoundedVec, Hashed, Nonce, Operation, Request, RequestBody, ToReplica, encode};
use std::sync::Arc;

/// The size of an attacker's values, which is similar to that of honest users.
const VALUE_BYTES: usize = 200;

/// Generates an attacker's key. Returns `None` if the system provides no randomness.
pub(super) fn key() -> Option<KeyPair> {
    KeyPair::generate().ok()
}

/// Builds a validly signed write request.
pub(super) fn request(targets: &Targets, key: &KeyPair, nonce: u64, story: u8) -> Request {
    let value = vec![story; VALUE_BYTES];
    let bytes = KvOperation::Put { key: format!("attacker {story}").into_bytes(), value }.encode();
    let operation = Operation { author: None, query: false, payload: Blob::new(bytes).unwrap_or_default() };
    let operations = BoundedVec::truncated(vec![operation]);
    sign_request(
        key,
        &targets.domain,
        RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations },
    )
}

/// Copies a request with another nonce, which invalidates its signature.
pub(super) fn badly_signed(good: &Request, nonce: u64) -> Request {
    let body = RequestBody { nonce: Nonce(nonce), ..RequestBody::clone(&good.body) };
    Request { body: Hashed::new(body), signature: good.signature }
}

/// A message with these requests.
pub(super) fn frame(requests: Vec<Request>) -> Arc<[u8]> {
    encode(&ToReplica::Submit(BoundedVec::truncated(requests))).into()
}
