//! Table keys, which are encoded so that the order of the bytes equals the order of the values.

use crate::table::KeyShape;
use outvote_application::schema::Shape;
use outvote_types::{BlobId, Digest, PublicKey, Sequence, WallTime};

/// A type that can be the key of a [`Table`](crate::Table).
///
/// It is implemented for integers of fixed width, `bool`, `String`, `Vec<u8>`, `[u8; N]`,
/// [`PublicKey`], [`Digest`], [`Sequence`], [`WallTime`], [`BlobId`], `()`, and tuples of up to
/// four keys. To use your own type, delegate to one of those:
///
/// ```
/// use outvote_sdk::table::{AsKey, Key, KeyShape};
///
/// struct RoomId(u64);
///
/// impl AsKey<RoomId> for RoomId {
///     fn write_key(&self, bytes: &mut Vec<u8>) {
///         self.0.write_key(bytes);
///     }
/// }
///
/// impl Key for RoomId {
///     fn read_key(bytes: &mut &[u8]) -> Option<Self> {
///         u64::read_key(bytes).map(Self)
///     }
///
///     fn key_shape() -> KeyShape {
///         u64::key_shape()
///     }
/// }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the key of a table",
    note = "use `u64` or another integer of fixed width, `String`, bytes, `PublicKey`, or a tuple of these"
)]
pub trait Key: AsKey<Self> + Sized {
    /// Decodes a key from the start of `bytes`, and advances `bytes` past it. Returns `None` if the
    /// bytes are invalid.
    fn read_key(bytes: &mut &[u8]) -> Option<Self>;

    /// Describes the encoding for [`StateMachine::tables`](crate::StateMachine::tables). Return the
    /// shape of the key type that you delegate to, so that replicas notice a change of the key.
    #[must_use]
    fn key_shape() -> KeyShape;
}

macro_rules! key_shape {
    ($shape:expr) => {
        fn key_shape() -> KeyShape {
            KeyShape($shape)
        }
    };
}

/// A value that can be used to look up a key of type `K`: the key itself, or a borrowed form such
/// as `str` for `String` and `(&str, u64)` for `(String, u64)`.
#[diagnostic::on_unimplemented(message = "`{Self}` does not match the table's key type `{K}`")]
pub trait AsKey<K> {
    /// Appends the key's encoding to `bytes`. Encodings must sort in the same order as their keys,
    /// and no encoding may be a prefix of another.
    fn write_key(&self, bytes: &mut Vec<u8>);
}

impl<K, Q: AsKey<K> + ?Sized> AsKey<K> for &Q {
    fn write_key(&self, bytes: &mut Vec<u8>) {
        (**self).write_key(bytes);
    }
}

/// Integers are big-endian. XOR with the minimum flips the sign bit of a signed type, which puts
/// the negative numbers first.
macro_rules! integers {
    ($($type:ty: $shape:ident,)*) => {$(
        impl AsKey<$type> for $type {
            #[inline]
            fn write_key(&self, bytes: &mut Vec<u8>) {
                bytes.extend_from_slice(&(self ^ Self::MIN).to_be_bytes());
            }
        }

        impl Key for $type {
            key_shape!(Shape::$shape);

            fn read_key(bytes: &mut &[u8]) -> Option<Self> {
                Some(Self::from_be_bytes(Key::read_key(bytes)?) ^ Self::MIN)
            }
        }
    )*};
}

integers! { u8: U8, u16: U16, u32: U32, u64: U64, u128: U128, i8: I8, i16: I16, i32: I32, i64: I64, i128: I128, }

macro_rules! newtypes {
    ($($type:ident($inner:ty): $shape:ident,)*) => {$(
        impl AsKey<$type> for $type {
            #[inline]
            fn write_key(&self, bytes: &mut Vec<u8>) {
                AsKey::<$inner>::write_key(&self.0, bytes);
            }
        }

        impl Key for $type {
            key_shape!(Shape::$shape);

            fn read_key(bytes: &mut &[u8]) -> Option<Self> {
                Key::read_key(bytes).map(Self)
            }
        }
    )*};
}

