//! Stores blobs as plain files in one directory.
//!
//! A blob has two files. `ID.manifest` holds the manifest. The chunks are written at their final
//! offsets into `ID.part`, which is renamed to `ID.blob` once all of them are durable.
//!
//! Only that rename has to be atomic. A torn manifest does not match the ID, and a torn chunk does
//! not match the manifest, so both simply count as missing. No record of the received chunks is
//! written, which keeps the cost at one sync per chunk. After a restart, the store recovers that
//! information by verifying the partial file.
//!
//! Older programs ignore `data/blobs/`, so the data directory keeps its format number.

mod error;
mod files;
mod reader;
mod writer;

pub use error::StoreError;
pub use files::{Directory, Files, WriteError};
pub use reader::BlobReader;
pub use writer::{BlobStore, DEFAULT_MIN_FREE_BYTES};

use outvote_types::BlobId;

/// The name of the blob directory inside a replica's data directory.
pub const DIRECTORY_NAME: &str = "blobs";

const MANIFEST: &str = "manifest";
const PARTIAL: &str = "part";
const COMPLETE: &str = "blob";
/// All file name extensions, in the order of removal.
const EXTENSIONS: [&str; 3] = [COMPLETE, PARTIAL, MANIFEST];

fn file_name(id: BlobId, extension: &str) -> String {
    format!("{id}.{extension}")
}
