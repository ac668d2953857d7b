//! The incrementally updated digest of the state.
//!
//! Each key belongs to one of 256 buckets. A bucket's hash is the sum of one element per key-value
//! pair. Changing a value therefore takes one subtraction and one addition, whatever the bucket's
//! size, and the order of writes does not matter. This is the homomorphic hash LtHash, with 1024
//! lanes of 16 bits (Bellare and Micciancio 1997; Lewi et al., eprint 2019/227).
//!
//! A pair's element is the ChaCha20 key stream, keyed with the pair's BLAKE3 digest. BLAKE3's own
//! extendable output is not used, because without AVX-512 it is produced one block at a time and
//! took a tenth of the execution time.
//!
//! The state root is a SHA-256 Merkle root over the buckets, so that any language can verify it.

use crate::state::backend::Value;
use crate::state::bucket_set::BucketSet;
use crate::state::hash_memo::HashMemo;
use chacha20::cipher::{KeyIvInit as _, StreamCipher as _};
use chacha20::{ChaCha20, Nonce};
use outvote_types::Digest;
use outvote_types::counters::{self, Counter};
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::merkle::{self, Tree};
use std::sync::{Arc, OnceLock};

const LANES: usize = 1024;
/// The size of one bucket's hash in bytes.
pub const BUCKET_BYTES: usize = LANES * 2;

/// The hash of one bucket: the sum of its pairs' elements, stored as little-endian lanes. Clones
/// share memory until one is modified. An empty hash needs no allocation, which matters because
/// most of the 256 buckets are empty in a small state.
#[derive(Clone, Default)]
pub struct LtHash(Option<Arc<Lanes>>);

/// The 16-bit lanes of a hash or element, in little-endian order.
pub(crate) type Lanes = [u8; BUCKET_BYTES];

/// The hash of an empty bucket, shared by all of them.
static EMPTY: Lanes = [0; BUCKET_BYTES];

impl PartialEq for LtHash {
    fn eq(&self, other: &Self) -> bool {
        self.shares_memory_with(other) || self.bytes() == other.bytes()
    }
}

impl Eq for LtHash {}

impl LtHash {
    /// Adds a key-value pair to the hash.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        self.add_element(&expand(&seed(key, value)));
    }

    pub(crate) fn add_element(&mut self, element: &Lanes) {
        self.combine(element, u16::wrapping_add);
    }

    pub(crate) fn subtract_element(&mut self, element: &Lanes) {
        self.combine(element, u16::wrapping_sub);
    }

    // Generic over the operation, so that the compiler inlines and vectorises the loop.
    fn combine(&mut self, element: &Lanes, by: impl Fn(u16, u16) -> u16) {
        let sum = self.0.get_or_insert_with(|| Arc::new(EMPTY));
        let lanes = Arc::make_mut(sum).as_chunks_mut::<2>().0;
        for (lane, other) in lanes.iter_mut().zip(element.as_chunks::<2>().0) {
            *lane = by(u16::from_le_bytes(*lane), u16::from_le_bytes(*other)).to_le_bytes();
        }
    }

    /// Returns true if both hashes share the same memory.
    fn shares_memory_with(&self, other: &Self) -> bool {
        std::ptr::eq(self.bytes(), other.bytes())
    }

    /// Shares the memory of the equal hash `equal`, so that the hash cache recognises later updates
    /// of both as identical.
    pub(crate) fn join(&mut self, equal: &Self) {
        if !self.shares_memory_with(equal) {
            *self = equal.clone();
        }
    }

    /// Returns the hash as little-endian lanes.
    pub(crate) fn bytes(&self) -> &Lanes {
        self.0.as_deref().unwrap_or(&EMPTY)
    }

    /// Returns the hash as a backend value, without copying it.
    pub(crate) fn value(&self) -> Value {
        self.0.clone().unwrap_or_else(|| Arc::new(EMPTY))
    }

    /// Wraps a backend value without copying it. Returns `None` unless the value is exactly one
    /// hash.
    pub(crate) fn of_value(value: &Value) -> Option<Self> {
        let lanes: Arc<Lanes> = Arc::clone(value).try_into().ok()?;
        Some(Self(Some(lanes)))
    }

    /// Creates a hash from its bytes. Returns `None` unless there are exactly [`BUCKET_BYTES`].
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(|lanes: Lanes| Self(Some(Arc::new(lanes))))
    }

    /// Returns the SHA-256 digest of the hash, against which a bucket from a peer is verified.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of(self.bytes())
    }
}

/// Returns true if `bytes` is the hash of an empty bucket.
pub(crate) fn is_empty_sum(bytes: &[u8]) -> bool {
    bytes == EMPTY
}