newtypes! { PublicKey([u8; 32]): PublicKey, Digest([u8; 32]): Digest, Sequence(u64): U64, WallTime(u64): Time, }

impl AsKey<Self> for BlobId {
    fn write_key(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.to_bytes());
    }
}

impl Key for BlobId {
    key_shape!(Shape::BlobId);

    fn read_key(bytes: &mut &[u8]) -> Option<Self> {
        Self::from_bytes(&<[u8; Self::BYTES]>::read_key(bytes)?)
    }
}

impl AsKey<Self> for bool {
    fn write_key(&self, bytes: &mut Vec<u8>) {
        bytes.push((*self).into());
    }
}

impl Key for bool {
    key_shape!(Shape::Bool);

    fn read_key(bytes: &mut &[u8]) -> Option<Self> {
        u8::read_key(bytes)?.try_into().ok()
    }
}

impl<const N: usize> AsKey<Self> for [u8; N] {
    fn write_key(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(self);
    }
}

impl<const N: usize> Key for [u8; N] {
    key_shape!(Shape::ByteArray(N));

    fn read_key(bytes: &mut &[u8]) -> Option<Self> {
        let (key, rest) = bytes.split_first_chunk()?;
        *bytes = rest;
        Some(*key)
    }
}

/// Ends a byte string of variable length. It sorts below every content, including `ESCAPED_ZERO`,
/// so a string comes before all of its extensions.
const TERMINATOR: [u8; 2] = [0, 0];
/// Replaces each zero byte in a byte string of variable length.
const ESCAPED_ZERO: [u8; 2] = [0, 1];

/// Appends a byte string without its terminator.
pub(super) fn write_escaped(content: &[u8], bytes: &mut Vec<u8>) {
    for (index, part) in content.split(|byte| *byte == 0).enumerate() {
        if index > 0 {
            bytes.extend_from_slice(&ESCAPED_ZERO);
        }
        bytes.extend_from_slice(part);
    }
}

macro_rules! byte_strings {
    ($($type:ty => $key:ty,)*) => {$(
        impl AsKey<$key> for $type {
            fn write_key(&self, bytes: &mut Vec<u8>) {
                write_escaped(self.as_ref(), bytes);
                bytes.extend_from_slice(&TERMINATOR);
            }
        }
    )*};
}

byte_strings! { [u8] => Vec<u8>, Vec<u8> => Vec<u8>, str => String, String => String, }

impl Key for Vec<u8> {
    key_shape!(Shape::Bytes);

    fn read_key(bytes: &mut &[u8]) -> Option<Self> {
        let mut content = Self::new();
        loop {
            let (part, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == 0)?);
            content.extend_from_slice(part);
            *bytes = rest;
            match Key::read_key(bytes)? {
                TERMINATOR => return Some(content),
                ESCAPED_ZERO => content.push(0),
                _ => return None,
            }
        }
    }
}

impl Key for String {
    key_shape!(Shape::String);

    fn read_key(bytes: &mut &[u8]) -> Option<Self> {
        Self::from_utf8(Key::read_key(bytes)?).ok()
    }
}

impl AsKey<Self> for () {
    fn write_key(&self, _: &mut Vec<u8>) {}
}

impl Key for () {
    key_shape!(Shape::Unit);

    fn read_key(_: &mut &[u8]) -> Option<Self> {
        Some(())
    }
}

macro_rules! tuples {
    ($(($($index:tt: $key:ident $borrowed:ident),*))*) => {$(
        impl<$($key, $borrowed: AsKey<$key>),*> AsKey<($($key),*)> for ($($borrowed),*) {
            fn write_key(&self, bytes: &mut Vec<u8>) {
                $(self.$index.write_key(bytes);)*
            }
        }

        impl<$($key: Key),*> Key for ($($key),*) {
            key_shape!(Shape::Tuple(vec![$($key::key_shape().0),*]));

            fn read_key(bytes: &mut &[u8]) -> Option<Self> {
                Some(($($key::read_key(bytes)?),*))
            }
        }
    )*};
}

tuples! {
    (0: A QA, 1: B QB)
    (0: A QA, 1: B QB, 2: C QC)
    (0: A QA, 1: B QB, 2: C QC, 3: D QD)
}
