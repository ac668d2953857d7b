//! G75: the indices by which an author deletes a text whose real index is not known yet.

use outvote_sdk::Digest;

/// The lowest of these indices. No room has that many entries.
const FIRST: u64 = 1 << 52;
/// The first bytes of a text, and of an encrypted message that may be one.
const TEXT_KINDS: [u8; 2] = [0, 4];

/// Returns the index whose deletion withdraws the text that this encoded operation posts.
#[must_use]
pub fn withdrawal_index(operation: &[u8]) -> u64 {
    let [a, b, c, d, e, f, ..] = Digest::of(operation).0;
    FIRST + u64::from_be_bytes([0, 0, a, b, c, d, e, f])
}

/// Returns true if deleting this index is a withdrawal.
#[must_use]
pub const fn is_withdrawal(index: u64) -> bool {
    index >> 48 == FIRST >> 48
}

/// Returns true if an entry with this content can be withdrawn.
#[must_use]
pub fn is_withdrawable(content: &[u8]) -> bool {
    content.first().is_some_and(|kind| TEXT_KINDS.contains(kind))
}
