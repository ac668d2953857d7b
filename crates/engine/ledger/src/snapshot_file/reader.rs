//! Reads a snapshot file and verifies its contents against the signed state root.

use super::{
    BLOB_LIST_BYTES_MAX, BlobList, FORMAT_DIGITS_MAX, FORMAT_WITHOUT_BLOBS, FORMAT_WITHOUT_TYPES,
    HEAD_BYTES_MAX, PART_BYTES_MAX, Part, SNAPSHOT_FORMAT, START, SnapshotError, TYPES_BYTES_MAX, damaged,
};
use crate::state::{LtHash, Pairs, Value, bucket_of, layout, state_root};
use borsh::BorshDeserialize;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{BlobId, Digest, MAX_BLOB_BYTES, SnapshotHead, decode};
use std::io::Read;

/// The number of bytes read per step, so that a forged length cannot allocate much more memory than
/// the file contains.
const STEP_BYTES: usize = 64 * 1024;

/// A streaming reader for a snapshot file. The pairs that it returns are only known to be the
/// signed state once it has reached the end without an error.
pub struct SnapshotReader<R> {
    from: R,
    head: SnapshotHead,
    blobs: Vec<(BlobId, u64)>,
    types: Vec<u8>,
    /// The index of the current bucket, or the number of buckets once all have been read.
    bucket: usize,
    /// The last key read from the current bucket.
    last: Vec<u8>,
    sums: Vec<LtHash>,
}

impl<R: Read> SnapshotReader<R> {
    /// Reads the file's header. The caller must verify the header's signatures with
    /// `outvote-crypto`.
    ///
    /// # Errors
    /// Fails if the file is not a snapshot, has a newer format, or is truncated or corrupt.
    pub fn open(mut from: R) -> Result<Self, SnapshotError> {
        let format = read_format(&mut from)?;
        let head: SnapshotHead = match read(&mut from, HEAD_BYTES_MAX)? {
            Some(head) => head,
            None => return Err(damaged("the header is missing")),
        };
        if head.buckets.len() != STATE_BUCKETS
            || state_root(&head.buckets) != head.record.checkpoint.state_root
        {
            return Err(damaged("the buckets do not match the signed state root"));
        }
        let blobs = if format > FORMAT_WITHOUT_BLOBS { read_blobs(&mut from, format)? } else { Vec::new() };
        let types = if format > FORMAT_WITHOUT_TYPES { read_types(&mut from)? } else { Vec::new() };
        Ok(Self {
            from,
            head,
            blobs,
            types,
            bucket: 0,
            last: Vec::new(),
            sums: vec![LtHash::default(); STATE_BUCKETS],
        })
    }

    /// Returns the file's header.
    #[must_use]
    pub const fn head(&self) -> &SnapshotHead {
        &self.head
    }

    /// Returns the ID and size of each blob that was saved with the snapshot. The committee's
    /// signatures do not cover this list.
    #[must_use]
    pub fn blobs(&self) -> &[(BlobId, u64)] {
        &self.blobs
    }

    /// Returns the saving replica's record of the application's types, which is empty if it had
    /// none. The committee's signatures do not cover it.
    #[must_use]
    pub fn types(&self) -> &[u8] {
        &self.types
    }

    /// Returns the next pairs and the bucket that they belong to. Returns `None` at the end of the
    /// file, once all pairs have been verified against the signed state root.
    ///
    /// # Errors
    /// Fails if the file cannot be read, is truncated, or does not match the signed state.
    pub fn next_pairs(&mut self) -> Result<Option<(u8, Pairs)>, SnapshotError> {
        if self.bucket == STATE_BUCKETS {
            return Ok(None);
        }
        let Some(Part { bucket, pairs }) = read(&mut self.from, PART_BYTES_MAX)? else {
            self.end_buckets_before(STATE_BUCKETS)?;
            return match self.from.read(&mut [0])? {
                0 => Ok(None),
                _ => Err(damaged("there are extra bytes at the end")),
            };
        };
        if usize::from(bucket) < self.bucket || pairs.is_empty() {
            return Err(damaged("the parts are out of order"));
        }
        self.end_buckets_before(bucket.into())?;
        let mut found = Vec::with_capacity(pairs.len());
        for (key, value) in pairs.into_inner() {
            let key = key.into_inner();
            if self.last >= key || !layout::is_digested(&key) || bucket_of(&key) != bucket {
                return Err(damaged("a key is in the wrong bucket"));
            }
            self.sums[self.bucket].add(&key, &value);
            self.last.clone_from(&key);
            found.push((key, Value::from(value.into_inner())));
        }
        Ok(Some((bucket, found)))
    }

