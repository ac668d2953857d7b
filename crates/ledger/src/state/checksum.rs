//! The checksum of one operation's result and writes (E19).
//!
//! A replica only compares it with its own record, to notice that its program has changed. It is
//! neither signed nor cryptographic. Replicas store it, so the formula must never change.

use crate::state::store::Store;
use outvote_types::Answer;

/// 2^64 divided by the golden ratio.
const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

#[allow(clippy::cast_possible_truncation, reason = "both halves of the product are used")]
fn mix(sum: u64, word: u64) -> u64 {
    let product = u128::from(sum ^ word) * u128::from(MULTIPLIER);
    product as u64 ^ (product >> 64) as u64
}

fn absorb(sum: u64, bytes: &[u8]) -> u64 {
    let (words, rest) = bytes.as_chunks::<8>();
    let sum = mix(sum, !(bytes.len() as u64));
    let sum = words.iter().fold(sum, |sum, word| mix(sum, u64::from_le_bytes(*word)));
    mix(sum, rest.iter().fold(1, |word, byte| word << 8 | u64::from(*byte)))
}

impl Store {
    /// Makes the current operation's writes final, and returns their checksum with `answer`. Only
    /// each key's last value counts, and the order of the writes does not.
    pub(crate) fn end_with_checksum(&mut self, answer: &Answer) -> u32 {
        let mut sum = match answer {
            Answer::Done(bytes) => absorb(1 << 32, bytes),
            Answer::Refused { code, message } => absorb(absorb(2 << 32, code.as_bytes()), message.as_bytes()),
        };
        let positions = &mut self.undo.positions;
        positions.extend(self.undo.writes.iter().map(|(at, _)| *at));
        positions.sort_unstable();
        positions.dedup();
        for at in positions.drain(..) {
            let Some((key, entry)) = self.overlay.at(at) else { continue };
            let of_key = absorb(3 << 32, &key[..]);
            sum = sum.wrapping_add(entry.current.as_ref().map_or(of_key, |value| absorb(of_key, value)));
        }
        self.end_operation();
        (mix(sum, 0) >> 32) as u32
    }
}
