//! Caches the crash states that have passed. Many crashes leave identical disks, and workloads with
//! a common prefix share their crash states, so each is checked only once.

use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// So much is remembered, in about 300 MB; then all is forgotten, and what comes again is tried
/// again.
const JUDGED_MAX: usize = 1 << 23;
/// Any odd numbers whose bits look like chance.
const SALT: u64 = 0x9e37_79b9_7f4a_7c15;
const OTHER_SALT: u64 = 0xd1b5_4a32_d192_ed03;

/// By the hash of what was judged: for how many crash points it stands.
#[derive(Debug, Default)]
pub struct Judged(Mutex<HashMap<u64, u64>>);

impl Judged {
    /// For how many crash points this stands, if it was found legal.
    pub fn points(&self, hash: u64) -> Option<u64> {
        self.lock().get(&hash).copied()
    }

    /// Records that this is legal, and returns whether that is new, since two threads may have
    /// checked it at once. An illegal state is never added, so the next thread that reaches it
    /// finds it again, and the first workload that shows it is always the same.
    pub fn add(&self, hash: u64, points: u64) -> bool {
        let mut judged = self.lock();
        if judged.len() >= JUDGED_MAX {
            judged.clear();
        }
        judged.insert(hash, points).is_none()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<u64, u64>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A hash for whole disks, millions of them: of 64 bits, so that two of a million disks look alike
/// once in tens of millions of runs, and several times faster than the standard one.
pub fn fingerprint(what: impl Hash) -> u64 {
    let mut hasher = Folded(SALT);
    what.hash(&mut hasher);
    hasher.finish()
}

struct Folded(u64);

impl Folded {
    /// Multiplies the halves, folds the product into one, and adds that in a way that could be
    /// taken back. So what differed before a block differs behind it: else each of the many blocks
    /// that two disks have in common would be a chance to look alike.
    fn fold(&mut self, block: [u8; 16]) {
        let block = u128::from_le_bytes(block);
        let low = block as u64 ^ OTHER_SALT;
        let high = (block >> 64) as u64 ^ SALT;
        let product = u128::from(low).wrapping_mul(u128::from(high));
        let folded = product as u64 ^ (product >> 64) as u64;
        self.0 = (self.0 ^ folded).wrapping_mul(SALT).rotate_left(32);
    }
}

impl Hasher for Folded {
    fn write(&mut self, bytes: &[u8]) {
        let (blocks, rest) = bytes.as_chunks::<16>();
        for block in blocks {
            self.fold(*block);
        }
        if !rest.is_empty() {
            let mut block = [0; 16];
            block[..rest.len()].copy_from_slice(rest);
            self.fold(block);
        }
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
