//! Records the version of the application's rules with which a new cluster starts.
//!
//! The version is embedded in the genesis salt. That way the cluster ID covers it without changing
//! the committee's encoding, which receipt verifiers and the web app depend on.

use crate::committee::Committee;

/// The prefix of a salt that contains a rules version. A fully random salt has this prefix with
/// probability 2^-64.
const MARK: &[u8; 8] = b"rules of";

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
    /// Returns the version of the application's rules with which this cluster started, counting
    /// from 1. Returns 1 for a cluster that continued from a snapshot, because the imported state
    /// determines the version in that case.
    #[must_use]
    pub fn initial_rules(&self) -> u16 {
        let number = self.genesis_salt.strip_prefix(MARK).and_then(<[u8]>::first_chunk);
        number.map_or(1, |number| u16::from_be_bytes(*number).max(1))
    }
}
