//! Which rules of its application a new cluster begins with.
//!
//! The number stands in the genesis salt. So the cluster's name covers it, and the bytes of a
//! committee, which receipts and pages check, keep their format.

use crate::committee::Committee;

/// What a marked salt begins with. A salt that is all random begins so once in 2^64 times.
const MARK: &[u8; 8] = b"rules of";

/// The salt of a new cluster that begins with these rules: the mark, the number, and 22 of the
/// random bytes. The first rules take no mark.
#[must_use]
pub fn marked_salt(mut random: [u8; 32], rules: u16) -> [u8; 32] {
    if rules > 1 {
        random[..8].copy_from_slice(MARK);
        random[8..10].copy_from_slice(&rules.to_be_bytes());
    }
    random
}

impl Committee {
    /// The generation of its application's rules with which this cluster began, from 1. It is 1 for
    /// a cluster that went on from a snapshot, whose state says more.
    #[must_use]
    pub fn initial_rules(&self) -> u16 {
        let number = self.genesis_salt.strip_prefix(MARK).and_then(<[u8]>::first_chunk);
        number.map_or(1, |number| u16::from_be_bytes(*number).max(1))
    }
}
