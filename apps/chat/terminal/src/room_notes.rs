//! What somebody keeps about each room at this terminal, in files beside the key: how far they have
//! read it, and of which messages they want to be told.

use outvote_command::failure::Failure;
use outvote_command::files;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::path::Path;

/// Bytes of such a file at most: a thousand rooms, with room.
const BYTES_MAX: u64 = 1 << 20;

/// What the file says, by room. One that is not there, or damaged, costs a count of unread messages
/// or a wish, and no more.
pub(super) fn load<T: DeserializeOwned>(path: &Path) -> BTreeMap<String, T> {
    let text = files::read(path, BYTES_MAX).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}

pub(super) fn save<T: Serialize>(path: &Path, notes: &BTreeMap<String, T>) -> Result<(), Failure> {
    files::replace(path, serde_json::to_string(notes).map_err(Failure::failed)?.as_bytes())
}
