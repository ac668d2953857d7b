//! K13: people's names come from verified rosters first, and from the replicas only after that.

use super::device::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::ChatSession;
use outvote_chat_core::{ChatAnswer, ChatQuestion, EntryView, composed};

impl Device {
    /// Replaces false names in entries. After a false name this process stops writing to the room,
    /// if the room is encrypted.
    pub(crate) fn correct_names(&self, room: &str, entries: &mut [EntryView]) {
        let names = self.keyring.verified_names();
        let mut is_false = false;
        for entry in entries {
            is_false |= names.correct_entry(entry);
        }
        if is_false {
            self.reader.decryption().rooms_with_false_names.insert(room.into());
            self.reader.notify_once("names", &Notice::FalseNames);
        }
    }

    /// Returns true if this process has seen a false name in the room.
    pub(crate) fn has_false_name(&self, room: &str) -> bool {
        self.reader.decryption().rooms_with_false_names.contains(room)
    }

    /// Pins the user's own name, so that no roster can give it to somebody else. The replicas must
    /// confirm it once, because the key file may have been renamed.
    pub(crate) async fn pin_own_name(&self, session: &ChatSession) -> Result<(), Error> {
        let key = self.person().await?;
        if self.keyring.verified_names().name_of(&key).is_some() {
            return Ok(());
        }
        let own = session.identity()?.name;
        match self.reader.query(&ChatQuestion::Identity { key }).await?.0 {
            ChatAnswer::Identity { identity } if composed(&identity.name) == composed(&own) => {
                self.keyring.pin_name(&key, &identity.name)
            }
            _ => Ok(()),
        }
    }
}
