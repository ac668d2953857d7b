//! Snapshot files. A snapshot contains a cluster's state and its committee's signatures, so that a
//! new cluster can continue from it.
//!
//! `docs/reference/snapshot.md` specifies the format. Both the writer and the reader stream the
//! file in parts, so neither holds the whole state in memory.
//!
//! `snapshot save` stores the application's list of blobs and the description of its types in the
//! file, so that the other commands need no application.

mod import;
mod reader;
mod writer;

pub use import::{import_checkpoint, import_for_successor, import_state};
pub use reader::SnapshotReader;
pub use writer::{Attachments, write_snapshot, write_snapshot_with};

use crate::state::MAX_CHUNK_BYTES;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::fetch::Pair;
use outvote_types::limits::{MAX_KEY_BYTES, MAX_PAIRS_PER_CHUNK, MAX_VALUE_BYTES};
use outvote_types::{BlobId, BoundedVec, DecodeError};
use std::io::{self, ErrorKind};

/// The magic string at the start of every snapshot file. The format version and a line feed follow
/// it.
const START: &str = "outvote snapshot ";
/// The newest format version, which has a list of blobs and the types after the header.
pub const SNAPSHOT_FORMAT: u32 = 3;
/// The format version of a snapshot that has blobs, but no types.
const FORMAT_WITHOUT_TYPES: u32 = 2;
/// The format version of a snapshot that has neither blobs nor types.
const FORMAT_WITHOUT_BLOBS: u32 = 1;
/// Maximum number of blobs in a snapshot.
const BLOBS_MAX: usize = 1 << 22;
/// Maximum size of the list of blobs in bytes.
const BLOB_LIST_BYTES_MAX: u32 = (4 + BLOBS_MAX * (BlobId::BYTES + 8)) as u32;
/// Maximum size of the part with the types in bytes.
const TYPES_BYTES_MAX: u32 = 64 << 20;
/// Maximum number of digits in the format version.
const FORMAT_DIGITS_MAX: usize = 9;
/// Maximum size of the file's header in bytes. It allows for the largest committee and its
/// signatures, plus the maximum number of equally large handovers.
const HEAD_BYTES_MAX: u32 = 2 << 20;
/// Maximum size of a part in bytes. A part holds one chunk, or a single pair that is larger than a
/// chunk.
const PART_BYTES_MAX: u32 = 2 << 20;

const _: () = assert!(MAX_CHUNK_BYTES + MAX_KEY_BYTES + MAX_VALUE_BYTES <= PART_BYTES_MAX as usize + 1024);

/// The ID and size of each blob that belongs to a snapshot, in ascending order.
type BlobList = BoundedVec<(BlobId, u64), BLOBS_MAX>;

/// Consecutive key-value pairs from one bucket, in ascending key order.
#[derive(BorshSerialize, BorshDeserialize)]
struct Part {
    bucket: u8,
    pairs: BoundedVec<Pair, MAX_PAIRS_PER_CHUNK>,
}

/// An error while reading or writing a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// The file is not a snapshot.
    #[error("it is not a snapshot file: create one with `Snapshot::save`")]
    Foreign,
    /// The file was written by a newer version of the program.
    #[error(
        "it has format {found}, but this program reads format {SNAPSHOT_FORMAT}: use the newer program \
         that wrote it"
    )]
    Newer {
        /// The file's format version.
        found: u32,
    },
    /// The file is truncated.
    #[error("it is truncated: copy the original file again")]
    Cut,
    /// The file has been modified or corrupted.
    #[error("it was modified or damaged ({what}): copy the original file again")]
    Damaged {
        /// A description of the problem.
        what: String,
    },
    /// The file cannot be read or written.
    #[error(transparent)]
    File(io::Error),
    /// The state database failed.
    #[error(transparent)]
    State(#[from] crate::BackendError),
}

impl From<io::Error> for SnapshotError {
    fn from(error: io::Error) -> Self {
        if error.kind() == ErrorKind::UnexpectedEof { Self::Cut } else { Self::File(error) }
    }
}

impl From<DecodeError> for SnapshotError {
    fn from(error: DecodeError) -> Self {
        Self::Damaged { what: error.to_string() }
    }
}

fn damaged(what: &str) -> SnapshotError {
    SnapshotError::Damaged { what: what.into() }
}
