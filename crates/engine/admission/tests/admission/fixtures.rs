//! Requests that consist only of what admission control looks at.

use outvote_admission::{Candidate, Executed, Fate, Load, RawRequest};
use outvote_types::{Nonce, PublicKey, Signature, WallTime};

pub(crate) const MS: u64 = 1_000;
pub(crate) const SECOND: u64 = 1_000_000;
pub(crate) const AGREED: WallTime = WallTime(1_700_000_000 * SECOND);
pub(crate) const IDLE: Load = Load {
    pooled: 0,
    pooled_bytes: 0,
    unexecuted: 0,
    operations: 0,
    pooled_max: 8_192,
    relay_after_us: 0,
    commit_us: 0,
};

/// The number of a session, and a nonce.
pub(crate) type Name = (usize, u64);

pub(crate) fn key(session: usize) -> PublicKey {
    let mut key = [0; 32];
    key[..8].copy_from_slice(&(session as u64).to_le_bytes());
    PublicKey(key)
}

pub(crate) fn name_of(request: &RawRequest) -> Name {
    let session = request.session.0.iter().take(4).rev().fold(0, |sum, byte| sum << 8 | usize::from(*byte));
    (session, request.nonce.0)
}

pub(crate) fn signed((session, nonce): Name) -> (PublicKey, Nonce, Signature) {
    let mut signature = [0; 64];
    signature[..8].copy_from_slice(&nonce.to_le_bytes());
    (key(session), Nonce(nonce), Signature(signature))
}

pub(crate) fn raw(name: Name) -> RawRequest {
    let (session, nonce, signature) = signed(name);
    RawRequest { session, nonce, operations: 1, bytes: signature.0.to_vec() }
}

pub(crate) fn candidate((session, nonce): Name, bytes: usize) -> Candidate {
    Candidate {
        session: key(session),
        nonce: Nonce(nonce),
        author: key(session),
        bytes,
        operations: 1,
        has_query: false,
    }
}

pub(crate) fn executed(name: Name, bytes: usize, fate: Fate) -> Executed {
    let whole = candidate(name, bytes);
    let request =
        if fate == Fate::Succeeded { Candidate { bytes: 0, operations: 0, ..whole } } else { whole };
    Executed { request, signature: Some(signed(name).2), fate, debt: None }
}
