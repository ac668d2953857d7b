//! Deletes a message together with its file and its edits.

use crate::e2ee::Device;
use crate::error::Error;
use crate::session::ChatSession;
use crate::store::{Deletion, Hex};
use outvote_chat_core::import::DeletedImport;
use outvote_chat_core::{ChatAnswer, ChatOperation, Content, EntryView};
use outvote_util::clock::now_us;

impl ChatSession {
    /// Deletes the message at `index`. `message` is its decrypted entry, if that could be fetched.
    /// If the call is interrupted or fails as pending, key maintenance deletes the rest later.
    pub async fn delete_message(
        &self,
        room: &str,
        index: u64,
        message: Option<&EntryView>,
    ) -> Result<ChatAnswer, Error> {
        let file = match message.and_then(|message| Content::read(&message.content)) {
            // The replicas release a blob by themselves.
            Some(Content::File(attachment)) => Hex::of(&attachment.file),
            _ => Hex::default(),
        };
        let import = message.and_then(DeletedImport::of).map(|record| Hex::of(&record)).unwrap_or_default();
        let deletion = Deletion { room: room.into(), index, file, import, time_us: now_us(), is_edit: false };
        let keyring = self.require_keyring()?;
        // A full disk must not keep the user from deleting.
        keyring.cache(|data| data.deletions.push(deletion.clone()))?;
        let answer = match self.execute(&ChatOperation::HideMessage { room: room.into(), index }).await {
            Err(error) if error.is_rejection() => {
                keyring.cache(|data| data.deletions.retain(|other| *other != deletion))?;
                return Err(error);
            }
            done => done?.0,
        };
        let device = Device::for_session(self).await?;
        self.with_deadline(Box::pin(device.finish_deletion(self, &deletion))).await?;
        Ok(answer)
    }
}
