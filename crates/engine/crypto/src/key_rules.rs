//! Rules for which public keys are acceptable.

use crate::error::CommitteeError;
use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use outvote_types::{Committee, PublicKey, Quorum, ReplicaId};
use std::sync::LazyLock;

/// The encodings of the curve points of small order, with the sign bit of `x` cleared.
static SMALL_ORDER: LazyLock<[[u8; 32]; 8]> =
    LazyLock::new(|| EIGHT_TORSION.map(|point| without_sign(point.compress().0)));

const fn without_sign(mut point: [u8; 32]) -> [u8; 32] {
    point[31] &= 0x7f;
    point
}

/// Returns true if the key's bytes alone disqualify it as a session or author key, because they
/// encode a point of small order or are non-canonical.
///
/// This does no curve arithmetic, so it is cheap enough to call from any thread on any number of
/// untrusted keys. Bytes that are not a curve point at all pass this check. No signature verifies
/// under them, so signature verification rejects them later.
pub(crate) fn is_weak_encoding(key: &PublicKey) -> bool {
    let y = without_sign(key.0);
    // A `y` of 2^255 - 19 or more is non-canonical, because it can be reduced. The other
    // non-canonical case, `x` = 0 with the sign bit set, is a point of small order.
    let is_reducible = y[31] == 0x7f && y[0] >= 0xed && y[1..31].iter().all(|byte| *byte == 0xff);
    is_reducible || SMALL_ORDER.contains(&y)
}

fn canonical_point(key: &PublicKey) -> Option<EdwardsPoint> {
    let point = CompressedEdwardsY(key.0).decompress()?;
    (point.compress().0 == key.0 && !point.is_small_order()).then_some(point)
}

/// Returns true if the key is acceptable for a member, a session or an author. It must be a
/// canonically encoded curve point and must not have small order, because anyone can forge
/// signatures for such a key.
///
/// Points with a small-order component are accepted: using one requires the secret key, and ZIP-215
/// ensures that all replicas reach the same verdict on its signatures. [`check_committee`]
/// additionally rejects such points as members' keys.
#[must_use]
pub fn is_usable_key(key: &PublicKey) -> bool {
    // M6: reject keys that have small order or a non-canonical encoding when they are registered.
    canonical_point(key).is_some()
}

/// M6: returns true if the key is acceptable for a committee member, which requires it to generate
/// exactly the prime-order subgroup.
pub(crate) fn is_member_key(key: &PublicKey) -> bool {
    canonical_point(key).is_some_and(|point| point.is_torsion_free())
}

/// Validates a committee's size, checkpoint settings and keys, and returns its quorum sizes. Call
/// this before trusting any of the committee's signatures.
///
/// # Errors
/// See [`CommitteeError`].
pub fn check_committee(committee: &Committee) -> Result<Quorum, CommitteeError> {
    let quorum = committee.quorum()?;
    let parameters = &committee.parameters;
    for (key, value, example) in [
        ("checkpoint_interval", parameters.checkpoint_interval, "number of blocks, such as 1024"),
        ("checkpoint_bytes", parameters.checkpoint_bytes, "number of bytes, such as 67108864"),
    ] {
        if value == 0 {
            return Err(CommitteeError::NoCheckpoints { key, example });
        }
    }
    for (member, id) in committee.members.iter().zip((0..).map(ReplicaId)) {
        for (which, key) in [("consensus", &member.consensus_key), ("link", &member.link_key)] {
            if !is_member_key(key) {
                return Err(CommitteeError::UnusableKey { member: id, which });
            }
        }
    }
    match committee.duplicates().first() {
        Some(member) => Err(CommitteeError::DuplicateKey { member: *member }),
        None => Ok(quorum),
    }
}
