//! Deterministic jitter. The same seed gives the same delays, so a simulation is exactly
//! reproducible.

/// A SplitMix64 generator. It is not cryptographically secure, and nothing secret depends on it.
#[derive(Clone, Debug)]
pub(crate) struct Jitter(u64);

impl Jitter {
    pub(crate) const fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a pseudo-random delay between `backoff` and 1.5 times `backoff`.
    pub(crate) fn around(&mut self, backoff: u64) -> u64 {
        let spread = (backoff / 2).max(1);
        backoff.saturating_add(self.next() % spread)
    }
}
