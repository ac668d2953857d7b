//! Records the rules version with which a new cluster starts, and whether it starts closed.
//!
//! The version is embedded in the genesis salt. That way the cluster ID covers it without changing
//! the committee's encoding, which receipt verifiers and the web app depend on.

use crate::Epoch;
use crate::committee::Committee;

/// The prefix of a salt that contains a rules version. A fully random salt has this prefix with
/// probability 2^-64.
const MARK: &[u8; 8] = b"rules of";
/// The end of the salt of a cluster that starts with an empty list of the keys that may read and
/// write. A random salt has it with probability 2^-32.
const CLOSED_MARK: &[u8; 4] = b"list";

/// Returns the genesis salt of a cluster that admits no key until a voter has added one.
#[must_use]
pub fn closed_salt(mut salt: [u8; 32]) -> [u8; 32] {
    salt[32 - CLOSED_MARK.len()..].copy_from_slice(CLOSED_MARK);
    salt
}

/// Returns the genesis salt for a cluster that starts with rules version `rules`: a fixed prefix,
/// the version, and 22 of the random bytes. For version 1 the random bytes are returned unchanged.
#[must_use]
pub fn salt_with_rules_version(mut random: [u8; 32], rules: u16) -> [u8; 32] {
    if rules > 1 {
        random[..8].copy_from_slice(MARK);
        random[8..10].copy_from_slice(&rules.to_be_bytes());
    }
    random
}

impl Committee {
    /// Returns true if this is the first committee of a cluster that admits no key until a voter
    /// has added one.
    #[doc(hidden)]
    #[must_use]
    pub fn starts_closed(&self) -> bool {
        self.epoch == Epoch::FIRST && self.genesis_salt.ends_with(CLOSED_MARK)
    }

    /// Returns the version of the application's rules with which this cluster started, counting
    /// from 1. Returns 1 for a cluster that continued from a snapshot, because the imported state
    /// determines the version in that case.
    #[must_use]
    pub fn initial_rules(&self) -> u16 {
        let number = self.genesis_salt.strip_prefix(MARK).and_then(<[u8]>::first_chunk);
        number.map_or(1, |number| u16::from_be_bytes(*number).max(1))
    }
}
