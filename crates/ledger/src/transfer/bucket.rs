//! One bucket, or a part of a large one, on its way from one peer, checked chunk by chunk.

use crate::state::{LtHash, Value, bucket_of, layout};
use outvote_types::fetch::Pair;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::planted::{self, Bug};
use outvote_types::{Blob, Digest};

/// Bytes of one bucket that are kept at most while it comes. A client that tries some hundred keys
/// for each finds one of the bucket that it wants full, so a larger one is no lie. It comes twice:
/// first to see that it is the certified one and where it can be divided, with nothing kept, and
/// then in parts. So neither such a client nor a peer that lies about a bucket's size makes us hold
/// more than this.
pub const MAX_BUCKET_BYTES: usize = 64 * 1024 * 1024;
/// Bytes of such a part: so many, and what the last pair has beyond them.
const PART_BYTES: usize = MAX_BUCKET_BYTES / 4;
/// What a pair takes here besides its bytes, roughly. Without it a peer that sends nothing but
/// short keys would take ten times the room.
const PAIR_BYTES: usize = 128;

/// What a chunk came to.
pub(crate) enum Chunk {
    /// The peer owes more, from just above [`Assembly::after`].
    More,
    /// The piece is complete and is the certified one.
    Complete,
    /// The peer lies.
    Lie(&'static str),
}

/// What one peer is asked for at a time: a bucket, or a part of one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Piece {
    pub(crate) bucket: u8,
    /// The last key before it; empty where the bucket begins.
    after: Vec<u8>,
    /// Its last key; `None` where the bucket ends.
    until: Option<Vec<u8>>,
    /// Of the sum over its pairs.
    digest: Digest,
}

impl Piece {
    /// A whole bucket.
    pub(crate) const fn whole(bucket: u8, digest: Digest) -> Self {
        Self { bucket, after: Vec::new(), until: None, digest }
    }

    pub(crate) const fn is_whole(&self) -> bool {
        self.after.is_empty() && self.until.is_none()
    }
}

/// A piece of which some is here.
pub(crate) struct Assembly {
    pub(crate) piece: Piece,
    /// What came, unless it is too much.
    pub(crate) pairs: Vec<(Vec<u8>, Value)>,
    pub(crate) bytes: usize,
    /// What all of it would take here.
    room: usize,
    pub(crate) sum: LtHash,
    /// The last key that came, or the one before the piece.
    last: Vec<u8>,
    /// Where a whole bucket can be divided, as far as it has come.
    parts: Vec<Piece>,
    /// Room and sum up to the end of the last part.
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

    /// Behind which key the next chunk begins; empty at the start of a bucket.
    pub(crate) fn after(&self) -> Blob<MAX_KEY_BYTES> {
        // Keys come out of blobs with the same bound.
        Blob::new(self.last.clone()).unwrap_or_default()
    }

    /// Whether what came is kept.
    pub(crate) const fn is_kept(&self) -> bool {
        self.room <= MAX_BUCKET_BYTES
    }

    /// How much of what came counts for its peer's pace: what comes beyond the bound may have no
    /// end.
    pub(crate) fn kept_bytes(&self) -> usize {
        self.bytes.min(MAX_BUCKET_BYTES)
    }

    /// C6: takes the next pairs; every key must be new, in order and of this bucket, and the whole
    /// must have the digest.
    pub(crate) fn take(&mut self, pairs: &[Pair], is_last: bool) -> Chunk {
        if pairs.is_empty() && !is_last {
            return Chunk::Lie("a chunk without pairs that is not the last");
        }
        let mut is_through = is_last;
        for (key, value) in pairs {
            if *self.last >= **key {
                return Chunk::Lie("keys out of order");
            }
            if !layout::is_digested(key) || bucket_of(key) != self.piece.bucket {
                return Chunk::Lie("a key of another bucket");
            }
            if self.piece.until.as_ref().is_some_and(|until| **until < **key) {
                // The rest belongs to the next part.
                is_through = true;
                break;
            }
            self.add(key, value);
        }
        if !is_through && self.piece.until.as_ref() != Some(&self.last) {
            return Chunk::More;
        }
        if self.sum.digest() == self.piece.digest || planted::is_on(Bug::BucketUnchecked) {
            Chunk::Complete
        } else {
            Chunk::Lie("a bucket with another digest")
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
        // A sum over some pairs is as hard to match with others as the sum over all.
        let mut sum = self.sum.clone();
        sum.subtract_element(self.divided.1.bytes());
        self.parts.push(Piece { bucket: self.piece.bucket, after, until, digest: sum.digest() });
        self.divided = (self.room, self.sum.clone());
    }

    /// The parts of a bucket that is complete and was not kept.
    pub(crate) fn into_parts(mut self) -> Vec<Piece> {
        self.end_part(None);
        self.parts
    }
}
