//! The methods of [`ChatClient`] for polls.

use super::chat_client::ChatClient;
use crate::error::Error;
use crate::{NewPoll, PollResult};
use outvote_chat_core::ChatOperation;

/// Tells that another user has voted, or has retracted a vote. [`ChatClient::poll`] returns the
/// result with that vote.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct VoteEvent {
    /// The [ID](crate::Room::id) of the poll's room.
    pub room_id: String,
    /// The vote's own position in the room, by which you can detect a repeated event.
    pub index: u64,
    /// The index of the poll's message.
    pub poll: u64,
    /// The voter's unique name.
    pub voter: String,
}

impl ChatClient {
    /// Opens a poll, and returns the index of its message. It waits like [`ChatClient::send`].
    ///
    /// Votes are not secret, and somebody with two user names votes twice.
    ///
    /// # Errors
    /// Fails like [`ChatClient::send`], if the poll or its deadline is invalid, or if the chat does
    /// not support polls yet.
    pub async fn open_poll(&self, room: &str, poll: &NewPoll) -> Result<u64, Error> {
        let session = &self.handle.session;
        let room = session.resolve_room_for_sending(room).await?;
        self.post(&session.compose_poll(room, poll).await?).await
    }

    /// Votes for the choice at this position of [`PollResult::choices`], which counts from 0. The
    /// vote replaces the user's earlier one. It waits like [`ChatClient::send`].
    ///
    /// # Errors
    /// Fails like [`ChatClient::poll`] and [`ChatClient::send`], or if there is no such choice.
    /// After the deadline, the [rejection code](Error::rejection_code) is `poll-closed`.
    pub async fn vote(&self, room: &str, poll: u64, choice: usize) -> Result<(), Error> {
        self.send_vote(room, poll, Some(choice)).await
    }

    /// Retracts the user's vote, which frees their place.
    ///
    /// # Errors
    /// Fails like [`ChatClient::vote`].
    pub async fn retract_vote(&self, room: &str, poll: u64) -> Result<(), Error> {
        self.send_vote(room, poll, None).await
    }

    /// Fetches and counts the votes of the poll whose message has this index.
    ///
    /// # Errors
    /// Fails if too few replicas respond, or with the [rejection code](Error::rejection_code)
    /// `no-such-poll` if the message is not a poll or was deleted.
    pub async fn poll(&self, room: &str, index: u64) -> Result<PollResult, Error> {
        let session = &self.handle.session;
        let room = session.resolve_room(room).await?;
        session.reader().await?.poll(&room, index).await.map_err(|error| self.handle.with_room_names(error))
    }

    async fn send_vote(&self, room: &str, poll: u64, choice: Option<usize>) -> Result<(), Error> {
        let result = self.poll(room, poll).await?;
        let room = self.handle.session.resolve_room(room).await?;
        self.post(&result.compose_vote(room, choice)?).await.map(drop)
    }

    async fn post(&self, operation: &ChatOperation) -> Result<u64, Error> {
        let sent = self.handle.session.send_through_queue(operation).await;
        sent.map_err(|error| self.handle.with_room_names(error))?.posted_index()
    }
}