    /// Verifies all buckets before `next`, which are now complete, against their signed digests.
    fn end_buckets_before(&mut self, next: usize) -> Result<(), SnapshotError> {
        while self.bucket < next {
            if self.sums[self.bucket].digest() != self.head.buckets[self.bucket] {
                return Err(damaged("a bucket does not match its signed digest"));
            }
            self.bucket += 1;
            self.last.clear();
        }
        Ok(())
    }

    /// Returns the header and the hashes of all buckets. Call this after reading to the end.
    pub(super) fn into_parts(self) -> (SnapshotHead, Vec<LtHash>) {
        (self.head, self.sums)
    }
}

fn read_blobs(from: &mut impl Read, format: u32) -> Result<Vec<(BlobId, u64)>, SnapshotError> {
    let blobs = read::<BlobList>(from, BLOB_LIST_BYTES_MAX)?.map(BlobList::into_inner).unwrap_or_default();
    let is_valid = (format > FORMAT_WITHOUT_TYPES || !blobs.is_empty())
        && blobs.is_sorted_by(|(id, _), (next, _)| id < next)
        && blobs.iter().all(|(_, size)| *size <= MAX_BLOB_BYTES);
    if is_valid { Ok(blobs) } else { Err(damaged("the list of blobs is invalid")) }
}

fn read_types(from: &mut impl Read) -> Result<Vec<u8>, SnapshotError> {
    match read::<(Vec<u8>, Digest)>(from, TYPES_BYTES_MAX)? {
        Some((types, digest)) if digest == Digest::of(&types) => Ok(types),
        _ => Err(damaged("the description of the types does not match its checksum")),
    }
}

/// Reads the first line, which holds the magic string, and returns the format version in it.
fn read_format(from: &mut impl Read) -> Result<u32, SnapshotError> {
    let mut start = [0; START.len()];
    from.read_exact(&mut start).map_err(|_| SnapshotError::Foreign)?;
    if start != *START.as_bytes() {
        return Err(SnapshotError::Foreign);
    }
    let mut digits = String::new();
    loop {
        let mut next = [0];
        from.read_exact(&mut next)?;
        match next[0] {
            b'\n' => break,
            digit @ b'0'..=b'9' if digits.len() < FORMAT_DIGITS_MAX => digits.push(char::from(digit)),
            _ => return Err(SnapshotError::Foreign),
        }
    }
    match digits.parse() {
        Ok(format @ FORMAT_WITHOUT_BLOBS..=SNAPSHOT_FORMAT) => Ok(format),
        Ok(found) if found > SNAPSHOT_FORMAT => Err(SnapshotError::Newer { found }),
        _ => Err(SnapshotError::Foreign),
    }
}

/// Reads a length-prefixed value. Returns `None` for a length of 0, which marks the end of the
/// file.
fn read<T: BorshDeserialize>(from: &mut impl Read, bytes_max: u32) -> Result<Option<T>, SnapshotError> {
    let mut length = [0; 4];
    from.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length == 0 {
        return Ok(None);
    }
    if length > bytes_max {
        return Err(damaged("a part is too long"));
    }
    let length = usize::try_from(length).unwrap_or(usize::MAX);
    let mut bytes = Vec::new();
    while bytes.len() < length {
        let at = bytes.len();
        bytes.resize(length.min(at + STEP_BYTES), 0);
        from.read_exact(&mut bytes[at..])?;
    }
    Ok(Some(decode(&bytes)?))
}
