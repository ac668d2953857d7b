//! The checksum of one operation's result and writes, which is a CRC-32.
//!
//! Releases up to 0.1.5 have stored it, and a replica compares it once, before its cluster adopts a
//! named logic (E28). Its input must therefore never change.

use crate::state::store::Store;
use crc32fast::Hasher;
use outvote_types::Answer;

/// Short parts are collected up to this size, because one long input hashes faster than several.
const BUFFER_BYTES: usize = 2048;

struct Checksum<'a> {
    hasher: Hasher,
    buffer: &'a mut Vec<u8>,
}

impl Checksum<'_> {
    /// Adds two lengths of 32 bits, and then both parts. A missing part has the length 2^32 - 1.
    fn add_pair(&mut self, first: &[u8], second: Option<&[u8]>) {
        let second_length = second.map_or(u32::MAX.into(), |second| second.len() as u64);
        self.buffer.extend_from_slice(&(first.len() as u64 | second_length << 32).to_le_bytes());
        for part in [first, second.unwrap_or_default()] {
            if self.buffer.len() + part.len() <= BUFFER_BYTES {
                self.buffer.extend_from_slice(part);
            } else {
                self.hash_buffer();
                self.hasher.update(part);
            }
        }
    }

    fn hash_buffer(&mut self) {
        self.hasher.update(self.buffer);
        self.buffer.clear();
    }

    fn finish(mut self) -> u32 {
        self.hash_buffer();
        self.hasher.finalize()
    }
}

impl Store {
    /// Makes the current operation's writes final, and returns their checksum with `answer`. Only
    /// each key's last value counts, and the order of the writes does not.
    pub(crate) fn end_with_checksum(&mut self, answer: &Answer) -> u32 {
        let mut checksum = Checksum { hasher: Hasher::new(), buffer: &mut self.undo.checksum_input };
        match answer {
            Answer::Done(bytes) => checksum.add_pair(bytes, None),
            Answer::Refused { code, message } => checksum.add_pair(code.as_bytes(), Some(message.as_bytes())),
        }
        let positions = &mut self.undo.positions;
        let overlay = &self.overlay;
        positions.extend(self.undo.writes.iter().map(|(at, _)| *at));
        positions.sort_unstable_by_key(|at| overlay.get_at(*at).map(|(key, _)| &key[..]));
        positions.dedup();
        for (key, entry) in positions.drain(..).filter_map(|at| overlay.get_at(at)) {
            checksum.add_pair(&key[..], entry.current.as_deref());
        }
        let checksum = checksum.finish();
        self.end_operation();
        checksum
    }
}
