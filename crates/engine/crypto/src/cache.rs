//! A cache of signatures that have already been verified.

use crate::scheme::Check;
use outvote_types::nested;
use outvote_types::{Digest, Kind, Request, Signature};

/// Default capacity of the signature cache. Each entry takes 36 bytes.
pub const SIGNATURE_CACHE_MAX: usize = 65_536;
/// The number of tags in one row of the index.
const ROW: usize = 16;
/// The average number of entries per row at which the index grows. At this load almost no row is
/// full.
const NAMES_PER_ROW: usize = 4;
/// The initial number of rows. It is small because a simulated replica sees few signatures.
const FIRST_ROWS: usize = 32;
/// The bits of an index entry that hold the position of its cache key in `names`. The remaining
/// bits hold the tag.
const PLACE: u32 = (1 << 17) - 1;
/// Maximum number of rows. More rows would hold more entries than the `PLACE` bits can address.
const ROWS_MAX: usize = (PLACE as usize + 1) / ROW;

/// A cache of valid signatures. The cache key (called a "name" in the code) is a digest of the
/// signed bytes, the signature and the public key. The public key is omitted where the signed body
/// already determines it.
///
/// Lookup time is dominated by CPU cache misses, and the keys take up megabytes. They are therefore
/// stored consecutively in a ring buffer, where a new key overwrites the oldest. Most lookups miss,
/// so a small index holds a short tag (a "mark") for each key, and the full key is only read if its
/// tag matches.
///
/// The key determines the index row for its tag, and a full row evicts its oldest tag. An attacker
/// who deliberately fills a row can only cause a signature to be verified twice.
#[derive(Debug)]
pub struct SignatureCache {
    names: Vec<Digest>,
    /// The position in `names` at which the next key is written.
    next: usize,
    rows: Vec<Row>,
    /// The maximum number of rows, always a power of two.
    rows_max: usize,
}

/// One row of the index: tags with the positions of their keys, newest first. A position may be
/// unused or overwritten, so a lookup must also compare the full key.
///
/// A row fills exactly one CPU cache line, so searching the index reads only one cache line.
#[derive(Clone, Debug)]
#[repr(align(64))]
struct Row([u32; ROW]);

impl Default for SignatureCache {
    fn default() -> Self {
        Self::of(SIGNATURE_CACHE_MAX)
    }
}

/// Returns the cache key for a signature.
#[must_use]
pub fn name(check: &Check) -> Digest {
    // M7: the cache key covers the public key, message and signature together, never the message
    // alone.
    Digest::of_parts(&[&check.key.0, &check.bytes, &check.signature.0])
}

/// Returns the cache key for the session's signature on a request.
#[must_use]
pub fn name_of_request(request: &Request) -> Digest {
    // M7: the body contains the public key, and the signed digest determines the signed bytes.
    // The ID would not, because both forms of a request share it (M15).
    cache_key(Kind::Request as u8, &nested::signed_digest(&request.body).0, &request.signature)
}

/// Returns the cache key for a replica's signature on `bytes`. It is only unique within one
/// committee's signing domain.
#[must_use]
pub fn cache_key_of_signature(bytes: &[u8; 65], signature: &Signature) -> Digest {
    // M7: the body names the replica and hence the public key. The first 32 signed bytes are the
    // domain, which is always the same, so only the kind and the digest are hashed.
    let mut body = [0; 32];
    body.copy_from_slice(&bytes[33..]);
    cache_key(bytes[32], &body, signature)
}

/// Returns the cache key for a signature on a body with the given kind and digest.
fn cache_key(kind: u8, body: &[u8; 32], signature: &Signature) -> Digest {
    Digest::of_parts(&[&[kind], body, &signature.0])
}

/// Returns a key's tag, taken from bytes that `row_of` does not use.
const fn mark(name: &Digest) -> u32 {
    u32::from_le_bytes([name.0[8], name.0[9], name.0[10], name.0[11]]) & !PLACE
}

/// Returns the index row for a key. `rows` must be zero or a power of two.
fn row_of(name: &Digest, rows: usize) -> usize {
    let first = name.0.first_chunk().map_or(0, |first| usize::from_le_bytes(*first));
    first & rows.wrapping_sub(1)
}

/// Inserts the key's tag and its position `place` at the front of its index row.
fn enter(rows: &mut [Row], name: &Digest, place: usize) {
    let row = row_of(name, rows.len());
    if let Some(Row(row)) = rows.get_mut(row) {
        row.copy_within(..ROW - 1, 1);
        row[0] = mark(name) | place as u32;
    }
}

impl SignatureCache {
    /// Creates a cache for about `max` signatures. The capacity is rounded up to a power of two and
    /// capped at 131,072.
    #[must_use]
    pub const fn of(max: usize) -> Self {
        let rows = max.div_ceil(ROW).next_power_of_two();
        let rows_max = if rows < ROWS_MAX { rows } else { ROWS_MAX };
        Self { names: Vec::new(), next: 0, rows: Vec::new(), rows_max }
    }

    /// Returns true if exactly this signature is cached as valid.
    #[must_use]
    pub fn has(&self, check: &Check) -> bool {
        self.has_name(&name(check))
    }

    /// Returns true if the signature with cache key `name` is cached as valid.
    #[must_use]
    pub fn has_name(&self, name: &Digest) -> bool {
        let Some(Row(row)) = self.rows.get(row_of(name, self.rows.len())) else { return false };
        let mark = mark(name);
        // Scan the whole row without branching, because the tag is usually absent.
        let is_marked = row.iter().fold(false, |found, entry| found | (entry & !PLACE == mark));
        let is_it =
            |entry: &u32| entry & !PLACE == mark && self.names.get((entry & PLACE) as usize) == Some(name);
        is_marked && row.iter().any(is_it)
    }

    /// Records a valid signature.
    pub fn insert(&mut self, check: &Check) {
        self.insert_name(name(check));
    }

    /// Records a valid signature by its cache key.
    pub fn insert_name(&mut self, name: Digest) {
        if self.has_name(&name) {
            return;
        }
        if self.rows.len() < self.rows_max && self.names.len() >= self.rows.len() * NAMES_PER_ROW {
            self.grow();
        }
        enter(&mut self.rows, &name, self.next);
        if let Some(oldest) = self.names.get_mut(self.next) {
            *oldest = name;
        } else {
            self.names.push(name);
        }
        self.next = (self.next + 1) & (self.rows_max * ROW - 1);
    }

    /// Records the cache keys in `names` whose corresponding verdict is true.
    pub(crate) fn insert_good(&mut self, names: &[Digest], verdicts: &[bool]) {
        for (name, _) in names.iter().zip(verdicts).filter(|(_, verdict)| **verdict) {
            self.insert_name(*name);
        }
    }

    /// Doubles the index and rebuilds it. This happens long before the ring buffer wraps, so no key
    /// has been overwritten yet.
    fn grow(&mut self) {
        let rows = (self.rows.len() * 2).max(FIRST_ROWS).min(self.rows_max);
        self.rows = vec![Row([0; ROW]); rows];
        for (place, name) in self.names.iter().enumerate() {
            enter(&mut self.rows, name, place);
        }
    }

    /// Returns the number of stored keys, including those whose tags have been evicted from the
    /// index.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.names.len()
    }

    /// Returns true if the cache is empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.names.is_empty()
    }
}
