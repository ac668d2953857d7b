//! Reads a state from a file, and believes nothing in it that the signed root does not cover.

use super::{
    FORMAT_DIGITS_MAX, HEAD_BYTES_MAX, PART_BYTES_MAX, Part, SNAPSHOT_FORMAT, START, SnapshotError, damaged,
};
use crate::state::{LtHash, Pairs, Value, bucket_of, layout, state_root};
use borsh::BorshDeserialize;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{SnapshotHead, decode};
use std::io::Read;

/// Bytes that are read at a time: a length that lies costs no more memory than what is there.
const STEP_BYTES: usize = 64 * 1024;

/// A file under its reader. What it has given is the signed state only once it has come to its end.
pub struct SnapshotReader<R> {
    from: R,
    head: SnapshotHead,
    /// The bucket that is being read, or all of them at the end.
    bucket: usize,
    /// The last key of it that came.
    last: Vec<u8>,
    sums: Vec<LtHash>,
}

impl<R: Read> SnapshotReader<R> {
    /// Reads the head. The signatures in it are for `outvote-crypto` to judge.
    ///
    /// # Errors
    /// When it is no snapshot, one of a later program, or not whole.
    pub fn open(mut from: R) -> Result<Self, SnapshotError> {
        read_format(&mut from)?;
        let head: SnapshotHead = match read(&mut from, HEAD_BYTES_MAX)? {
            Some(head) => head,
            None => return Err(damaged("no head")),
        };
        if head.buckets.len() != STATE_BUCKETS
            || state_root(&head.buckets) != head.record.checkpoint.state_root
        {
            return Err(damaged("buckets that are not those of the signed root"));
        }
        Ok(Self { from, head, bucket: 0, last: Vec::new(), sums: vec![LtHash::default(); STATE_BUCKETS] })
    }

    /// What it begins with.
    #[must_use]
    pub const fn head(&self) -> &SnapshotHead {
        &self.head
    }

    /// The next pairs, all of one bucket; `None` at the end, when all of them are what was signed.
    ///
    /// # Errors
    /// When the file cannot be read, ends too soon, or holds anything else.
    pub fn next_pairs(&mut self) -> Result<Option<(u8, Pairs)>, SnapshotError> {
        if self.bucket == STATE_BUCKETS {
            return Ok(None);
        }
        let Some(Part { bucket, pairs }) = read(&mut self.from, PART_BYTES_MAX)? else {
            self.end_buckets_before(STATE_BUCKETS)?;
            return match self.from.read(&mut [0])? {
                0 => Ok(None),
                _ => Err(damaged("bytes behind its end")),
            };
        };
        if usize::from(bucket) < self.bucket || pairs.is_empty() {
            return Err(damaged("parts out of order"));
        }
        self.end_buckets_before(bucket.into())?;
        let mut found = Vec::with_capacity(pairs.len());
        for (key, value) in pairs.into_inner() {
            let key = key.into_inner();
            if self.last >= key || !layout::is_digested(&key) || bucket_of(&key) != bucket {
                return Err(damaged("a key that does not belong there"));
            }
            self.sums[self.bucket].add(&key, &value);
            self.last.clone_from(&key);
            found.push((key, Value::from(value.into_inner())));
        }
        Ok(Some((bucket, found)))
    }

    /// The buckets up to this one have all their pairs now: they must be what was signed.
    fn end_buckets_before(&mut self, next: usize) -> Result<(), SnapshotError> {
        while self.bucket < next {
            if self.sums[self.bucket].digest() != self.head.buckets[self.bucket] {
                return Err(damaged("a bucket that is not the signed one"));
            }
            self.bucket += 1;
            self.last.clear();
        }
        Ok(())
    }

    /// Head and sums of all buckets, once it has come to its end.
    pub(super) fn into_parts(self) -> (SnapshotHead, Vec<LtHash>) {
        (self.head, self.sums)
    }
}

/// The first line: what this is, and in which format.
fn read_format(from: &mut impl Read) -> Result<(), SnapshotError> {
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
        Ok(SNAPSHOT_FORMAT) => Ok(()),
        Ok(found) if found > SNAPSHOT_FORMAT => Err(SnapshotError::Newer { found }),
        _ => Err(SnapshotError::Foreign),
    }
}

/// Reads a value behind its length; `None` for a length of 0, which ends the file.
fn read<T: BorshDeserialize>(from: &mut impl Read, bytes_max: u32) -> Result<Option<T>, SnapshotError> {
    let mut length = [0; 4];
    from.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length == 0 {
        return Ok(None);
    }
    if length > bytes_max {
        return Err(damaged("a part that is too long"));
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
