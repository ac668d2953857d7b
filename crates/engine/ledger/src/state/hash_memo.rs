//! A cache of hash results, shared by replicas that run in the same process.

use crate::state::backend::Value;
use crate::state::bucket_set::BucketSet;
use crate::state::former_value::FormerValue;
use crate::state::key::{Key, mix};
use crate::state::lthash::{Lanes, LtHash, Summary, expand, seed};
use outvote_types::{Answer, Digest, ResultKind, ResultLeaf};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};

/// The number of cache slots for pairs, and for the digests of bucket hashes. Other replicas are
/// usually only a few blocks behind, so most lookups hit.
const PLACES: usize = 1_024;
/// The number of cache slots for result leaves. It is smaller because a block has fewer leaves and
/// they are cheaper to hash.
const LEAF_PLACES: usize = 256;
/// The number of recent bucket summaries that are cached. Each takes 24 kilobytes plus its bucket
/// hashes, and is useful while other replicas are a few blocks behind.
const SUMMARIES_MAX: usize = 32;
/// Maximum size of a cached pair. It is chosen to fit a long-lived session (1,146 bytes), because
/// every request changes a session.
const PAIR_BYTES_MAX: usize = 1_280;
/// Maximum size of a cached result.
const ANSWER_BYTES_MAX: usize = 64;
/// The number of leading 8-byte words of a value that determine its cache slot. They include a
/// session's nonce and last request digest.
const SLOT_KEY_WORDS: usize = 8;

/// Caches the contributions of pairs to bucket hashes, the digests of bucket hashes, and result
/// leaves.
///
/// Replicas that execute the same blocks hash the same bytes, so replicas in one process can share
/// this work. A cached result is always identical to a freshly computed one, and equal states end
/// up sharing memory. Clones share one cache. The default value caches nothing.
#[derive(Clone, Default)]
pub struct HashMemo(Option<Arc<Mutex<CacheEntries>>>);

/// A pair's contribution to its bucket's hash, or `None` if the key has no value.
pub(crate) type Element = Option<Arc<Lanes>>;

/// A direct-mapped cache. A hash of the entry selects one slot, and a new entry evicts the slot's
/// previous one.
struct DirectMapped<T, const COUNT: usize>(Vec<Option<T>>);

impl<T, const COUNT: usize> Default for DirectMapped<T, COUNT> {
    fn default() -> Self {
        Self((0..COUNT).map(|_| None).collect())
    }
}

impl<T, const COUNT: usize> DirectMapped<T, COUNT> {
    fn at(&mut self, number: u64) -> &mut Option<T> {
        &mut self.0[number as usize % COUNT]
    }
}

#[derive(Default)]
struct CacheEntries {
    pairs: DirectMapped<Pair, PLACES>,
    /// The digests of bucket hashes, indexed by the hash's first bytes, which are effectively
    /// random.
    digests: DirectMapped<(LtHash, Digest), PLACES>,
    leaves: DirectMapped<Leaf, LEAF_PLACES>,
    /// Recent summary updates, oldest first.
    summaries: VecDeque<Replaced>,
}

/// A key-value pair and its contribution to its bucket's hash.
struct Pair {
    key: Key,
    value: Value,
    element: Arc<Lanes>,
    last: Option<Change>,
}

/// The most recent update of a bucket hash with a given pair. The input hash and the subtracted
/// element are compared by address. Holding them here keeps them unchanged and prevents their
/// addresses from being reused.
struct Change {
    before: LtHash,
    old: Element,
    after: LtHash,
}

/// A result, its leaf and the leaf's digest.
struct Leaf {
    leaf: ResultLeaf,
    answer: Answer,
    digest: Digest,
}

/// A cached summary update: the summary with root `before` became `after` when the `stale` buckets
/// took the hashes `sums`.
struct Replaced {
    before: Digest,
    stale: BucketSet,
    /// The new hash of each bucket in `stale`, in ascending bucket order.
    sums: Vec<LtHash>,
    after: Summary,
}

impl HashMemo {
    /// Creates an enabled cache, to be cloned for each replica.
    #[must_use]
    pub fn shared() -> Self {
        Self(Some(Arc::default()))
    }

