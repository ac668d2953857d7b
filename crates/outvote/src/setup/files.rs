//! The file operations that the calls share.

use outvote_node::{NodeError, text_file};
use outvote_session::epoch_changes::MAX_CHARACTERS;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Returns true if the file exists. Missing permission is an error, so that it is not mistaken for
/// a missing file.
pub(super) fn exists(path: &Path) -> Result<bool, NodeError> {
    match path.metadata() {
        Err(source) if source.kind() == ErrorKind::PermissionDenied => {
            Err(NodeError::Read { path: path.into(), source })
        }
        found => Ok(found.is_ok_and(|found| found.is_file())),
    }
}

/// Reads the text of a committee file, including its proofs.
pub(super) fn read_committee_text(path: &Path) -> Result<String, NodeError> {
    text_file::read(path, MAX_CHARACTERS as u64)
        .map_err(|error| NodeError::Read { path: path.into(), source: io::Error::other(error) })
}
