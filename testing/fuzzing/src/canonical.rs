//! The properties that every decoder of the canonical encoding must satisfy.

use crate::allocation::bounded;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{decode, encode};

/// The allowed ratio of a decoded value's size to its encoded size. An empty operation takes 6
/// bytes on the wire and 40 in memory, and a growing vector may have twice the capacity that it
/// needs.
const TIMES: usize = 16;
/// The memory that decoders may reserve before they see the data, summed over all nesting levels.
const CONSTANT: usize = 96 * 1024;

/// Decodes `bytes`, and asserts that they are the value's only encoding and that a false length
/// caused no large allocation.
///
/// # Panics
/// Panics if the value re-encodes differently, or decoding used too much memory.
pub fn read<T: BorshSerialize + BorshDeserialize>(bytes: &[u8]) -> Option<T> {
    let value = bounded(bytes.len(), TIMES, CONSTANT, || decode::<T>(bytes).ok())?;
    assert!(encode(&value) == bytes, "two spellings of one {}", std::any::type_name::<T>());
    Some(value)
}
