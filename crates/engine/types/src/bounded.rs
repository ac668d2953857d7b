//! Vectors with a maximum length that is enforced during decoding, so that a forged length prefix
//! cannot cause a large allocation.

use crate::byte_storage::{ByteStorage, INLINE_BYTES_MAX};
use crate::digest::Digest;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use borsh::io::{Error, ErrorKind, Read, Result, Write};
use borsh::{BorshDeserialize, BorshSerialize};
use core::cmp::Ordering;
use core::fmt;
use core::hash::{Hash, Hasher};
use core::ops::Deref;

/// Maximum number of items for which the decoder reserves memory before it has read them.
const FIRST_ALLOCATION_ITEMS: usize = 64;
/// Number of bytes that the decoder reads from a byte string per step.
pub(crate) const READ_STEP_BYTES: usize = 4096;

/// A vector of at most `MAX` items.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BoundedVec<T, const MAX: usize>(Items<T>);

/// The storage of a `BoundedVec`. It takes no more space than a `Vec` and compares like one.
#[derive(Clone)]
enum Items<T> {
    Plain(Vec<T>),
    /// The members of a committee after the first epoch, together with their cluster ID. The ID is
    /// hidden here because programs construct `Committee` field by field, and no other field has
    /// private contents.
    OfCluster(Box<(Vec<T>, Digest)>),
}

impl<T> Deref for Items<T> {
    type Target = [T];
    fn deref(&self) -> &[T] {
        match self {
            Self::Plain(items) => items,
            Self::OfCluster(named) => &named.0,
        }
    }
}

impl<T: fmt::Debug> fmt::Debug for Items<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<T: PartialEq> PartialEq for Items<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Eq> Eq for Items<T> {}

impl<T: PartialOrd> PartialOrd for Items<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        (**self).partial_cmp(other)
    }
}

impl<T: Ord> Ord for Items<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        (**self).cmp(other)
    }
}

impl<T: Hash> Hash for Items<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

impl<T, const MAX: usize> Default for BoundedVec<T, MAX> {
    fn default() -> Self {
        Self(Items::Plain(Vec::new()))
    }
}

impl<T, const MAX: usize> BoundedVec<T, MAX> {
    /// Wraps `items`, or returns `None` if there are more than `MAX`.
    #[must_use]
    pub fn new(items: Vec<T>) -> Option<Self> {
        (items.len() <= MAX).then_some(Self(Items::Plain(items)))
    }

    /// Keeps the first `MAX` items and drops the rest. Intended for locally produced values that
    /// already respect the limit.
    #[must_use]
    pub fn truncated(mut items: Vec<T>) -> Self {
        items.truncate(MAX);
        Self(Items::Plain(items))
    }

    /// Returns the underlying vector.
    #[must_use]
    pub fn into_inner(self) -> Vec<T> {
        match self.0 {
            Items::Plain(items) => items,
            Items::OfCluster(named) => named.0,
        }
    }

    /// Attaches a cluster ID to this list of committee members.
    pub(crate) fn of_cluster(self, cluster: Digest) -> Self {
        Self(Items::OfCluster(Box::new((self.into_inner(), cluster))))
    }

    pub(crate) fn cluster(&self) -> Option<Digest> {
        match &self.0 {
            Items::Plain(_) => None,
            Items::OfCluster(named) => Some(named.1),
        }
    }
}

impl<T, const MAX: usize> Deref for BoundedVec<T, MAX> {
    type Target = [T];
    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<'a, T, const MAX: usize> IntoIterator for &'a BoundedVec<T, MAX> {
    type Item = &'a T;
    type IntoIter = core::slice::Iter<'a, T>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T: BorshSerialize, const MAX: usize> BorshSerialize for BoundedVec<T, MAX> {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        length(self.0.len())?.serialize(writer)?;
        self.0.iter().try_for_each(|item| item.serialize(writer))
    }
}

impl<T: BorshDeserialize, const MAX: usize> BorshDeserialize for BoundedVec<T, MAX> {
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        Self::read_items(bounded_length::<R, MAX>(reader)?, reader)
    }
}

impl<T: BorshDeserialize, const MAX: usize> BoundedVec<T, MAX> {
    /// Decodes `count` items. The caller has checked that `count` is at most `MAX`.
    pub(crate) fn read_items<R: Read>(count: usize, reader: &mut R) -> Result<Self> {
        let mut items = Vec::with_capacity(count.min(FIRST_ALLOCATION_ITEMS));
        for _ in 0..count {
            items.push(T::deserialize_reader(reader)?);
        }
        Ok(Self(Items::Plain(items)))
    }
}

/// A byte string of at most `MAX` bytes.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Blob<const MAX: usize>(pub(crate) ByteStorage);

