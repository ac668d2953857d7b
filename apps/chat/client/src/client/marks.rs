//! The methods of [`ChatClient`] for read marks and typing.

use super::chat_client::ChatClient;
use crate::error::Error;
use crate::internal::Reading;
use outvote_chat_core::{PersonName, RoomSummary};

impl ChatClient {
    /// Tells a room's members that the user has read its messages up to and including `index`. It
    /// also ends the user's typing. Without this call, nobody learns what the user has read.
    ///
    /// A read mark costs no block. The call returns once the replicas have the mark, and sends at
    /// most five a second. If no replica responds, the background task sends the mark later. A mark
    /// that the replicas refuse is dropped.
    ///
    /// # Errors
    /// Fails if the user cannot read the room, or if too few replicas respond.
    pub async fn mark_read(&self, room: &str, index: u64) -> Result<(), Error> {
        let summary = self.summary(room).await?;
        let next = index.saturating_add(1).min(summary.next_index);
        self.handle.session.queue_mark(&summary.room, Reading { next, ..Reading::default() });
        // After a failure the mark stays queued for the background task.
        let _ = self.handle.session.flush_marks().await;
        Ok(())
    }

    /// Shows the user as typing for six seconds, or ends that. Repeat the call every four seconds
    /// while the work lasts. The background task sends it, at most once a second.
    ///
    /// # Errors
    /// Fails like [`ChatClient::mark_read`].
    pub async fn set_typing(&self, room: &str, is_typing: bool) -> Result<(), Error> {
        let summary = self.summary(room).await?;
        self.handle.session.queue_mark(&summary.room, Reading { is_typing, ..Reading::default() });
        Ok(())
    }

    /// Returns the unique names of the members who have read a message, apart from its author and
    /// this user. The list is empty if this user is not a member, or has switched read marks off.
    ///
    /// # Errors
    /// Fails if there is no such message, if too few replicas respond, or if the chat does not
    /// support read marks yet.
    pub async fn readers(&self, room: &str, index: u64) -> Result<Vec<String>, Error> {
        let session = &self.handle.session;
        let room = self.summary(room).await?.room;
        let message = session.reader().await?.message(&room, index).await?;
        Ok(names(session.room_marks(&room).await?.readers(index, &message.key, message.time_us)))
    }

    /// Returns the unique names of the other members who are typing in a room.
    ///
    /// # Errors
    /// Fails if too few replicas respond, or if the chat does not support read marks yet.
    pub async fn typists(&self, room: &str) -> Result<Vec<String>, Error> {
        let room = self.summary(room).await?.room;
        Ok(names(self.handle.session.room_marks(&room).await?.typists()))
    }

    async fn summary(&self, room: &str) -> Result<RoomSummary, Error> {
        let session = &self.handle.session;
        let room = session.resolve_room(room).await?;
        session.reader().await?.summary(&room).await.map_err(|error| self.handle.with_room_names(error))
    }
}

fn names(users: Vec<PersonName>) -> Vec<String> {
    users.into_iter().map(|user| user.name).collect()
}
