//! File access for commands. Most functions are those of [`outvote_client_dir::files`], with
//! [`Failure`] as their error.

use crate::common::failure::Failure;
use crate::common::output::claim_stdout;
pub use outvote_client_dir::files::SECRETS_BYTES_MAX;
use outvote_client_dir::{Error, files};
use outvote_node::text_file::{self, TextFileError};
use std::fmt::Display;
use std::io::{self, Write as _};
use std::path::Path;

/// The size limit of a configuration file in bytes, which matches the replica's own limit.
pub(crate) const CONFIG_BYTES_MAX: u64 = 1 << 20;
/// The maximum number of JSON values in a receipt or a piece of evidence. Parsed values take many
/// times the memory of their text.
const PROOF_VALUES_MAX: usize = 200_000;

/// Creates a directory that only its owner can access.
pub fn create_private_dir(path: &Path) -> Result<(), Failure> {
    Ok(files::create_private_dir(path)?)
}

/// Atomically replaces a file, making it readable only by its owner. The path may also lead to
/// standard output.
pub fn replace(path: &Path, content: &[u8]) -> Result<(), Failure> {
    try_write_stdout(path, content).unwrap_or_else(|| Ok(files::replace(path, content)?))
}

/// Atomically replaces a file, making it readable by everybody.
pub fn replace_public(path: &Path, content: &[u8]) -> Result<(), Failure> {
    try_write_stdout(path, content).unwrap_or_else(|| Ok(files::replace_public(path, content)?))
}

/// Writes to stdout if `path` leads there, and returns `None` otherwise.
fn try_write_stdout(path: &Path, content: &[u8]) -> Option<Result<(), Failure>> {
    Some(claim_stdout(path)?.write_all(content).map_err(|error| cannot("write", path, &error)))
}

/// Returns true if the file exists. Missing permission is an error.
pub fn exists(path: &Path) -> Result<bool, Failure> {
    Ok(files::exists(path)?)
}

/// Reads a text file of at most `bytes_max` bytes.
pub fn read(path: &Path, bytes_max: u64) -> Result<String, Failure> {
    Ok(files::read(path, bytes_max)?)
}

/// Reads a file that only its owner may read, or returns `None` if it does not exist.
pub fn read_secret(path: &Path) -> Result<Option<String>, Failure> {
    Ok(files::read_secret(path)?)
}

/// Returns the error for a path that this user may not access.
pub fn access_denied(path: &Path) -> Failure {
    files::access_denied(path).into()
}

/// Returns the error for a failed file operation, such as "write" or "open".
pub fn cannot(action: &'static str, path: &Path, error: &io::Error) -> Failure {
    files::cannot(action, path, error).into()
}

/// Reads a receipt or a piece of evidence. A file that cannot be one fails with exit code 1, as an
/// invalid proof does.
pub fn read_proof(path: &Path, bytes_max: usize) -> Result<String, Failure> {
    let invalid = |reason: &dyn Display| {
        Failure::failed(format!(
            "{} is not a valid proof: {reason}. Check that it is the right file",
            path.display()
        ))
    };
    // If an editor saved it as UTF-16, each character takes two bytes.
    let text = text_file::read(path, 2 * bytes_max as u64 + 2).map_err(|error| match error {
        TextFileError::System(error) => Error::Read { path: path.into(), source: error }.into(),
        defect => invalid(&defect),
    })?;
    if text.bytes().filter(|byte| matches!(byte, b',' | b'[' | b'{')).count() > PROOF_VALUES_MAX {
        return Err(invalid(&format!("it has more than {PROOF_VALUES_MAX} JSON values")));
    }
    Ok(text)
}
