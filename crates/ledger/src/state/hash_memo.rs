//! What replicas in one process need not hash each for itself.

use crate::state::backend::Value;
use crate::state::bucket_set::BucketSet;
use crate::state::former_value::FormerValue;
use crate::state::key::{Key, mix};
use crate::state::lthash::{Lanes, LtHash, Summary, expand, seed};
use outvote_types::{Answer, Digest, ResultKind, ResultLeaf};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};

/// Places for pairs, and for digests of sums. Other replicas are a few blocks behind as a rule, so
/// most of what they look for is there.
const PLACES: usize = 1_024;
/// Places for leaves, of which a block has fewer, and which are sooner hashed.
const LEAF_PLACES: usize = 256;
/// Summaries of all buckets that are remembered: the last ones. Each has 24 kilobytes besides the
/// sums, and is wanted while other replicas are a few blocks behind.
const SUMMARIES_MAX: usize = 32;
/// Longer pairs are not remembered. That of a session which has executed much has 1,146 bytes, and
/// each request changes one.
const PAIR_BYTES_MAX: usize = 1_280;
/// Nor are longer answers.
const ANSWER_BYTES_MAX: usize = 64;
/// Words of a value that tell it from most others: a session's nonce and last request are among
/// them.
const NAMING_WORDS: usize = 8;

/// Remembers what pairs add to sums, the sums with their digests, and the leaves of answers.
/// Replicas that execute the same blocks hash the same bytes, and where some of them share a
/// process they may share this: what it gives back is what hashing those very bytes gave. Equal
/// states come to lie in the same memory. Clones share what they remember; the default remembers
/// nothing.
#[derive(Clone, Default)]
pub struct HashMemo(Option<Arc<Mutex<Remembered>>>);

/// What a pair adds to a sum, if there is a value.
pub(crate) type Element = Option<Arc<Lanes>>;

/// Things that are looked for by a number that few of them have in common. Each number names a
/// place, and what comes there last stays.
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
struct Remembered {
    pairs: DirectMapped<Pair, PLACES>,
    /// By the first bytes of the sum, which are as good as random.
    digests: DirectMapped<(LtHash, Digest), PLACES>,
    leaves: DirectMapped<Leaf, LEAF_PLACES>,
    /// Oldest first.
    summaries: VecDeque<Replaced>,
}

/// A pair, and what it adds.
struct Pair {
    key: Key,
    value: Value,
    element: Arc<Lanes>,
    last: Option<Change>,
}

/// The last sum into which a pair was put, and what came of that. It is known by its place in
/// memory, and so is what was taken out of it: they are held here, so that they stay as they are,
/// and nothing else comes to lie there.
struct Change {
    before: LtHash,
    old: Element,
    after: LtHash,
}

/// An answer under its leaf, with the leaf's digest.
struct Leaf {
    leaf: ResultLeaf,
    answer: Answer,
    digest: Digest,
}

/// What became of a summary with this root when the sums of these buckets had changed to those.
struct Replaced {
    before: Digest,
    stale: BucketSet,
    /// As many as there are such buckets, in their order.
    sums: Vec<LtHash>,
    after: Summary,
}

impl HashMemo {
    /// One that remembers.
    #[must_use]
    pub fn shared() -> Self {
        Self(Some(Arc::default()))
    }

    fn with<T>(memo: &Mutex<Remembered>, look: impl FnOnce(&mut Remembered) -> T) -> T {
        // A panic elsewhere leaves whole entries only.
        look(&mut memo.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Takes a key's old value out of the sum of its bucket and puts the new one in; false if the
    /// caller has to do so. `element` is what the old one adds, if the caller has that, and becomes
    /// what the new one does.
    pub(crate) fn change(
        &self,
        sum: &mut LtHash,
        key: &Key,
        old: &FormerValue,
        new: &FormerValue,
        element: &mut Element,
    ) -> bool {
        let before = element.take().filter(|_| old.is_there());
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

    /// Hashes the sums of these buckets, and what lies above them in the summary of all. A sum
    /// gives way to an equal one that is known.
    pub(crate) fn refresh(&self, summary: &mut Summary, sums: &mut [LtHash], stale: BucketSet) {
        if let Some(memo) = &self.0 {
            return Self::with(memo, |known| known.refresh(summary, sums, stale));
        }
        let changed = stale.iter().map(|bucket| (bucket, sums[usize::from(bucket)].digest()));
        summary.replace(&changed.collect::<Vec<_>>());
    }

    /// The leaf of an answer to an operation of this request, with the leaf's digest; `make` makes
    /// a leaf that nobody remembers.
    pub(crate) fn leaf(
        &self,
        (request, index, kind): (Digest, u32, ResultKind),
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
            // All that the two digests are made of decides, not its name.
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

impl Remembered {
    /// What is known of this pair.
    fn pair(&mut self, key: &Key, value: &Value) -> &mut Pair {
        let place = self.pairs.at(name(key, value));
        // The whole pair decides, not its name.
        place.take_if(|known| known.key != *key || known.value != *value);
        place.get_or_insert_with(|| {
            let element = Arc::new(expand(&seed(key, value)));
            Pair { key: key.clone(), value: Value::clone(value), element, last: None }
        })
    }

    fn refresh(&mut self, summary: &mut Summary, sums: &mut [LtHash], stale: BucketSet) {
        let before = summary.root();
        // Whoever took the same steps has sums that lie where those lie, so it is seen at once that
        // they are the same.
        let is_same = |one: &&Replaced| {
            let mut pairs = stale.iter().zip(&one.sums);
            one.before == before
                && one.stale == stale
                && pairs.all(|(bucket, known)| sums[usize::from(bucket)] == *known)
        };
        // Most replicas are no more than a checkpoint or two behind the first one.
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

    /// The digest of a sum, which gives way to an equal one that is known.
    fn digest(&mut self, sum: &mut LtHash) -> Digest {
        let name = sum.bytes().first_chunk().map_or(0, |name| u64::from_le_bytes(*name));
        let place = self.digests.at(name);
        // The whole sum decides, not its name.
        place.take_if(|(same, _)| *same != *sum);
        let (same, digest) = place.get_or_insert_with(|| (sum.clone(), sum.digest()));
        sum.join(same);
        *digest
    }
}

impl Pair {
    /// Takes what `old` adds out of a sum, and puts this pair in.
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

/// A number that few pairs have in common.
fn name(key: &Key, value: &[u8]) -> u64 {
    let (words, rest) = value.as_chunks::<8>();
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    words.iter().take(NAMING_WORDS).chain([&last]).copied().fold(key.mixed(), mix)
}
