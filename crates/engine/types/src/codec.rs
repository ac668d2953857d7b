//! The canonical encoding: borsh, with fixed-width little-endian integers. Each value has exactly
//! one encoding, and trailing bytes are an error.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// The bytes or the text are not the canonical encoding of the expected type.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a canonical {expected}: {reason}")]
pub struct DecodeError {
    /// The name of the expected type.
    pub expected: &'static str,
    /// The reason why decoding failed.
    pub reason: String,
}

/// Returns the canonical encoding of `value`.
#[must_use]
pub fn encode<T: BorshSerialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(256);
    encode_into(value, &mut bytes);
    bytes
}

/// Appends the canonical encoding of `value` to `bytes`.
pub fn encode_into<T: BorshSerialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) {
    // Writing to a vector cannot fail, and our types enforce their length limits, so a failure here
    // is a bug.
    if value.serialize(bytes).is_err() {
        unreachable!("a value exceeds the length limits of its own type");
    }
}

/// Decodes one value, which must span all of `bytes`.
///
/// # Errors
/// Fails unless `bytes` is exactly the canonical encoding of one `T`.
pub fn decode<T: BorshDeserialize>(bytes: &[u8]) -> Result<T, DecodeError> {
    // M1: reject trailing bytes and all non-canonical encodings.
    borsh::from_slice(bytes).map_err(|error| DecodeError {
        expected: core::any::type_name::<T>().rsplit("::").next().unwrap_or("value"),
        reason: error.to_string(),
    })
}
