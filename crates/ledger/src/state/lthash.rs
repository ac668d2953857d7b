//! The state's digest, kept up to date while writing.
//!
//! Each key belongs to one of 256 buckets. A bucket's digest is a sum, so it changes by one
//! subtraction and one addition when a value changes, whatever the bucket's size, and it does not
//! depend on the order of the writes. This is LtHash with 1024 lanes of 16 bits (Bellare and
//! Micciancio 1997; Lewi et al., eprint 2019/227). What a pair adds is the key stream of ChaCha20
//! under the pair's BLAKE3 digest: BLAKE3's own extendable output is made one block at a time on
//! processors without AVX-512, and was a tenth of execution. The state's root is a SHA-256 Merkle
//! root, so that any language can check it.

use crate::state::backend::Value;
use crate::state::bucket_set::BucketSet;
use crate::state::hash_memo::HashMemo;
use chacha20::cipher::{KeyIvInit as _, StreamCipher as _};
use chacha20::{ChaCha20, Nonce};
use outvote_types::Digest;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::merkle::{self, Tree};
use std::sync::{Arc, OnceLock};

const LANES: usize = 1024;
/// Bytes of one bucket's sum.
pub const BUCKET_BYTES: usize = LANES * 2;

/// The sum over the pairs of one bucket, as its bytes: lanes in order, little endian. Clones share
/// them until one of them changes. The sum over nothing takes no memory: most buckets of a small
/// state are empty, and there are 256 of them.
#[derive(Clone, Default)]
pub struct LtHash(Option<Arc<Lanes>>);

/// Lanes in order, little endian.
pub(crate) type Lanes = [u8; BUCKET_BYTES];

/// The sum over nothing, at one place in memory for all.
static EMPTY: Lanes = [0; BUCKET_BYTES];

impl PartialEq for LtHash {
    fn eq(&self, other: &Self) -> bool {
        self.lies_with(other) || self.bytes() == other.bytes()
    }
}

impl Eq for LtHash {}

impl LtHash {
    /// Adds a pair.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        self.add_element(&expand(&seed(key, value)));
    }

    pub(crate) fn add_element(&mut self, element: &Lanes) {
        self.combine(element, u16::wrapping_add);
    }

    pub(crate) fn subtract_element(&mut self, element: &Lanes) {
        self.combine(element, u16::wrapping_sub);
    }

    // Generic, so that the loop is inlined and the compiler makes it a few wide instructions.
    fn combine(&mut self, element: &Lanes, by: impl Fn(u16, u16) -> u16) {
        let sum = self.0.get_or_insert_with(|| Arc::new(EMPTY));
        let lanes = Arc::make_mut(sum).as_chunks_mut::<2>().0;
        for (lane, other) in lanes.iter_mut().zip(element.as_chunks::<2>().0) {
            *lane = by(u16::from_le_bytes(*lane), u16::from_le_bytes(*other)).to_le_bytes();
        }
    }

    /// Whether both share their bytes.
    fn lies_with(&self, other: &Self) -> bool {
        std::ptr::eq(self.bytes(), other.bytes())
    }

    /// Gives up its bytes for those of an equal sum: then later changes of both are the same, too.
    pub(crate) fn join(&mut self, equal: &Self) {
        if !self.lies_with(equal) {
            *self = equal.clone();
        }
    }

    /// The sum's bytes, lanes in order, little endian.
    pub(crate) fn bytes(&self) -> &Lanes {
        self.0.as_deref().unwrap_or(&EMPTY)
    }

    /// The same as a value of the backend; both share the bytes.
    pub(crate) fn value(&self) -> Value {
        self.0.clone().unwrap_or_else(|| Arc::new(EMPTY))
    }

    /// The sum that this value holds, and nothing else; both share the bytes.
    pub(crate) fn of_value(value: &Value) -> Option<Self> {
        let lanes: Arc<Lanes> = Arc::clone(value).try_into().ok()?;
        Some(Self(Some(lanes)))
    }

    /// The sum with these bytes, if they are [`BUCKET_BYTES`] many.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(|lanes: Lanes| Self(Some(Arc::new(lanes))))
    }

    /// SHA-256 of the sum: what a peer's bucket is checked against.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of(self.bytes())
    }
}

/// Whether these are the bytes of the sum over nothing.
pub(crate) fn is_empty_sum(bytes: &[u8]) -> bool {
    bytes == EMPTY
}

/// A pair's BLAKE3 digest.
pub(crate) type Seed = [u8; 32];

/// What a pair's element is made from.
pub(crate) fn seed(key: &[u8], value: &[u8]) -> Seed {
    let mut hasher = blake3::Hasher::new();
    // The lengths come first, so that no two pairs run together to the same bytes.
    hasher.update(&(key.len() as u64).to_le_bytes());
    hasher.update(key);
    hasher.update(&(value.len() as u64).to_le_bytes());
    hasher.update(value);
    hasher.finalize().into()
}

/// What the pair with this seed adds to the sum.
pub(crate) fn expand(seed: &Seed) -> Lanes {
    // Each digest is a key of its own, so the nonce may be the same everywhere (RFC 8439, 32 bytes
    // of key, counter from 0).
    let mut stream = ChaCha20::new(seed.into(), &Nonce::default());
    let mut out = EMPTY;
    stream.apply_keystream(&mut out);
    out
}

/// The bucket of a key: the first byte of its BLAKE3 digest, so that keys with one prefix are
/// spread over all buckets. Whoever tries some hundred keys for each finds them for a bucket of its
/// choice, so one may be of any size.
#[must_use]
pub fn bucket_of(key: &[u8]) -> u8 {
    blake3::hash(key).as_bytes()[0]
}

/// The state's root over the digests of all buckets.
#[must_use]
pub fn state_root(buckets: &[Digest]) -> Digest {
    merkle::root(&leaves(buckets))
}

fn leaves(buckets: &[Digest]) -> Vec<Digest> {
    buckets.iter().map(|bucket| merkle::leaf(&bucket.0)).collect()
}

/// The digests of all buckets, with the tree over them. Clones share both until one of them
/// changes.
#[derive(Clone)]
pub(crate) struct Summary {
    digests: Arc<Vec<Digest>>,
    tree: Arc<Tree>,
}

impl Summary {
    fn new(digests: Vec<Digest>) -> Self {
        Self { tree: Arc::new(Tree::new(leaves(&digests))), digests: Arc::new(digests) }
    }

    /// The state's root.
    pub(crate) fn root(&self) -> Digest {
        self.tree.root()
    }

    /// Puts other digests of some buckets in their places, and hashes anew what lies above them.
    pub(crate) fn replace(&mut self, changed: &[(u8, Digest)]) {
        let digests = Arc::make_mut(&mut self.digests);
        changed.iter().for_each(|(bucket, digest)| digests[usize::from(*bucket)] = *digest);
        let leaves = changed.iter().map(|(bucket, digest)| (usize::from(*bucket), merkle::leaf(&digest.0)));
        Arc::make_mut(&mut self.tree).replace(leaves);
    }
}

/// The sums of all buckets, with the tree over their digests, of which only what changed is hashed
/// again.
#[derive(Clone)]
pub(crate) struct Buckets {
    sums: Vec<LtHash>,
    summary: Summary,
    /// Buckets whose digest may no longer fit their sum.
    stale: BucketSet,
}

impl Default for Buckets {
    /// Empty ones, whose tree is hashed once in a process.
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

    /// The same as [`state_root`] over the digests.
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
