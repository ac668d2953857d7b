//! Reads a client's committee file from disk.

use outvote_client::CommitteeFile;
use outvote_util::fs::text_file::{self, TextFileError};
use std::io;
use std::path::Path;

/// The size limit for a committee file, which grows with every membership change.
const MAX_BYTES: u64 = 32 << 20;

/// Reads the committee file at `path`. If `path` is a directory, reads the `committee.toml` in it.
///
/// # Errors
/// Fails if the file cannot be read, or with [`io::ErrorKind::InvalidData`] if it is invalid.
pub fn read_committee(path: impl AsRef<Path>) -> io::Result<CommitteeFile> {
    let path = path.as_ref();
    let path = if path.is_dir() { path.join("committee.toml") } else { path.into() };
    let shown = path.display();
    let text = text_file::read(&path, MAX_BYTES).map_err(|error| {
        let cause = match error {
            TextFileError::System(error) => error,
            other => io::Error::new(io::ErrorKind::InvalidData, other),
        };
        let advice = "Ask an operator of the cluster for a copy";
        io::Error::new(cause.kind(), format!("cannot read the committee file {shown}: {cause}. {advice}"))
    })?;
    CommitteeFile::parse(&text)
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, format!("{shown}: {error}")))
}