/// The BLAKE3 digest of a key-value pair.
pub(crate) type Seed = [u8; 32];

/// Returns the pair's digest, from which its element is derived.
pub(crate) fn seed(key: &[u8], value: &[u8]) -> Seed {
    let mut hasher = blake3::Hasher::new();
    // Prefix the lengths, so that different pairs never produce the same input.
    hasher.update(&(key.len() as u64).to_le_bytes());
    hasher.update(key);
    hasher.update(&(value.len() as u64).to_le_bytes());
    hasher.update(value);
    hasher.finalize().into()
}

/// Expands a pair's digest into the element that is added to its bucket's hash.
pub(crate) fn expand(seed: &Seed) -> Lanes {
    counters::add(Counter::Expansions, 1);
    // Each digest is a distinct cipher key, so a fixed nonce is safe (RFC 8439, 32-byte key,
    // counter starting at 0).
    let mut stream = ChaCha20::new(seed.into(), &Nonce::default());
    let mut out = EMPTY;
    stream.apply_keystream(&mut out);
    out
}

/// Returns the bucket of `key`, which is the first byte of its BLAKE3 digest. This spreads keys
/// with a common prefix over all buckets. An attacker can hit a chosen bucket with a few hundred
/// attempts per key, so a bucket may have any size.
#[must_use]
pub fn bucket_of(key: &[u8]) -> u8 {
    blake3::hash(key).as_bytes()[0]
}

/// Returns the state root, which is the Merkle root of all bucket digests.
#[must_use]
pub fn state_root(buckets: &[Digest]) -> Digest {
    merkle::root(&leaves(buckets))
}

fn leaves(buckets: &[Digest]) -> Vec<Digest> {
    buckets.iter().map(|bucket| merkle::leaf(&bucket.0)).collect()
}

/// The digests of all buckets and their Merkle tree. Clones share memory until one is modified.
#[derive(Clone)]
pub(crate) struct Summary {
    digests: Arc<Vec<Digest>>,
    tree: Arc<Tree>,
}

impl Summary {
    fn new(digests: Vec<Digest>) -> Self {
        Self { tree: Arc::new(Tree::new(leaves(&digests))), digests: Arc::new(digests) }
    }

    /// Returns the state root.
    pub(crate) fn root(&self) -> Digest {
        self.tree.root()
    }

    /// Replaces the digests of the `changed` buckets and rehashes their ancestors in the tree.
    pub(crate) fn replace(&mut self, changed: &[(u8, Digest)]) {
        let digests = Arc::make_mut(&mut self.digests);
        changed.iter().for_each(|(bucket, digest)| digests[usize::from(*bucket)] = *digest);
        let leaves = changed.iter().map(|(bucket, digest)| (usize::from(*bucket), merkle::leaf(&digest.0)));
        Arc::make_mut(&mut self.tree).replace(leaves);
    }
}

/// The hashes of all buckets and the Merkle tree of their digests. Only changed buckets are
/// rehashed.
#[derive(Clone)]
pub(crate) struct Buckets {
    sums: Vec<LtHash>,
    summary: Summary,
    /// The buckets whose hash has changed since their digest was computed.
    stale: BucketSet,
}

impl Default for Buckets {
    /// Returns empty buckets. Their Merkle tree is computed only once per process.
    fn default() -> Self {
        static ALL_EMPTY: OnceLock<Buckets> = OnceLock::new();
        ALL_EMPTY.get_or_init(Self::all_empty).clone()
    }
}

impl Buckets {
    fn all_empty() -> Self {
        let empty = LtHash::default();
        let summary = Summary::new(vec![empty.digest(); STATE_BUCKETS]);
        Self { sums: vec![empty; STATE_BUCKETS], summary, stale: BucketSet::default() }
    }

    pub(crate) fn sum(&self, bucket: u8) -> &LtHash {
        &self.sums[usize::from(bucket)]
    }

    pub(crate) fn sum_mut(&mut self, bucket: u8) -> &mut LtHash {
        self.stale.insert(bucket);
        &mut self.sums[usize::from(bucket)]
    }

    pub(crate) fn digests(&mut self, memo: &HashMemo) -> Arc<Vec<Digest>> {
        self.refresh(memo);
        Arc::clone(&self.summary.digests)
    }

    /// Returns the state root. The result equals [`state_root`] of the bucket digests.
    pub(crate) fn root(&mut self, memo: &HashMemo) -> Digest {
        self.refresh(memo);
        self.summary.root()
    }

    fn refresh(&mut self, memo: &HashMemo) {
        if !self.stale.is_empty() {
            memo.refresh(&mut self.summary, &mut self.sums, std::mem::take(&mut self.stale));
        }
    }
}
