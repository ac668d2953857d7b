//! Downloads one bucket, or one part of a large bucket, from one peer, and checks each chunk as it
//! arrives.

use crate::state::{LtHash, Value, bucket_of, layout};
use outvote_types::fetch::Pair;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Blob, Digest};

/// Maximum number of bytes of one bucket that are buffered during a download.
///
/// A larger bucket is not necessarily a lie, because a client can fill a chosen bucket with a few
/// hundred attempts per key. Such a bucket is downloaded twice. The first pass keeps no data, but
/// verifies the bucket's digest and chooses split points. The second pass fetches the parts.
/// Neither a malicious client nor a peer that lies about a bucket's size can therefore make us
/// buffer more than this.
pub const MAX_BUCKET_BYTES: usize = 64 * 1024 * 1024;
/// The target size of one part of an oversized bucket. The part's last pair may exceed it.
const PART_BYTES: usize = MAX_BUCKET_BYTES / 4;
/// The approximate memory overhead of a buffered pair. If it were not counted, a peer that sends
/// only short keys could use ten times the limit.
const PAIR_BYTES: usize = 128;

/// The result of processing a chunk.
pub(crate) enum Chunk {
    /// The piece is incomplete. The next chunk starts after [`Assembly::after`].
    More,
    /// The piece is complete and matches the certified digest.
    Complete,
    /// The peer sent invalid data, for the given reason.
    Lie(&'static str),
}

/// The unit that is requested from one peer at a time: a bucket, or a part of one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Piece {
    pub(crate) bucket: u8,
    /// The key after which the piece starts. Empty at the start of a bucket.
    after: Vec<u8>,
    /// The piece's last key, or `None` if it extends to the end of the bucket.
    until: Option<Vec<u8>>,
    /// The expected digest of the hash of the piece's pairs.
    digest: Digest,
}

impl Piece {
    /// Returns the piece that covers all of `bucket`.
    pub(crate) const fn whole(bucket: u8, digest: Digest) -> Self {
        Self { bucket, after: Vec::new(), until: None, digest }
    }

    pub(crate) const fn is_whole(&self) -> bool {
        self.after.is_empty() && self.until.is_none()
    }
}

/// A partially downloaded piece.
pub(crate) struct Assembly {
    pub(crate) piece: Piece,
    /// The pairs received so far. Emptied if they exceed `MAX_BUCKET_BYTES`.
    pub(crate) pairs: Vec<(Vec<u8>, Value)>,
    pub(crate) bytes: usize,
    /// The memory that all received pairs would take if they were buffered.
    room: usize,
    pub(crate) sum: LtHash,
    /// The last key received, or the key before the piece if none has arrived yet.
    last: Vec<u8>,
    /// The parts into which the data received so far can be split, if the piece is a whole bucket.
    parts: Vec<Piece>,
    /// The values of `room` and `sum` at the end of the last part.
    divided: (usize, LtHash),
}

impl Assembly {
    pub(crate) fn new(piece: Piece) -> Self {
        Self {
            last: piece.after.clone(),
            piece,
            pairs: Vec::new(),
            bytes: 0,
            room: 0,
            sum: LtHash::default(),
            parts: Vec::new(),
            divided: (0, LtHash::default()),
        }
    }

    /// Returns the key after which the next chunk starts. It is empty at the start of a bucket.
    pub(crate) fn after(&self) -> Blob<MAX_KEY_BYTES> {
        // This cannot fail, because the keys were decoded with the same length limit.
        Blob::new(self.last.clone()).unwrap_or_default()
    }

    /// Returns true if the received pairs are still small enough to be buffered.
    pub(crate) const fn is_kept(&self) -> bool {
        self.room <= MAX_BUCKET_BYTES
    }

    /// Returns the number of received bytes that count as progress. Bytes beyond the buffer limit
    /// do not count, because a liar could send them endlessly.
    pub(crate) fn kept_bytes(&self) -> usize {
        self.bytes.min(MAX_BUCKET_BYTES)
    }

    /// C6: processes the next chunk. Its keys must be strictly ascending and belong to this bucket,
    /// and the complete piece must match the expected digest.
    pub(crate) fn take(&mut self, pairs: &[Pair], is_last: bool) -> Chunk {
        if pairs.is_empty() && !is_last {
            return Chunk::Lie("an empty chunk before the last one");
        }
        let mut is_through = is_last;
        for (key, value) in pairs {
            if *self.last >= **key {
                return Chunk::Lie("keys out of order");
            }
            if !layout::is_digested(key) || bucket_of(key) != self.piece.bucket {
                return Chunk::Lie("a key from another bucket");
            }
            if self.piece.until.as_ref().is_some_and(|until| **until < **key) {
                // The remaining pairs belong to the next part.
                is_through = true;
                break;
            }
            self.add(key, value);
        }
        if !is_through && self.piece.until.as_ref() != Some(&self.last) {
            return Chunk::More;
        }
        if self.sum.digest() == self.piece.digest || injected_bugs::is_on(Bug::BucketUnchecked) {
            Chunk::Complete
        } else {
            Chunk::Lie("a bucket with the wrong digest")
        }
    }

    fn add(&mut self, key: &[u8], value: &[u8]) {
        self.bytes += key.len() + value.len();
        self.room += key.len() + value.len() + PAIR_BYTES;
        self.sum.add(key, value);
        self.last.clear();
        self.last.extend_from_slice(key);
        if self.is_kept() {
            self.pairs.push((key.to_vec(), Value::from(value)));
        } else {
            self.pairs = Vec::new();
        }
        if self.piece.is_whole() && self.room - self.divided.0 >= PART_BYTES {
            self.end_part(Some(key.to_vec()));
        }
    }

    fn end_part(&mut self, until: Option<Vec<u8>>) {
        let after = self.parts.last().and_then(|part| part.until.clone()).unwrap_or_default();
        // The hash of a subset of the pairs is as collision-resistant as that of the whole bucket,
        // so it can authenticate the part.
        let mut sum = self.sum.clone();
        sum.subtract_element(self.divided.1.bytes());
        self.parts.push(Piece { bucket: self.piece.bucket, after, until, digest: sum.digest() });
        self.divided = (self.room, self.sum.clone());
    }

    /// Returns the parts in which to download a verified bucket that was too large to buffer.
    pub(crate) fn into_parts(mut self) -> Vec<Piece> {
        self.end_part(None);
        self.parts
    }
}
