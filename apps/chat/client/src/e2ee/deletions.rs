//! Deletes the file and the edits of a deleted message, which the replicas cannot find themselves.

use super::device::Device;
use super::key_sharing::DAY_US;
use crate::error::Error;
use crate::session::ChatSession;
use crate::store::Deletion;
use outvote_chat_core::view::EDITABLE_US;
use outvote_chat_core::{ChatOperation, Content, EntryView, MAX_PAGE};
use outvote_util::clock::now_us;

/// A deletion that has not been committed after this time is taken to be rejected.
const PENDING_US_MAX: u64 = 30 * DAY_US;

impl Device {
    /// Deletes what belongs to a message, if its own deletion is committed by now. The record of
    /// the deletion stays until then, and after a failure that may pass.
    pub(crate) async fn finish_deletion(
        &self,
        session: &ChatSession,
        deletion: &Deletion,
    ) -> Result<(), Error> {
        let finish = async {
            if deletion.is_edit {
                return Box::pin(self.erase_replaced(session, &deletion.room, deletion.index))
                    .await
                    .map(|()| true);
            }
            let after = Some(deletion.index.wrapping_sub(1));
            let (mut found, ..) = self.reader.stored_entries(&deletion.room, (None, after), 1).await?;
            let Some(message) = found.pop().filter(|entry| entry.index == deletion.index && entry.hidden)
            else {
                return Ok(now_us().abs_diff(deletion.time_us) > PENDING_US_MAX);
            };
            if self.keyring.is_encrypted(&deletion.room) {
                self.delete_edits(session, &deletion.room, &message).await?;
            }
            let Some(file) = deletion.file.read() else { return Ok(true) };
            let operation =
                ChatOperation::DropFile { room: deletion.room.clone(), author: message.key, file };
            match session.submit(None, &operation).await {
                // The file may have been deleted with another message that had it too.
                Err(error) if !error.has_code("no-such-file") => Err(error),
                _ => Ok(true),
            }
        };
        let finished: Result<bool, Error> = finish.await;
        if finished.as_ref().map_or_else(Error::is_rejection, |is_over| *is_over) {
            self.keyring.cache(|data| data.deletions.retain(|other| other != deletion))?;
        }
        finished.map(drop)
    }

    pub(super) async fn delete_edits(
        &self,
        session: &ChatSession,
        room: &str,
        message: &EntryView,
    ) -> Result<(), Error> {
        let mut after = message.index;
        loop {
            let (entries, ..) = self.reader.entries(room, (None, Some(after)), MAX_PAGE).await?;
            for entry in entries.iter().filter(|entry| entry.key == message.key) {
                if matches!(Content::read(&entry.content), Some(Content::Edit { index, .. }) if index == message.index)
                {
                    let operation = ChatOperation::HideMessage { room: room.into(), index: entry.index };
                    session.submit(None, &operation).await?;
                }
            }
            match entries.last() {
                // Later edits are invalid, so the search can stop there.
                Some(last) if last.time_us <= message.time_us.saturating_add(EDITABLE_US) => {
                    after = last.index
                }
                _ => return Ok(()),
            }
        }
    }
}
