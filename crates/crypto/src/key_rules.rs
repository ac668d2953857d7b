//! Which public keys may be registered at all.

use crate::error::CommitteeError;
use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use outvote_types::{Committee, PublicKey, Quorum, ReplicaId};
use std::sync::LazyLock;

/// The points of small order as they are written, without the sign of `x`.
static SMALL_ORDER: LazyLock<[[u8; 32]; 8]> =
    LazyLock::new(|| EIGHT_TORSION.map(|point| without_sign(point.compress().0)));

const fn without_sign(mut point: [u8; 32]) -> [u8; 32] {
    point[31] &= 0x7f;
    point
}

/// Whether its bytes alone forbid a key to stand for a session or an author: a point of small
/// order, or one in another form than its own.
///
/// No arithmetic on the curve, so any thread may ask it of as many keys as a stranger names. Bytes
/// that are no point at all pass here: under them no signature holds, and the check of a signature
/// finds out.
pub(crate) fn is_misfit(key: &PublicKey) -> bool {
    let y = without_sign(key.0);
    // From 2^255 - 19 on, a number has a second, lower form. A zero with the wrong sign belongs to
    // a point of small order.
    let is_reducible = y[31] == 0x7f && y[0] >= 0xed && y[1..31].iter().all(|byte| *byte == 0xff);
    is_reducible || SMALL_ORDER.contains(&y)
}

fn canonical_point(key: &PublicKey) -> Option<EdwardsPoint> {
    let point = CompressedEdwardsY(key.0).decompress()?;
    (point.compress().0 == key.0 && !point.is_small_order()).then_some(point)
}

/// Whether a key may stand for a member, a session or an author: a point of the curve in its
/// canonical form and not of small order, for which anybody could sign anything.
///
/// Points that mix in a small-order part pass: making one takes the secret key, and ZIP-215 gives
/// them one verdict everywhere. Members' keys are checked for that too, in [`check_committee`].
#[must_use]
pub fn is_usable_key(key: &PublicKey) -> bool {
    // M6: keys of small order or in non-canonical form are refused at registration.
    canonical_point(key).is_some()
}

/// M6: a member's key generates the prime-order group and nothing else.
pub(crate) fn is_member_key(key: &PublicKey) -> bool {
    canonical_point(key).is_some_and(|point| point.is_torsion_free())
}

/// Everything that must hold before a committee's signatures mean anything.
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
