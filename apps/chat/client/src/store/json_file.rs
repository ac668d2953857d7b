//! Saves values as JSON files.

use crate::error::{Error, ErrorKind};
use outvote_client_dir::files;
use serde::Serialize;
use std::path::Path;

/// Atomically replaces a file with the value's JSON. Only the file's owner can read it.
pub(crate) fn write_json(path: &Path, value: &impl Serialize) -> Result<(), Error> {
    let json = serde_json::to_vec(value).map_err(|error| {
        Error::new(ErrorKind::Storage, format!("cannot write {}: {error}", path.display()))
    })?;
    Ok(files::replace(path, &json)?)
}
