//! A state in a file, with what its committee signed of it, for another committee to go on from.
//!
//! `docs/reference/snapshot.md` has the format. A file is written by one function and read by one
//! reader, both a part at a time: neither holds the state in memory.

mod found;
mod reader;
mod writer;

pub use found::found_state;
pub use reader::SnapshotReader;
pub use writer::write_snapshot;

use crate::state::MAX_CHUNK_BYTES;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::fetch::Pair;
use outvote_types::limits::{MAX_KEY_BYTES, MAX_PAIRS_PER_CHUNK, MAX_VALUE_BYTES};
use outvote_types::{BoundedVec, DecodeError};
use std::io::{self, ErrorKind};

/// How each file begins; the format's number and a line feed follow.
const START: &str = "outvote snapshot ";
/// The format that is written, and the latest that is read.
pub const SNAPSHOT_FORMAT: u32 = 1;
/// Digits of a format's number at most.
const FORMAT_DIGITS_MAX: usize = 9;
/// Bytes of the head at most: the largest committee, its signatures, and as many handovers as are
/// kept, each as large.
const HEAD_BYTES_MAX: u32 = 2 << 20;
/// Bytes of a part at most: those of a chunk, or of a single pair that is larger.
const PART_BYTES_MAX: u32 = 2 << 20;

const _: () = assert!(MAX_CHUNK_BYTES + MAX_KEY_BYTES + MAX_VALUE_BYTES <= PART_BYTES_MAX as usize + 1024);

/// Some pairs of one bucket, in ascending order of their keys.
#[derive(BorshSerialize, BorshDeserialize)]
struct Part {
    bucket: u8,
    pairs: BoundedVec<Pair, MAX_PAIRS_PER_CHUNK>,
}

/// Why a snapshot cannot be read, or written.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// Something else is in the file.
    #[error("it is no snapshot: `outvote snapshot save` makes them")]
    Foreign,
    /// A later program wrote it.
    #[error(
        "it has format {found}, and this program reads format {SNAPSHOT_FORMAT}: use the newer program that wrote it"
    )]
    Newer {
        /// The format found.
        found: u32,
    },
    /// The file ends too soon.
    #[error("it is cut short: copy it again from where it was saved")]
    Cut,
    /// Something in it is not what was written.
    #[error("it was changed or damaged ({what}): copy it again from where it was saved")]
    Damaged {
        /// What was found.
        what: String,
    },
    /// The file cannot be read or written.
    #[error(transparent)]
    File(io::Error),
    /// The state's database failed.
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
