//! The error type of the disk store.

use crate::ManifestError;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// An error in storing or reading a blob. The store remains usable after every error.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The manifest or the chunk does not belong to the blob.
    #[error(transparent)]
    Invalid(#[from] ManifestError),
    /// A chunk arrived before its manifest.
    #[error("the blob's manifest is missing; send the manifest before the chunks")]
    NoManifest,
    /// The disk has less free space than the store must leave for the log and the state.
    #[error("the disk that holds {directory} is too full to store more blobs; free some space")]
    DiskFull {
        /// The store's directory.
        directory: PathBuf,
    },
    /// The operating system reported an error.
    #[error("cannot {action} {path}: {source}; check the disk and the permissions")]
    Io {
        /// The operation that failed, such as `"write"`.
        action: &'static str,
        /// The path of the file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

impl StoreError {
    /// Describes a failure on the file `name`, or on the directory itself if the name is empty.
    pub(super) fn io(action: &'static str, directory: &Path, name: &str, source: io::Error) -> Self {
        match source.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                Self::DiskFull { directory: directory.into() }
            }
            _ => Self::Io { action, path: directory.join(name), source },
        }
    }
}
