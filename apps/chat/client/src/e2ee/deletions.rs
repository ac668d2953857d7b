//! Deletes the file and the edits of a deleted message, which the replicas cannot find themselves.

use super::device::Device;
use super::key_sharing::DAY_US;
use crate::error::Error;
use crate::session::{ChatSession, unexpected_response};
use crate::store::Deletion;
use outvote_chat_core::import::DeletedImport;
use outvote_chat_core::view::EDITABLE_US;
use outvote_chat_core::{ChatOperation, Content, EntryView, MAX_PAGE};
use outvote_sdk::protocol::{Blob, BoundedVec};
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
            if let Some(file) = deletion.file.read() {
                let room = deletion.room.clone();
                match session.submit(None, &ChatOperation::DropFile { room, author: message.key, file }).await
                {
                    // The file may have been deleted with another message that had it too.
                    Err(error) if !error.has_code("no-such-file") => return Err(error),
                    _ => {}
                }
            }
            match Box::pin(self.record_deleted_import(session, deletion)).await {
                // Another member has replaced the room key at the same time.
                Err(error) if error.has_code("key-outdated") || error.has_code("roster-changed") => Ok(false),
                // A muted author can delete, but not write.
                Err(error) if !error.is_rejection() => Err(error),
                _ => Ok(true),
            }
        };
        let finished: Result<bool, Error> = finish.await;
        if finished.as_ref().map_or_else(Error::is_rejection, |is_over| *is_over) {
            self.keyring.cache(|data| data.deletions.retain(|other| other != deletion))?;
        }
        finished.map(drop)
    }

    /// G95: tells later imports from any directory that the message was deleted.
    async fn record_deleted_import(&self, session: &ChatSession, deletion: &Deletion) -> Result<(), Error> {
        let Some(record) = deletion.import.read::<DeletedImport>() else { return Ok(()) };
        let room = deletion.room.clone();
        let content = record.content(deletion.index);
        let sent = match self.key_state_for_writing(session, &room).await? {
            Some(state) => {
                self.post_encrypted(session, &self.make_usable(session, state).await?, &content).await
            }
            None => {
                let content = Blob::new(content).ok_or_else(unexpected_response)?;
                session
                    .submit(
                        None,
                        &ChatOperation::PostContent { room, notify: BoundedVec::default(), content },
                    )
                    .await
            }
        };
        sent.map(drop)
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