    fn with<T>(memo: &Mutex<CacheEntries>, read: impl FnOnce(&mut CacheEntries) -> T) -> T {
        // Ignore poisoning, because a panic cannot leave a partial entry.
        read(&mut memo.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Updates a bucket hash by subtracting a key's old value and adding its new one. Returns false
    /// if the cache does not apply, in which case the caller must do the update. `element` holds
    /// the old value's contribution if known, and receives the new value's.
    pub(crate) fn change(
        &self,
        sum: &mut LtHash,
        key: &Key,
        old: &FormerValue,
        new: &FormerValue,
        element: &mut Element,
    ) -> bool {
        let before = element.take().filter(|_| old.exists());
        let is_short = |value: &FormerValue| match value {
            FormerValue::Nothing => true,
            FormerValue::Short(value) => key.len() + value.len() <= PAIR_BYTES_MAX,
            FormerValue::Long(_) => false,
        };
        let Some(memo) = self.0.as_ref().filter(|_| is_short(old) && is_short(new)) else {
            return false;
        };
        Self::with(memo, |known| {
            let old = before.or_else(|| Some(Arc::clone(&known.pair(key, old.short()?).element)));
            if let Some(value) = new.short() {
                let pair = known.pair(key, value);
                *element = Some(Arc::clone(&pair.element));
                pair.put_into(sum, old);
            } else if let Some(old) = old {
                sum.subtract_element(&old);
            }
        });
        true
    }

    /// Updates `summary` with the digests of the `stale` buckets. A bucket hash that equals a
    /// cached one is replaced by it, so that they share memory.
    pub(crate) fn refresh(&self, summary: &mut Summary, sums: &mut [LtHash], stale: BucketSet) {
        if let Some(memo) = &self.0 {
            return Self::with(memo, |known| known.refresh(summary, sums, stale));
        }
        let changed = stale.iter().map(|bucket| (bucket, sums[usize::from(bucket)].digest()));
        summary.replace(&changed.collect::<Vec<_>>());
    }

    /// Returns the result leaf for an operation's `answer`, and the leaf's digest. Calls `make` to
    /// build the leaf on a cache miss.
    pub(crate) fn leaf(
        &self,
        request: Digest,
        index: u32,
        kind: ResultKind,
        answer: &Answer,
        make: impl FnOnce() -> ResultLeaf,
    ) -> (ResultLeaf, Digest) {
        let hash = || {
            let leaf = make();
            let digest = leaf.digest();
            (leaf, digest)
        };
        let is_short = answer.length() <= ANSWER_BYTES_MAX;
        let Some((memo, name)) = self.0.as_ref().filter(|_| is_short).zip(request.0.first_chunk()) else {
            return hash();
        };
        let name = u64::from_le_bytes(*name).wrapping_add(u64::from(index));
        Self::with(memo, |known| {
            let place = known.leaves.at(name);
            // Compare all inputs of the two digests, because different entries may map to the same
            // slot.
            place.take_if(|Leaf { leaf, answer: given, .. }| {
                (leaf.request, leaf.index, leaf.kind) != (request, index, kind) || given != answer
            });
            let known = place.get_or_insert_with(|| {
                let (leaf, digest) = hash();
                Leaf { leaf, answer: answer.clone(), digest }
            });
            (known.leaf.clone(), known.digest)
        })
    }
}

impl CacheEntries {
    /// Returns the cache entry for this pair, computing it on a miss.
    fn pair(&mut self, key: &Key, value: &Value) -> &mut Pair {
        let place = self.pairs.at(name(key, value));
        // Compare the whole pair, because different pairs may map to the same slot.
        place.take_if(|known| known.key != *key || known.value != *value);
        place.get_or_insert_with(|| {
            let element = Arc::new(expand(&seed(key, value)));
            Pair { key: key.clone(), value: Value::clone(value), element, last: None }
        })
    }

    fn refresh(&mut self, summary: &mut Summary, sums: &mut [LtHash], stale: BucketSet) {
        let before = summary.root();
        // Replicas that made the same updates share these hashes' memory, so the comparison is
        // usually just a pointer check.
        let is_same = |item: &&Replaced| {
            let mut pairs = stale.iter().zip(&item.sums);
            item.before == before
                && item.stale == stale
                && pairs.all(|(bucket, known)| sums[usize::from(bucket)] == *known)
        };
        // Search newest first, because most replicas are at most a checkpoint or two behind the
        // fastest.
        if let Some(same) = self.summaries.iter().rev().find(is_same) {
            stale.iter().zip(&same.sums).for_each(|(bucket, known)| sums[usize::from(bucket)].join(known));
            *summary = same.after.clone();
            return;
        }
        let changed = stale.iter().map(|bucket| (bucket, self.digest(&mut sums[usize::from(bucket)])));
        summary.replace(&changed.collect::<Vec<_>>());
        if self.summaries.len() >= SUMMARIES_MAX {
            self.summaries.pop_front();
        }
        let sums = stale.iter().map(|bucket| sums[usize::from(bucket)].clone()).collect();
        self.summaries.push_back(Replaced { before, stale, sums, after: summary.clone() });
    }

    /// Returns the digest of a bucket hash. If an equal hash is cached, `sum` is made to share its
    /// memory.
    fn digest(&mut self, sum: &mut LtHash) -> Digest {
        let name = sum.bytes().first_chunk().map_or(0, |name| u64::from_le_bytes(*name));
        let place = self.digests.at(name);
        // Compare the whole hash, because different hashes may map to the same slot.
        place.take_if(|(same, _)| *same != *sum);
        let (same, digest) = place.get_or_insert_with(|| (sum.clone(), sum.digest()));
        sum.join(same);
        *digest
    }
}

impl Pair {
    /// Subtracts the contribution `old` from `sum` and adds this pair's.
    fn put_into(&mut self, sum: &mut LtHash, old: Element) {
        let place =
            |sum: &LtHash, old: &Element| (std::ptr::from_ref(sum.bytes()), old.as_ref().map(Arc::as_ptr));
        let now = place(sum, &old);
        if let Some(last) = self.last.as_ref().filter(|last| place(&last.before, &last.old) == now) {
            *sum = last.after.clone();
            return;
        }
        let before = sum.clone();
        if let Some(old) = &old {
            sum.subtract_element(old);
        }
        sum.add_element(&self.element);
        self.last = Some(Change { before, old, after: sum.clone() });
    }
}

/// Returns a cheap, non-cryptographic hash of a pair, which selects its cache slot.
fn name(key: &Key, value: &[u8]) -> u64 {
    let (words, rest) = value.as_chunks::<8>();
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    words.iter().take(SLOT_KEY_WORDS).chain([&last]).copied().fold(key.mixed(), mix)
}
