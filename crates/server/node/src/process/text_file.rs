//! Reads a bounded text file, and reports a failure as a `NodeError`.

use super::NodeError;
use outvote_util::fs::text_file::{TextFileError, read};
use std::io;
use std::path::Path;

/// Reads a text file of at most `bytes_max` bytes. `refused` converts an I/O error.
pub(crate) fn read_text(
    path: &Path,
    bytes_max: u64,
    refused: impl FnOnce(io::Error) -> NodeError,
) -> Result<String, NodeError> {
    read(path, bytes_max).map_err(|error| match error {
        TextFileError::System(source) => refused(source),
        TextFileError::TooLong { bytes_max } => NodeError::TooLong { path: path.into(), bytes_max },
        TextFileError::NotText { line } => NodeError::NotText { path: path.into(), line },
    })
}
