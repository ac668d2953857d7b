//! SHA-256 digests, used in all signatures and proofs. SHA-256 was chosen because every language
//! and browser supports it.

use crate::counters::{self, Counter};
use alloc::string::String;
use alloc::vec::Vec;
use borsh::io::{Result, Write};
use borsh::{BorshDeserialize, BorshSerialize};
use core::cmp::Ordering;
use core::fmt;
use once_cell::race::OnceRef;
use sha2::block_api::compress256;

/// Another implementation of SHA-256.
#[doc(hidden)]
pub type Sha256Function = fn(&[u8]) -> Digest;

/// The implementation that replaces the built-in one, if any.
///
/// The choice is kept in a `once_cell`, so that this crate needs neither `std` nor AWS-LC, which is
/// slow to build.
static REPLACEMENT: OnceRef<'static, Sha256Function> = OnceRef::new();

/// Makes this process compute all further digests with `function`, which must implement SHA-256.
/// Only the first call has an effect.
#[doc(hidden)]
pub fn replace_sha256(function: &'static Sha256Function) {
    REPLACEMENT.get_or_init(|| function);
}

/// A SHA-256 digest.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Digest(pub [u8; 32]);

impl Digest {
    /// The all-zero digest, which means "none" in a mandatory field.
    pub const ZERO: Self = Self([0; 32]);

    /// Returns the digest of `bytes`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        Self::of_parts(&[bytes])
    }

    /// Returns the digest of the concatenation of `parts`. To avoid ambiguity, callers must use
    /// fixed-length or length-prefixed parts.
    #[inline]
    #[must_use]
    pub fn of_parts(parts: &[&[u8]]) -> Self {
        Self::of_parts_with(REPLACEMENT.get().copied(), parts)
    }

    /// Like [`Self::of_parts`], but the caller chooses the implementation. `None` is the built-in
    /// one.
    #[doc(hidden)]
    #[inline]
    #[must_use]
    pub fn of_parts_with(replacement: Option<Sha256Function>, parts: &[&[u8]]) -> Self {
        if let Some(function) = replacement
            && let [whole] = parts
        {
            hash_whole(function, whole)
        } else if parts.iter().map(|part| part.len()).sum::<usize>() <= BufferedHasher::<SMALL>::GATHERED {
            BufferedHasher::<SMALL>::of_parts(replacement, parts)
        } else {
            BufferedHasher::<LARGE>::of_parts(replacement, parts)
        }
    }

    /// Returns the digest of `prefix` followed by the canonical encoding of `value`. The encoding
    /// is hashed as it is produced.
    #[must_use]
    pub fn of_prefixed<T: BorshSerialize + ?Sized>(prefix: &[u8], value: &T) -> Self {
        // A type without heap data, such as a vote or a Merkle leaf, is usually small, so use the
        // small buffer.
        if core::mem::needs_drop::<T>() {
            BufferedHasher::<LARGE>::of_value(prefix, value)
        } else {
            BufferedHasher::<SMALL>::of_value(prefix, value)
        }
    }

    /// Returns the digest of the canonical encoding of `value`.
    #[must_use]
    pub fn of_canonical<T: BorshSerialize + ?Sized>(value: &T) -> Self {
        Self::of_prefixed(&[], value)
    }

    /// Formats the digest as 64 lower-case hexadecimal characters.
    #[must_use]
    pub fn to_hex(&self) -> String {
        const HEX: &[u8; 16] = b"0123456789abcdef";
        let mut text = String::with_capacity(64);
        for byte in self.0 {
            text.push(char::from(HEX[usize::from(byte >> 4)]));
            text.push(char::from(HEX[usize::from(byte & 15)]));
        }
        text
    }

    /// Parses 64 hexadecimal characters of either case.
    #[must_use]
    pub fn from_hex(text: &str) -> Option<Self> {
        let bytes = text.as_bytes();
        if bytes.len() != 64 {
            return None;
        }
        let mut out = [0u8; 32];
        for (slot, pair) in out.iter_mut().zip(bytes.as_chunks::<2>().0) {
            let high = char::from(pair[0]).to_digit(16)?;
            let low = char::from(pair[1]).to_digit(16)?;
            *slot = u8::try_from(high * 16 + low).ok()?;
        }
        Some(Self(out))
    }
}

impl Ord for Digest {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        compare(&self.0, &other.0)
    }
}