impl<const MAX: usize> Blob<MAX> {
    /// Wraps `bytes`, or returns `None` if there are more than `MAX`.
    #[must_use]
    pub fn new(bytes: Vec<u8>) -> Option<Self> {
        (bytes.len() <= MAX).then(|| Self(ByteStorage::from_vec(bytes)))
    }

    /// Returns the underlying bytes.
    #[must_use]
    pub fn into_inner(self) -> Vec<u8> {
        self.0.into_vec()
    }

    /// Frees any memory that is reserved beyond the bytes.
    #[doc(hidden)]
    pub fn shrink_to_fit(&mut self) {
        self.0.shrink_to_fit();
    }
}

impl<const MAX: usize> Deref for Blob<MAX> {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl<const MAX: usize> fmt::Debug for Blob<MAX> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl<const MAX: usize> BorshSerialize for Blob<MAX> {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        length(self.0.len())?.serialize(writer)?;
        writer.write_all(&self.0)
    }
}

impl<const MAX: usize> BorshDeserialize for Blob<MAX> {
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        let count = bounded_length::<R, MAX>(reader)?;
        if let Some(short) = [0; INLINE_BYTES_MAX].get_mut(..count) {
            reader.read_exact(short)?;
            return Ok(Self(ByteStorage::copy_of(short)));
        }
        read_steps(reader, count).map(|bytes| Self(ByteStorage::Owned(bytes)))
    }
}

fn read_steps<R: Read>(reader: &mut R, count: usize) -> Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(count.min(READ_STEP_BYTES));
    append_steps(reader, count, &mut bytes)?;
    Ok(bytes)
}

/// Appends `count` bytes in small steps, so that a forged length wastes at most one step's worth of
/// memory.
pub(crate) fn append_steps<R: Read>(reader: &mut R, count: usize, bytes: &mut Vec<u8>) -> Result<()> {
    let end = bytes.len() + count;
    while bytes.len() < end {
        let start = bytes.len();
        bytes.resize(end.min(start + READ_STEP_BYTES), 0);
        reader.read_exact(&mut bytes[start..])?;
    }
    Ok(())
}

/// Decodes a byte string that has no maximum length, allocating only as data arrives. Use it
/// through `#[borsh(deserialize_with = ...)]`, because borsh's own decoder preallocates up to 1 MiB
/// based on the length prefix alone.
///
/// # Errors
/// Fails if the input is shorter than its length prefix claims.
pub fn bytes<R: Read>(reader: &mut R) -> Result<Vec<u8>> {
    let count = usize::try_from(u32::deserialize_reader(reader)?);
    // M1: never allocate memory for bytes that were not actually sent.
    read_steps(
        reader,
        count.map_err(|_| Error::new(ErrorKind::InvalidData, "a length exceeds the addressable memory"))?,
    )
}

/// Decodes an optional byte string in the same way as `bytes`.
///
/// # Errors
/// Fails in the same cases as [`bytes`].
pub fn maybe_bytes<R: Read>(reader: &mut R) -> Result<Option<Vec<u8>>> {
    is_some(reader)?.then(|| bytes(reader)).transpose()
}

/// Decodes a string in the same way as `bytes`.
///
/// # Errors
/// Fails in the same cases as [`bytes`], and if the string is not UTF-8.
pub fn text<R: Read>(reader: &mut R) -> Result<String> {
    String::from_utf8(bytes(reader)?)
        .map_err(|_| Error::new(ErrorKind::InvalidData, "a string is not valid UTF-8"))
}

/// Decodes an optional string in the same way as `text`.
///
/// # Errors
/// Fails in the same cases as [`text`].
pub fn maybe_text<R: Read>(reader: &mut R) -> Result<Option<String>> {
    is_some(reader)?.then(|| text(reader)).transpose()
}

fn is_some<R: Read>(reader: &mut R) -> Result<bool> {
    match u8::deserialize_reader(reader)? {
        0 => Ok(false),
        1 => Ok(true),
        _ => Err(Error::new(ErrorKind::InvalidData, "an option has an invalid tag")),
    }
}

#[inline]
pub(crate) fn length(count: usize) -> Result<u32> {
    u32::try_from(count).map_err(|_| Error::new(ErrorKind::InvalidInput, "longer than 4 GiB"))
}

pub(crate) fn bounded_length<R: Read, const MAX: usize>(reader: &mut R) -> Result<usize> {
    let count = u32::deserialize_reader(reader)?;
    usize::try_from(count)
        .ok()
        // M1: reject an excessive length before allocating anything.
        .filter(|count| *count <= MAX)
        .ok_or_else(|| Error::new(ErrorKind::InvalidData, "a length exceeds its bound"))
}
