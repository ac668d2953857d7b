//! G93: erases the texts that an encrypted edit has replaced, which the replicas cannot do
//! themselves.

use super::device::Device;
use crate::error::Error;
use crate::session::{ChatSession, unexpected_response};
use crate::store::{Deletion, Hex};
use outvote_chat_core::sealed::EncryptedMessage;
use outvote_chat_core::view::{edited_text, with_text};
use outvote_chat_core::{ChatOperation, Content, EntryView};
use outvote_sdk::protocol::Blob;
use outvote_util::clock::now_us;

impl ChatSession {
    /// Erases the texts that this device's edits in encrypted rooms have replaced. If the call is
    /// left out or interrupted, key maintenance does that later.
    pub async fn finish_edits(&self) -> Result<(), Error> {
        let device = Device::for_session(self).await?;
        for edit in device.keyring.read(|data| data.deletions.clone()).iter().filter(|record| record.is_edit)
        {
            self.with_deadline(Box::pin(device.finish_deletion(self, edit))).await?;
        }
        Ok(())
    }
}

impl Device {
    /// Takes the plain content of a committed entry, and records it if it is an encrypted edit.
    pub(crate) fn note_edit(&self, room: &str, content: &[u8]) -> Result<(), Error> {
        match Content::read(content) {
            Some(Content::Edit { index, .. }) if self.keyring.is_encrypted(room) => {
                let edit = Deletion {
                    room: room.into(),
                    index,
                    file: Hex::default(),
                    import: Hex::default(),
                    time_us: now_us(),
                    is_edit: true,
                };
                self.keyring.cache(|data| data.deletions.push(edit.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Deletes a message's earlier edits, and erases its original text.
    pub(super) async fn erase_replaced(
        &self,
        session: &ChatSession,
        room: &str,
        index: u64,
    ) -> Result<(), Error> {
        let stored = self.reader.stored_entry(room, index).await?;
        if stored.hidden {
            // The edit has waited past the message's deletion.
            return self.delete_edits(session, room, &stored).await;
        }
        let message =
            self.decrypt(room, vec![stored.clone()]).await?.pop().ok_or_else(unexpected_response)?;
        let updates = self.reader.updates_of(room, index).await?;
        let with_its_text = |edit: &EntryView| Some((edit.index, edited_text(&message, edit)?));
        let mut edits: Vec<_> = updates.iter().filter_map(with_its_text).collect();
        let Some((edit, text)) = edits.pop() else { return Ok(()) };
        for (index, _) in edits {
            session.submit(None, &ChatOperation::HideMessage { room: room.into(), index }).await?;
        }
        let rotation_of = |entry: &EntryView| Some(EncryptedMessage::read(&entry.content)?.rotation);
        let Some(rotation) = rotation_of(&stored) else { return Ok(()) };
        // Somebody who has the message's key may have been removed before the edit.
        let has_same_key = rotation_of(&self.reader.stored_entry(room, edit).await?) == Some(rotation);
        let plain = with_text(&message.content, if has_same_key { &text } else { "" });
        let key = self.keyring.room(room, |data| data.key(&rotation));
        let sealed = key.zip(plain).and_then(|(key, plain)| key.seal(&rotation, &self.keys, &plain));
        let content = sealed.and_then(Blob::new).ok_or_else(unexpected_response)?;
        session
            .submit(None, &ChatOperation::EraseText { room: room.into(), index, edit, content })
            .await
            .map(drop)
    }
}