impl PartialOrd for Digest {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Compares two 32-byte arrays lexicographically, eight bytes at a time. Random-looking values
/// usually differ in the first word. Even for equal values, which end every successful search, four
/// word comparisons are cheaper than a call to `memcmp`.
#[inline]
pub(crate) fn compare(item: &[u8; 32], other: &[u8; 32]) -> Ordering {
    for (item, other) in item.as_chunks::<8>().0.iter().zip(other.as_chunks::<8>().0) {
        let order = u64::from_be_bytes(*item).cmp(&u64::from_be_bytes(*other));
        if order.is_ne() {
            return order;
        }
    }
    Ordering::Equal
}

/// The block size of SHA-256 in bytes.
const BLOCK_BYTES: usize = 64;
/// Buffer size for short inputs, which are the common case. It is kept small because the whole
/// buffer is zeroed for each digest.
const SMALL: usize = 4 * BLOCK_BYTES;
/// Buffer size for all other inputs.
const LARGE: usize = 9 * BLOCK_BYTES;
/// The initial hash value of SHA-256 (FIPS 180-4, 5.3.3).
const INITIAL: [u32; 8] =
    [0x6a09_e667, 0xbb67_ae85, 0x3c6e_f372, 0xa54f_f53a, 0x510e_527f, 0x9b05_688c, 0x1f83_d9ab, 0x5be0_cd19];

#[inline]
fn compress(state: &mut [u32; 8], blocks: &[[u8; BLOCK_BYTES]]) {
    counters::add(Counter::Compressions, blocks.len());
    compress256(state, blocks);
}

fn hash_whole(function: Sha256Function, bytes: &[u8]) -> Digest {
    counters::add(Counter::Compressions, (bytes.len() + 1 + size_of::<u64>()).div_ceil(BLOCK_BYTES));
    function(bytes)
}

/// A buffered SHA-256 hasher. Serialisation writes many pieces of a few bytes, and calling the hash
/// function for each piece would cost more than the hashing itself. Most values fit entirely in the
/// buffer.
struct BufferedHasher<const ROOM: usize> {
    state: [u32; 8],
    /// The number of bytes already hashed, always a multiple of the block size.
    hashed: u64,
    /// The buffered input, with one spare block for the padding.
    buffer: [u8; ROOM],
    used: usize,
    /// If set, this function hashes the whole input at the end, and `state` is not used.
    replacement: Option<Sha256Function>,
    /// With a replacement, the input that precedes the buffered bytes.
    spilled: Vec<u8>,
}

impl<const ROOM: usize> BufferedHasher<ROOM> {
    /// The number of bytes that are buffered before hashing starts.
    const GATHERED: usize = ROOM - BLOCK_BYTES;

    const fn new(replacement: Option<Sha256Function>) -> Self {
        Self { state: INITIAL, hashed: 0, buffer: [0; ROOM], used: 0, replacement, spilled: Vec::new() }
    }

    #[inline]
    fn of_parts(replacement: Option<Sha256Function>, parts: &[&[u8]]) -> Digest {
        let mut gatherer = Self::new(replacement);
        parts.iter().for_each(|part| gatherer.add(part));
        gatherer.finish()
    }

    fn of_value<T: BorshSerialize + ?Sized>(prefix: &[u8], value: &T) -> Digest {
        let mut gatherer = Self::new(REPLACEMENT.get().copied());
        gatherer.add(prefix);
        // Writing to a hasher cannot fail, and our types enforce their length limits, so a failure
        // here is a bug.
        if value.serialize(&mut gatherer).is_err() {
            unreachable!("a value exceeds the length limits of its own type");
        }
        gatherer.finish()
    }

    #[inline]
    fn add(&mut self, bytes: &[u8]) {
        let end = self.used.saturating_add(bytes.len());
        if end <= Self::GATHERED {
            self.buffer[self.used..end].copy_from_slice(bytes);
            self.used = end;
        } else {
            self.overflow(bytes);
        }
    }

    /// Fills and hashes the buffer, hashes the remaining whole blocks of `bytes` without copying
    /// them, and buffers the tail.
    #[inline(never)]
    fn overflow(&mut self, bytes: &[u8]) {
        if self.replacement.is_some() {
            return self.spill(bytes);
        }
        let (first, rest) = bytes.split_at(Self::GATHERED - self.used);
        self.buffer[self.used..Self::GATHERED].copy_from_slice(first);
        compress(&mut self.state, self.buffer[..Self::GATHERED].as_chunks().0);
        let (blocks, tail) = rest.as_chunks::<BLOCK_BYTES>();
        compress(&mut self.state, blocks);
        self.hashed += (Self::GATHERED + rest.len() - tail.len()) as u64;
        self.buffer[..tail.len()].copy_from_slice(tail);
        self.used = tail.len();
    }

    /// Moves the buffered bytes, followed by `bytes`, to the heap.
    #[inline(never)]
    fn spill(&mut self, bytes: &[u8]) {
        self.spilled.reserve(self.used + bytes.len());
        self.spilled.extend_from_slice(&self.buffer[..self.used]);
        self.spilled.extend_from_slice(bytes);
        self.used = 0;
    }

    #[inline(never)]
    fn finish_with(&mut self, function: Sha256Function) -> Digest {
        if self.spilled.is_empty() {
            return hash_whole(function, &self.buffer[..self.used]);
        }
        self.spill(&[]);
        hash_whole(function, &self.spilled)
    }

    /// Returns the digest. Call it only once. It takes `&mut self` because taking `self` by value
    /// would copy the whole buffer.
    #[inline]
    fn finish(&mut self) -> Digest {
        if let Some(function) = self.replacement {
            return self.finish_with(function);
        }
        // SHA-256 padding (FIPS 180-4, 5.1.1): a 1 bit, then zeros, then the input length in bits
        // in the last eight bytes of a block.
        let bits = (self.hashed + self.used as u64) * 8;
        let blocks = (self.used + 1 + size_of::<u64>()).div_ceil(BLOCK_BYTES);
        let length_at = blocks * BLOCK_BYTES - size_of::<u64>();
        self.buffer[self.used] = 0x80;
        // The buffer starts out zeroed, so it only needs clearing if it has overflowed before.
        if self.hashed > 0 {
            self.buffer[self.used + 1..length_at].fill(0);
        }
        self.buffer[length_at..blocks * BLOCK_BYTES].copy_from_slice(&bits.to_be_bytes());
        compress(&mut self.state, &self.buffer.as_chunks().0[..blocks]);
        let mut digest = [0; 32];
        for (place, word) in digest.as_chunks_mut().0.iter_mut().zip(self.state) {
            *place = word.to_be_bytes();
        }
        Digest(digest)
    }
}

impl<const ROOM: usize> Write for BufferedHasher<ROOM> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        self.add(bytes);
        Ok(bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> Result<()> {
        self.add(bytes);
        Ok(())
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for byte in &self.0[..4] {
            write!(f, "{byte:02x}")?;
        }
        Ok(())
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_hex())
    }
}
