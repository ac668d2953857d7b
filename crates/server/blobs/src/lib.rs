//! Manifests and disk storage for blobs. This crate is internal to Outvote.
//!
//! A blob is a value that is too large for the log, such as a video. It is split into chunks, and
//! its [`Manifest`] lists the digest of each chunk. The blob's ID contains the manifest's digest,
//! so anybody who knows the ID can verify each chunk without trusting its sender.
//!
//! ```
//! use outvote_blobs::Manifest;
//! use outvote_types::{BlobId, Sequence};
//!
//! let sent = Manifest::of(b"a very short film")?;
//! let id = BlobId::new(Sequence(7), 0, sent.digest());
//!
//! let received = Manifest::parse_for(id, sent.as_bytes())?;
//! assert!(received.verify_chunk(0, b"a very short film").is_ok());
//! assert!(received.verify_chunk(0, b"a different film!").is_err());
//! # Ok::<(), outvote_blobs::ManifestError>(())
//! ```
//!
//! The feature `store` adds `BlobStore`, in which a replica keeps blobs as plain files.

mod manifest;
#[cfg(feature = "store")]
mod store;

pub use manifest::{MAX_BLOB_CHUNKS, MAX_MANIFEST_BYTES, Manifest, ManifestBuilder, ManifestError};
#[cfg(feature = "store")]
pub use store::{
    BlobReader, BlobStore, DEFAULT_MIN_FREE_BYTES, DIRECTORY_NAME, Directory, Files, StoreError, WriteError,
};
