//! The arguments that select part of a table: ranges and prefixes.

use crate::table::key::{AsKey, write_escaped};
use std::ops::{Bound, Range, RangeBounds, RangeFrom, RangeInclusive, RangeTo, RangeToInclusive};

/// A range of keys of type `K`, such as `10..20`, `"a"..` or `..=(room, 7)`.
pub trait KeyRange<K> {
    /// The type of the range's ends.
    type End: AsKey<K>;

    /// Returns the lower and the upper end.
    fn ends(&self) -> (Bound<&Self::End>, Bound<&Self::End>);
}

macro_rules! ranges {
    ($($range:ty,)*) => {$(
        impl<K, Q: AsKey<K>> KeyRange<K> for $range {
            type End = Q;

            fn ends(&self) -> (Bound<&Q>, Bound<&Q>) {
                (self.start_bound(), self.end_bound())
            }
        }
    )*};
}

ranges! { Range<Q>, RangeInclusive<Q>, RangeFrom<Q>, RangeTo<Q>, RangeToInclusive<Q>, (Bound<Q>, Bound<Q>), }

/// The beginning of a key of type `K`: the leading components of a tuple, or the start of a
/// `String` or `Vec<u8>`. The compiler infers `Shape`, which only tells the implementations apart.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a prefix of the table's key type `{K}`",
    note = "pass the first component of a tuple key, or a tuple of its leading components"
)]
pub trait KeyPrefix<K, Shape> {
    /// Appends the bytes with which the encodings of all matching keys start.
    fn write_prefix(&self, bytes: &mut Vec<u8>);
}

impl<Q: AsRef<str> + ?Sized> KeyPrefix<String, ()> for Q {
    fn write_prefix(&self, bytes: &mut Vec<u8>) {
        write_escaped(self.as_ref().as_bytes(), bytes);
    }
}

impl<Q: AsRef<[u8]> + ?Sized> KeyPrefix<Vec<u8>, ()> for Q {
    fn write_prefix(&self, bytes: &mut Vec<u8>) {
        write_escaped(self.as_ref(), bytes);
    }
}

macro_rules! tuple_prefixes {
    ($($length:literal: $prefix:ty => ($($key:ident),*);)*) => {$(
        impl<$($key,)* Q: AsKey<$prefix> + ?Sized> KeyPrefix<($($key),*), [(); $length]> for Q {
            fn write_prefix(&self, bytes: &mut Vec<u8>) {
                self.write_key(bytes);
            }
        }
    )*};
}

tuple_prefixes! {
    1: A => (A, B);
    1: A => (A, B, C);
    2: (A, B) => (A, B, C);
    1: A => (A, B, C, D);
    2: (A, B) => (A, B, C, D);
    3: (A, B, C) => (A, B, C, D);
}
