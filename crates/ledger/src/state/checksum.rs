//! The checksum of one operation's result and writes (E19), which is a CRC-32.
//!
//! A replica only compares it with its own record, to notice that its program has changed. It is
//! neither signed nor cryptographic. Replicas store it, so its input must never change.

use crate::state::store::Store;
use crc32fast::Hasher;
use outvote_types::Answer;

/// Adds two lengths of 32 bits, and then both parts. A missing part has the length 2^32 - 1.
fn add_pair(hasher: &mut Hasher, first: &[u8], second: Option<&[u8]>) {
    let second_length = second.map_or(u32::MAX.into(), |second| second.len() as u64);
    hasher.update(&(first.len() as u64 | second_length << 32).to_le_bytes());
    hasher.update(first);
    if let Some(second) = second {
        hasher.update(second);
    }
}

impl Store {
    /// Makes the current operation's writes final, and returns their checksum with `answer`. Only
    /// each key's last value counts, and the order of the writes does not.
    pub(crate) fn end_with_checksum(&mut self, answer: &Answer) -> u32 {
        let mut hasher = Hasher::new();
        match answer {
            Answer::Done(bytes) => add_pair(&mut hasher, bytes, None),
            Answer::Refused { code, message } => {
                add_pair(&mut hasher, code.as_bytes(), Some(message.as_bytes()))
            }
        }
        let (positions, overlay) = (&mut self.undo.positions, &self.overlay);
        positions.extend(self.undo.writes.iter().map(|(at, _)| *at));
        positions.sort_unstable_by_key(|at| overlay.get_at(*at).map(|(key, _)| &key[..]));
        positions.dedup();
        for (key, entry) in positions.drain(..).filter_map(|at| overlay.get_at(at)) {
            add_pair(&mut hasher, &key[..], entry.current.as_deref());
        }
        self.end_operation();
        hasher.finalize()
    }
}
