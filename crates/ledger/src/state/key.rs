//! Keys of the state in the order of their bytes, made to be compared often.

use std::cmp::Ordering;
use std::ops::Deref;
use std::sync::Arc;

/// So many first bytes of a key stand beside it.
const HEAD_BYTES: usize = size_of::<u128>();
/// Keys of so many bytes are put together without a vector of their own.
const SHORT_BYTES: usize = 64;
/// 2^64 over the golden ratio: multiples of it are spread evenly.
const MIXER: u64 = 0x9e37_79b9_7f4a_7c15;

/// A key of the state. Its first bytes stand beside it, zeros behind a shorter one: a walk down a
/// tree compares these, and looks for a key itself, which may be anywhere in memory, only where
/// they are the same. What is no longer than them is nowhere else. Clones share the key.
#[derive(Clone)]
pub(crate) struct Key {
    head: [u8; HEAD_BYTES],
    whole: Whole,
}

/// Where all of a key's bytes are.
#[derive(Clone)]
enum Whole {
    /// In its head, which has so many of them.
    Head(usize),
    /// In memory of their own: they are more.
    Apart(Arc<[u8]>),
}

// Half a cache line, so that many are compared at once.
const _: () =
    assert!(size_of::<Key>() <= 32, "there is no more to a key than its head, and where the rest is");

impl Key {
    /// The key that these parts make one after another.
    pub(crate) fn of(parts: &[&[u8]]) -> Self {
        let mut room = [0; SHORT_BYTES];
        let mut end = 0;
        for part in parts {
            let Some(place) = room.get_mut(end..end + part.len()) else {
                return Self::apart(parts.concat().into());
            };
            place.copy_from_slice(part);
            end += part.len();
        }
        match room.first_chunk() {
            Some(head) if end <= HEAD_BYTES => Self { head: *head, whole: Whole::Head(end) },
            _ => Self::apart(Arc::from(&room[..end])),
        }
    }

    /// A key that is longer than its head.
    fn apart(bytes: Arc<[u8]>) -> Self {
        let head = bytes.first_chunk().copied().unwrap_or_default();
        Self { head, whole: Whole::Apart(bytes) }
    }

    /// The head as a number, which is the greater one where the head is.
    const fn number(&self) -> u128 {
        u128::from_be_bytes(self.head)
    }

    /// A number that differs for most keys, also in its last digits. It is quickly made, and so are
    /// keys that have it in common.
    pub(crate) fn mixed(&self) -> u64 {
        // Long keys of one kind often begin alike, and differ at their ends.
        let end = self.last_chunk().unwrap_or(&self.head);
        let words = self.head.as_chunks::<8>().0.iter().chain(end.as_chunks().0);
        words.copied().fold(0, mix)
    }
}

/// Mixes eight more bytes into a number.
pub(crate) const fn mix(mixed: u64, word: [u8; 8]) -> u64 {
    // What a multiplication mixes best are the high digits.
    (mixed ^ u64::from_le_bytes(word)).wrapping_mul(MIXER).rotate_left(32)
}

impl Deref for Key {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        match &self.whole {
            Whole::Head(length) => &self.head[..*length],
            Whole::Apart(bytes) => bytes,
        }
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number().cmp(&other.number()).then_with(|| match (&self.whole, &other.whole) {
            // Nothing lies behind the heads: then the keys differ by nothing but zeros at the
            // longer one's end.
            (Whole::Head(ours), Whole::Head(others)) => ours.cmp(others),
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
            (Whole::Head(ours), Whole::Head(others)) => ours == others,
            // What the overlay writes to a backend in memory has the same bytes at the same place.
            (Whole::Apart(ours), Whole::Apart(others)) => Arc::ptr_eq(ours, others) || ours == others,
            // One is longer than its head, and the other is not.
            _ => false,
        };
        self.head == other.head && is_rest_equal()
    }
}

impl Eq for Key {}
