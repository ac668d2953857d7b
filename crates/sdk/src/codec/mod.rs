//! The encoding of commands, results and table values.
//!
//! Every type that derives serde's `Serialize` and `Deserialize` implements [`Codec`], so most
//! programs never use this module directly.
//!
//! # Format
//!
//! The format is [BCS](https://github.com/zefchain/bcs), extended with floats and `char`. It will
//! not change, because it is stored on disk and compared between replicas.
//!
//! | Type | Encoding |
//! | --- | --- |
//! | `bool`, integers, `char` | Fixed width, little-endian. `usize` has 8 bytes and `char` 4 |
//! | `f32`, `f64` | IEEE 754 bits. Every NaN is written as the same positive quiet NaN |
//! | `String`, `Vec`, sets, maps | The length as minimal LEB128, then the items |
//! | Structs, tuples, arrays | The fields in order, without names |
//! | Enums | The variant's index as minimal LEB128, then its fields |
//! | `Option` | 0, or 1 followed by the value |
//!
//! The entries of maps, `HashSet` and `BinaryHeap` are sorted by their bytes, so they are encoded
//! identically on every replica. Your own code must still not depend on the order in which it
//! iterates over a `HashMap`, `HashSet` or `BinaryHeap`.
//!
//! Use `u64` instead of `usize` if replicas may run on both 32-bit and 64-bit machines. Otherwise
//! a large number decodes on some replicas and is rejected by others.
//!
//! Decoding is safe on hostile input. It rejects trailing bytes, values nested more than
//! [`MAX_DEPTH`] levels deep, lengths that exceed the input, and collections whose items take no
//! bytes, such as `Vec<()>`.
//!
//! The format stores no names or type information. It therefore does not support
//! `serde_json::Value`, or the serde attributes `untagged`, `tag`, `flatten` and
//! `skip_serializing_if`. Put variants with `#[serde(skip)]` at the end of their enum. Serde counts
//! them when it encodes but not when it decodes, so later variants would be confused.
//!
//! Some of those types can be written but never read back, so a replica refuses to start with a
//! table of them. `skip_serializing_if`, or a `Deserialize` that refuses a value, shows only in a
//! write. The sandbox rejects that write, and so does a test `Cluster` in a debug build. Release
//! builds store the value, and replicas must not disagree, so any other replica in a debug build
//! stops with the same message.
//!
//! Serde handles a `Vec<u8>` one byte at a time. For fields of many kilobytes, the `serde_bytes`
//! crate is faster and gives the same encoding.
//!
//! # Change a type without losing data
//!
//! | Change | Old data stays readable |
//! | --- | --- |
//! | Rename a type, field or variant | Yes |
//! | Add a variant at the end of an enum | Yes |
//! | Wrap a type in a struct with one field, or in a `Box` | Yes |
//! | Replace a tuple with a struct that has the same fields | Yes |
//! | Replace `BTreeMap` with `HashMap`, or the reverse | Yes |
//! | Add, remove or reorder fields, even with `#[serde(default)]` | **No** |
//! | Remove or reorder variants | **No** |
//! | Change an integer's width, or `T` to `Option<T>` | **No** |
//!
//! Replicas enforce these rules for the tables that
//! [`StateMachine::tables`](crate::StateMachine::tables) lists.
//!
//! For any other change to a stored type, use [`Table::upgrades`](crate::Table::upgrades). See
//! [`StateMachine::is_enabled`](crate::StateMachine::is_enabled) for how to add a command to a
//! running cluster.

mod decoder;
mod encoder;
mod error;
mod scratch;

pub use error::CodecError;
pub(crate) use scratch::with_scratch;

use crate::schema::{Probe, probe_of};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The maximum nesting depth of a value. Each struct, tuple, collection, `Some` and enum variant
/// with fields counts as one level.
pub const MAX_DEPTH: usize = 128;

/// A type that can be sent to replicas and stored in a [`Table`](crate::Table).
///
/// Derive `Serialize` and `Deserialize` to get this trait. Implement it yourself only to keep an
/// existing format. Your implementation must then be deterministic and safe on arbitrary input.
#[diagnostic::on_unimplemented(note = "add `#[derive(Serialize, Deserialize)]` to `{Self}`")]
pub trait Codec: Sized {
    /// Appends the value's encoding to `bytes`.
    ///
    /// # Errors
    /// Fails if the format cannot represent the value.
    fn write_bytes(&self, bytes: &mut Vec<u8>) -> Result<(), CodecError>;

    /// Decodes one value, which must span all of `bytes`.
    ///
    /// # Errors
    /// Fails unless `bytes` is the encoding of exactly one value of this type.
    fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError>;

    /// Returns the value's encoding.
    ///
    /// # Errors
    /// Fails if the format cannot represent the value.
    fn to_bytes(&self) -> Result<Vec<u8>, CodecError> {
        encode_after(&[], self)
    }

    /// Returns the means to describe a serde type. Other formats cannot be described.
    #[doc(hidden)]
    #[must_use]
    fn shape_probe() -> Option<Probe> {
        None
    }
}

impl<T: Serialize + DeserializeOwned> Codec for T {
    fn write_bytes(&self, bytes: &mut Vec<u8>) -> Result<(), CodecError> {
        self.serialize(&mut encoder::Encoder::new(bytes))
    }

    fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut decoder = decoder::Decoder::new(bytes);
        let value = T::deserialize(&mut decoder)?;
        decoder.finish().map(|()| value)
    }

    fn shape_probe() -> Option<Probe> {
        Some(probe_of::<T>())
    }
}

/// Returns `prefix` followed by the encoding of `value`. The vector has no spare capacity, because
/// commands and results stay in memory for a while.
pub(crate) fn encode_after(prefix: &[u8], value: &impl Codec) -> Result<Vec<u8>, CodecError> {
    with_scratch(|bytes| {
        bytes.extend_from_slice(prefix);
        value.write_bytes(bytes)?;
        Ok(bytes.clone())
    })
}
