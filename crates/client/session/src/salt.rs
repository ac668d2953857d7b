//! R13: makes a client's requests differ from those of another client with the same key.
//!
//! Replicas take two identical requests for one, so both clients would be told that their write
//! succeeded. A salted request names the session as the author of one operation, with a signature
//! that no other client produces. The application sees the same payload and the same author.
//!
//! That second signature has a cost, so a request needs none if the request `NONCE_WINDOW` before
//! it is known to be this client's own. Two clients cannot both know that, and a session that has
//! its key to itself always does from its second window on.

use outvote_crypto::{Sign, sign_author_salted};
use outvote_types::limits::{MAX_REQUEST_BYTES, NONCE_WINDOW};
use outvote_types::{Domain, Nonce, Operation};

/// The encoded size of a request without its operations, of an operation without its payload and
/// author, and of an author.
const REQUEST_BYTES: usize = 108;
const OPERATION_BYTES: usize = 6;
const AUTHOR_BYTES: usize = 96;

/// The nonces that need no salt: at most one for each remainder modulo `NONCE_WINDOW`.
#[derive(Debug, Default)]
pub(crate) struct Unsalted(Vec<Nonce>);

impl Unsalted {
    /// Records that a request which no other client can have sent was executed with `nonce`.
    pub(crate) fn on_own_executed(&mut self, nonce: Nonce) {
        self.0.resize(NONCE_WINDOW as usize, Nonce::default());
        self.0[slot(nonce)] = Nonce(nonce.0.saturating_add(NONCE_WINDOW));
    }

    pub(crate) fn has(&self, nonce: Nonce) -> bool {
        self.0.get(slot(nonce)) == Some(&nonce)
    }
}

const fn slot(nonce: Nonce) -> usize {
    (nonce.0 % NONCE_WINDOW) as usize
}

/// Salts the first operation that has no author. Returns false if there is none, if the request
/// would become too large, or if the signer cannot salt its signatures.
pub(crate) fn add_salt(
    signer: &(dyn Sign + Send + Sync),
    domain: &Domain,
    nonce: Nonce,
    operations: &mut [Operation],
    salt: &[u8],
) -> bool {
    let size = |operation: &Operation| {
        OPERATION_BYTES + operation.payload.len() + operation.author.as_ref().map_or(0, |_| AUTHOR_BYTES)
    };
    if REQUEST_BYTES + AUTHOR_BYTES + operations.iter().map(size).sum::<usize>() > MAX_REQUEST_BYTES {
        return false;
    }
    let mut indexed = operations.iter_mut().zip(0u32..);
    let Some((operation, index)) = indexed.find(|(operation, _)| operation.author.is_none()) else {
        return false;
    };
    let author = sign_author_salted(signer, domain, &signer.public_key(), nonce, index, operation, salt);
    operation.author = author.map(Box::new);
    operation.author.is_some()
}
