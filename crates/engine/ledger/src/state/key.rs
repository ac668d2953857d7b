//! A state key type that is ordered lexicographically and optimised for frequent comparisons.

use std::cmp::Ordering;
use std::ops::Deref;
use std::sync::Arc;

/// The number of leading key bytes that are stored inline.
const HEAD_BYTES: usize = size_of::<u128>();
/// Keys up to this length are assembled on the stack, without a temporary vector.
const SHORT_BYTES: usize = 64;
/// 2^64 divided by the golden ratio, whose multiples are evenly distributed (Fibonacci hashing).
const MIXER: u64 = 0x9e37_79b9_7f4a_7c15;

/// A key of the state. Its first bytes (the head) are stored inline, padded with zeros. A tree
/// search compares heads, and only follows the pointer to the full key if they are equal. A key
/// that fits in the head needs no allocation, and clones of a longer key share one.
#[derive(Clone)]
pub(crate) struct Key {
    head: [u8; HEAD_BYTES],
    whole: KeyStorage,
}

/// The location of a key's full contents.
#[derive(Clone)]
enum KeyStorage {
    /// The key fits in the head and has this length.
    Head(usize),
    /// The key is longer than the head and is stored on the heap.
    Heap(Arc<[u8]>),
}

// Keep a key within half a cache line, so that many can be compared per memory access.
const _: () =
    assert!(size_of::<Key>() <= 32, "a key consists only of its inline prefix and a pointer to the rest");

impl Key {
    /// Creates a key by concatenating `parts`.
    pub(crate) fn of(parts: &[&[u8]]) -> Self {
        let mut room = [0; SHORT_BYTES];
        let mut end = 0;
        for part in parts {
            let Some(place) = room.get_mut(end..end + part.len()) else {
                return Self::on_heap(parts.concat().into());
            };
            place.copy_from_slice(part);
            end += part.len();
        }
        match room.first_chunk() {
            Some(head) if end <= HEAD_BYTES => Self { head: *head, whole: KeyStorage::Head(end) },
            _ => Self::on_heap(Arc::from(&room[..end])),
        }
    }

    /// Creates a key that is longer than the inline head.
    fn on_heap(bytes: Arc<[u8]>) -> Self {
        let head = bytes.first_chunk().copied().unwrap_or_default();
        Self { head, whole: KeyStorage::Heap(bytes) }
    }

    /// Returns the head as an integer that orders the same way as its bytes.
    const fn number(&self) -> u128 {
        u128::from_be_bytes(self.head)
    }

    /// Returns a cheap hash whose low bits are also well distributed. It is not
    /// collision-resistant: colliding keys are easy to construct.
    pub(crate) fn mixed(&self) -> u64 {
        // Include the key's last bytes, because long keys often share a prefix.
        let end = self.last_chunk().unwrap_or(&self.head);
        let words = self.head.as_chunks::<8>().0.iter().chain(end.as_chunks().0);
        // One round carries only the first six bytes of a word into the low bits. Without another,
        // keys that end in consecutive big-endian numbers would all share one slot.
        mix(words.copied().fold(0, mix), [0; 8])
    }
}

/// Mixes eight more bytes into a hash.
pub(crate) const fn mix(mixed: u64, word: [u8; 8]) -> u64 {
    // Multiplication mixes the high bits best, so rotate them into the low half.
    (mixed ^ u64::from_le_bytes(word)).wrapping_mul(MIXER).rotate_left(32)
}

impl Deref for Key {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        match &self.whole {
            KeyStorage::Head(length) => &self.head[..*length],
            KeyStorage::Heap(bytes) => bytes,
        }
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number().cmp(&other.number()).then_with(|| match (&self.whole, &other.whole) {
            // Both keys are inline and their padded heads are equal, so they differ only in
            // trailing zeros and the length decides.
            (KeyStorage::Head(ours), KeyStorage::Head(others)) => ours.cmp(others),
            _ => self[..].cmp(&other[..]),
        })
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        let is_rest_equal = || match (&self.whole, &other.whole) {
            (KeyStorage::Head(ours), KeyStorage::Head(others)) => ours == others,
            // The overlay and the in-memory backend share key allocations, so try pointer equality
            // first.
            (KeyStorage::Heap(ours), KeyStorage::Heap(others)) => Arc::ptr_eq(ours, others) || ours == others,
            // One key is inline and the other is not, so their lengths differ.
            _ => false,
        };
        self.head == other.head && is_rest_equal()
    }
}

impl Eq for Key {}
