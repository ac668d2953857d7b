//! Reads the text files of a replica directory.

use crate::process::{NodeError, read_text};
pub use outvote_util::fs::text_file::*;
use std::io;
use std::path::Path;

/// Reads a text file from a replica directory. `refused` converts an I/O error into a `NodeError`.
pub(crate) fn read_of_home(
    path: &Path,
    refused: impl FnOnce(io::Error) -> NodeError,
) -> Result<String, NodeError> {
    read_text(path, TEXT_BYTES_MAX, refused)
}
