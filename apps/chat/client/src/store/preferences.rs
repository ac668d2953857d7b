//! Local per-room data, such as read positions and notification levels, stored in files next to the
//! user's key.

use outvote_command::failure::Failure;
use outvote_command::files;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::path::Path;

/// The maximum size of such a file, which is ample for a thousand rooms.
const BYTES_MAX: u64 = 1 << 20;

/// Loads the file's values by room. A missing or damaged file counts as empty, since only an unread
/// count or a preference is lost.
pub(super) fn load<T: DeserializeOwned>(path: &Path) -> BTreeMap<String, T> {
    let text = files::read(path, BYTES_MAX).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}

pub(super) fn save<T: Serialize>(path: &Path, notes: &BTreeMap<String, T>) -> Result<(), Failure> {
    files::replace(path, serde_json::to_string(notes).map_err(Failure::failed)?.as_bytes())
}
