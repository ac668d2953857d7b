//! Records the events of a run: always as a running hash, and as text on request.

use crate::random::little_endian;
use outvote_types::Digest;
use std::fmt::Write as _;

/// The trace of a run.
#[derive(Default)]
pub struct Trace {
    /// Running hashes of the events' times, their kinds and targets, and their bytes. They only
    /// serve to compare two runs, so they need not be cryptographic.
    hash: [u64; 3],
    text: Option<String>,
    steps: u64,
}

impl Trace {
    /// Enables the text trace.
    pub fn keep_text(&mut self) {
        self.text = Some(String::from("step time_us from to what\n"));
    }

    /// Records one event.
    pub fn note(&mut self, time_us: u64, from: &dyn std::fmt::Display, to: u16, what: &str, bytes: &[u8]) {
        self.add(time_us, mix(what.as_bytes()) ^ u64::from(to), mix(bytes));
        self.note_text(time_us, from, to, what);
    }

    /// Records a frame's arrival. `mixed` is the hash of its bytes.
    pub(crate) fn note_frame(&mut self, time_us: u64, to: u16, mixed: u64) {
        self.add(time_us, u64::from(to), mixed);
    }

    fn add(&mut self, time_us: u64, what: u64, mixed: u64) {
        self.steps += 1;
        // Three independent hashes let the CPU compute them in parallel.
        let [times, whats, bytes] = self.hash;
        self.hash = [mix_word(times, time_us), mix_word(whats, what), mix_word(bytes, mixed)];
    }

    /// Adds a line to the text without changing the hash.
    pub fn note_text(&mut self, time_us: u64, from: &dyn std::fmt::Display, to: u16, what: &str) {
        if let Some(text) = &mut self.text {
            let _ = writeln!(text, "{} {time_us} {from} {to} {what}", self.steps);
        }
    }

    /// Whether text is kept, so that details are worth working out.
    #[must_use]
    pub const fn is_text(&self) -> bool {
        self.text.is_some()
    }

    /// Returns the number of recorded events.
    #[must_use]
    pub const fn steps(&self) -> u64 {
        self.steps
    }

    /// The hash and the text.
    #[must_use]
    pub fn finish(self) -> (Digest, Option<String>) {
        (Digest::of_canonical(&(self.hash, self.steps)), self.text)
    }
}

/// A fast non-cryptographic 64-bit hash.
pub(crate) fn mix(bytes: &[u8]) -> u64 {
    // Four independent chains let the CPU compute them in parallel.
    let mut chains = [bytes.len() as u64, 1, 2, 3].map(|start| 0x9e37_79b9_7f4a_7c15 ^ start);
    let (rows, rest) = bytes.as_chunks::<32>();
    for row in rows {
        for (chain, word) in chains.iter_mut().zip(row.as_chunks().0) {
            *chain = mix_word(*chain, u64::from_le_bytes(*word));
        }
    }
    for (chain, word) in chains.iter_mut().zip(little_endian(rest)) {
        *chain = mix_word(*chain, word);
    }
    chains.into_iter().fold(0, mix_word)
}

/// Mixes a word into a hash. Changing either argument changes the result.
const fn mix_word(hash: u64, word: u64) -> u64 {
    (hash ^ word).wrapping_mul(0xbf58_476d_1ce4_e5b9).rotate_left(31)
}
