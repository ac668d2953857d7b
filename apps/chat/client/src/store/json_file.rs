//! Saves values as JSON files.

use crate::error::{Error, ErrorKind};
use outvote_sdk::unstable::directory::files;
use serde::Serialize;
use std::path::Path;

/// Atomically replaces a file with the value's JSON. Only the file's owner can read it.
pub(crate) fn write_json(path: &Path, value: &impl Serialize) -> Result<(), Error> {
    Ok(files::replace(path, to_json(path, value)?.as_bytes())?)
}

/// Returns the JSON that is to be written to `path`.
pub(super) fn to_json(path: &Path, value: &impl Serialize) -> Result<String, Error> {
    serde_json::to_string(value)
        .map_err(|error| Error::new(ErrorKind::Storage, format!("cannot write {}: {error}", path.display())))
}
