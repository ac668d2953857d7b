//! Sends the queries and operations for polls and profiles, which rules version 10 introduced.

use super::chat_session::ChatSession;
use super::reader::{MAX_ATTEMPTS, QUERY_RETRY_DELAY, Reader};
use super::responses::{
    INVITATION_NEEDED, chat_error, invitation_required, too_busy, unexpected_response, upgrade_required,
};
use crate::error::Error;
use outvote_chat_core::sealed::primitives;
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_client::RequestId;
use outvote_client_dir::clock::now_us;
use outvote_client_dir::connection::settled;
use outvote_crypto::KeyPair;
use outvote_types::WallTime;
use std::sync::Arc;

/// The first rules version with polls and profiles.
const POLL_RULES: u16 = 10;

impl Reader {
    /// Sends a query, and returns the response on which `f + 1` replicas agreed. It is at least as
    /// recent as every earlier response to this client.
    pub(crate) async fn query_as_user(&self, query: &ChatQuestion) -> Result<ChatAnswer, Error> {
        // A chat that needs no invitation accepts any key, so a reader without a user makes one up.
        let keys = self.keys.clone().unwrap_or_else(|| Arc::new(KeyPair::from_seed(primitives::random())));
        let mut queried_at = WallTime(now_us());
        for _ in 0..MAX_ATTEMPTS {
            let signed = query.signed(&*keys, &self.clients, queried_at);
            let response = self.client.query_stale(signed.encode()).await?;
            self.responses.note(response.sequence);
            let error = match ChatAnswer::parse(&response.answer) {
                Ok(answer) => return Ok(answer),
                Err(error) => chat_error(error),
            };
            match error.rejection_code() {
                Some("ask-again") => tokio::time::sleep(QUERY_RETRY_DELAY).await,
                // The local clock is behind, so sign with the chat's time instead.
                Some("question-outdated") => queried_at = self.time().await?,
                Some("bad-operation") => return Err(upgrade_required()),
                Some(INVITATION_NEEDED) => return Err(invitation_required()),
                _ => return Err(error),
            }
        }
        Err(too_busy())
    }

    /// Fails unless the chat's rules version has polls and profiles.
    pub(crate) async fn require_polls_and_profiles(&self) -> Result<(), Error> {
        if self.rules().await? >= POLL_RULES { Ok(()) } else { Err(upgrade_required()) }
    }
}

impl ChatSession {
    /// Passes an operation to the outbox, and waits for the result without a deadline.
    pub(crate) async fn submit_as_user(
        &self,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, RequestId), Error> {
        let finished = self.sender()?.submit_by(None, operation.encode()).await.and_then(settled);
        let (request_id, committed) = finished.map_err(|error| self.explain(error.into()))?;
        let answer = committed.answer().ok_or_else(unexpected_response)?;
        Ok((ChatAnswer::parse(answer).map_err(chat_error)?, request_id))
    }
}
