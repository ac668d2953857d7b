//! Loads and saves the user's read positions, notification levels and drafts.

use super::chat_session::ChatSession;
use crate::error::Error;
use crate::store::{DRAFTS, NOTIFICATION_LEVELS, NotifyLevels, READ, load_by_room, write_json};
use outvote_chat_core::ReadMark;
use std::collections::BTreeMap;

impl ChatSession {
    /// Loads the user's locally stored read position in each room.
    pub fn read_marks(&self) -> Result<Vec<ReadMark>, Error> {
        let marks = self.user_file_if_any(READ)?.map(|path| load_by_room(&path)).unwrap_or_default();
        Ok(marks.into_iter().map(|(room, next)| ReadMark { room, next }).collect())
    }

    /// Saves the user's read positions.
    pub fn save_read_marks(&self, marks: &[ReadMark]) -> Result<(), Error> {
        let marks: BTreeMap<_, _> = marks.iter().map(|mark| (mark.room.clone(), mark.next)).collect();
        self.user_file_if_any(READ)?.map_or(Ok(()), |path| write_json(&path, &marks))
    }

    /// Loads the user's locally stored notification levels.
    pub fn notify_levels(&self) -> Result<NotifyLevels, Error> {
        Ok(self.user_file_if_any(NOTIFICATION_LEVELS)?.map(|path| load_by_room(&path)).unwrap_or_default())
    }

    /// Saves the user's notification levels.
    pub fn save_notify_levels(&self, levels: &NotifyLevels) -> Result<(), Error> {
        self.user_file_if_any(NOTIFICATION_LEVELS)?.map_or(Ok(()), |path| write_json(&path, levels))
    }

    /// Loads the user's draft for each room. An empty text marks a draft that was sent or
    /// discarded.
    pub fn drafts(&self) -> Result<BTreeMap<String, String>, Error> {
        Ok(self.user_file_if_any(DRAFTS)?.map(|path| load_by_room(&path)).unwrap_or_default())
    }

    /// Saves the user's drafts.
    pub fn save_drafts(&self, drafts: &BTreeMap<String, String>) -> Result<(), Error> {
        write_json(&self.user_file(DRAFTS)?, drafts)
    }
}
