//! Holds the responses to queries that were sent before a command needed them, so that independent
//! queries share one round trip.
//!
//! The code that needs a response still calls [`Reader::query`], and verifies the response as
//! always. Each early response is used once, so a retry asks the replicas again.

use super::freshness::DualInstant;
use super::reader::Reader;
use outvote_chat_core::ChatQuestion;
use outvote_sdk::client::untyped::QueryResponse;
use outvote_sdk::protocol::WallTime;
use outvote_util::clock::now_us;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::oneshot;

/// An older response is not used. K4 has a shorter limit, which its own check enforces.
const LIFETIME: Duration = Duration::from_secs(30);

struct Expected {
    query: ChatQuestion,
    /// A time before the query was signed.
    since: DualInstant,
    response: oneshot::Receiver<QueryResponse>,
}

/// A query that has been announced, and that [`Reader::ask_early`] sends. If it is dropped instead,
/// the code that needs the response asks by itself.
pub(crate) struct EarlyQuery(ChatQuestion, oneshot::Sender<QueryResponse>);

/// A session's early responses, including those that have not arrived yet.
#[derive(Default)]
pub(crate) struct EarlyResponses(Mutex<Vec<Expected>>);

impl EarlyResponses {
    /// Announces those of these queries that have no early response yet. A query that will be
    /// needed twice must be listed twice.
    pub(crate) fn announce(&self, mut queries: Vec<ChatQuestion>) -> Vec<EarlyQuery> {
        let mut all = self.lock();
        for expected in all.iter() {
            if let Some(at) = queries.iter().position(|query| *query == expected.query) {
                queries.remove(at);
            }
        }
        let announce = |query: ChatQuestion| {
            let (sender, response) = oneshot::channel();
            all.push(Expected { query: query.clone(), since: DualInstant::now(), response });
            EarlyQuery(query, sender)
        };
        queries.into_iter().map(announce).collect()
    }

    /// K4: returns a time before which the next response to this query cannot have been requested.
    pub(crate) fn queried_at(&self, query: &ChatQuestion) -> DualInstant {
        let all = self.lock();
        all.iter().find(|one| one.query == *query).map_or_else(DualInstant::now, |one| one.since)
    }

    /// Returns true if a query of this kind has an early response.
    pub(crate) fn has(&self, is_kind: impl Fn(&ChatQuestion) -> bool) -> bool {
        self.lock().iter().any(|one| is_kind(&one.query))
    }

    /// Removes and returns an early response to this query.
    pub(super) async fn take(&self, query: &ChatQuestion) -> Option<QueryResponse> {
        let expected = {
            let mut all = self.lock();
            let at = all.iter().position(|one| one.query == *query)?;
            all.remove(at)
        };
        expected.response.await.ok()
    }

    /// Discards all responses, because the state may have changed since they were requested.
    pub(crate) fn discard(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Expected>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|one| one.since.is_within(LIFETIME));
        all
    }
}

impl Reader {
    /// Sends an announced query in the background.
    pub(crate) fn ask_early(&self, EarlyQuery(query, sender): EarlyQuery) {
        // Every rules version knows the unsigned form of `Rules`, which is the one that is needed.
        let signed = self.signed(&query, WallTime(now_us())).filter(|_| query != ChatQuestion::Rules {});
        let bytes = signed.unwrap_or(query).encode();
        let client = self.client.clone();
        tokio::spawn(async move {
            if let Ok(response) = client.query_stale(bytes).await {
                // Sending fails only if the response has been discarded.
                let _ = sender.send(response);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_sdk::protocol::BoundedVec;

    // K4
    #[tokio::test]
    async fn an_early_response_is_as_old_as_its_announcement_and_is_used_once() {
        let early = EarlyResponses::default();
        let query = ChatQuestion::Seals { rooms: BoundedVec::default() };
        assert_eq!(early.announce(vec![query.clone()]).len(), 1);
        let announced = early.lock()[0].since;
        assert_eq!(early.announce(vec![query.clone(), query.clone()]).len(), 1);
        assert_eq!(early.queried_at(&query), announced);
        assert!(early.take(&query).await.is_none(), "the query was dropped, and nobody waits for it");
        assert_eq!(early.lock().len(), 1);
        early.discard();
        assert!(early.lock().is_empty());
    }
}
