//! Decides whether a load overwrites a fixed set of keys, or writes a new key each time.

use serde::{Deserialize, Serialize};
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The number of keys with [`Keys::Fixed`]. It makes collisions rare and keeps the state small.
pub const FIXED_KEYS: u64 = 16_384;

/// The keys that a load writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Keys {
    /// The same [`FIXED_KEYS`] keys again and again, so the data does not grow.
    #[default]
    Fixed,
    /// A new key for each write, anywhere in the key space, as with hashes or random IDs.
    Random,
    /// A new key for each write, above all earlier ones, as with the messages of a chat.
    Growing,
}

impl Keys {
    /// All values, in the order of the reports.
    pub const ALL: [Self; 3] = [Self::Fixed, Self::Random, Self::Growing];

    /// Returns the name that `--keys` takes.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Fixed => "fixed",
            Self::Random => "random",
            Self::Growing => "growing",
        }
    }
}

impl FromStr for Keys {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        Self::ALL.into_iter().find(|keys| keys.name() == name).ok_or("use fixed, random or growing")
    }
}

/// Hands out the keys of one load. Its clones share a counter, so no new key is used twice.
#[derive(Clone, Debug)]
pub struct KeySource {
    keys: Keys,
    written: Arc<AtomicU64>,
}

impl KeySource {
    /// Creates a source of such keys.
    #[must_use]
    pub fn new(keys: Keys) -> Self {
        Self { keys, written: Arc::default() }
    }

    /// Returns the key of the next write. `choice` selects among the fixed keys.
    #[must_use]
    pub fn key(&self, choice: u64) -> u64 {
        let number = || self.written.fetch_add(1, Ordering::Relaxed);
        match self.keys {
            Keys::Fixed => choice % FIXED_KEYS,
            Keys::Random => mix(number()),
            Keys::Growing => number(),
        }
    }
}

/// SplitMix64's step: no randomness is needed, only variety. No two inputs have the same result.
#[must_use]
pub const fn mix(state: u64) -> u64 {
    let z = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}
