//! Local per-room data, such as read positions and notification levels, stored in files next to the
//! user's key.

use outvote_chat_core::RoomSummary;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// Loads the file's values by room. A missing or damaged file counts as empty, since only an unread
/// count or a preference is lost.
pub(crate) fn load_by_room<T: DeserializeOwned>(path: &Path) -> BTreeMap<String, T> {
    serde_json::from_slice(&fs::read(path).unwrap_or_default()).unwrap_or_default()
}

/// The messages of a room that trigger a notification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum NotifyLevel {
    /// Every message.
    Always,
    /// Only the messages that mention the user.
    Mentions,
    /// No message.
    Never,
}

/// The notification level that the user chose for each room.
pub type NotifyLevels = BTreeMap<String, NotifyLevel>;

/// In rooms with at most this many members, every message triggers a notification by default.
const SMALL_ROOM: u64 = 20;

impl NotifyLevel {
    /// Returns the default level for a room in which the user has chosen none.
    pub fn default_for(room: &RoomSummary) -> Self {
        let is_small = room.role.is_some() && room.members <= SMALL_ROOM;
        if room.direct.is_some() || is_small { Self::Always } else { Self::Mentions }
    }
}

#[cfg(test)]
mod tests {
    use super::load_by_room;
    use std::collections::BTreeMap;

    #[test]
    fn one_very_long_draft_loses_no_draft() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let drafts =
            BTreeMap::from([("lobby".into(), "x".repeat(2 << 20)), ("plans".into(), "hi".to_owned())]);
        std::fs::write(&file, serde_json::to_vec(&drafts).unwrap()).unwrap();
        assert_eq!(load_by_room::<String>(file.path()), drafts);
    }
}
