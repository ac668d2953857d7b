//! R17: a query's response, and each later change to it.

use crate::client::Client;
use crate::command::Command;
use crate::driver_watches::{Listening, WatchCommand};
use crate::error::ClientError;
use outvote_session::QueryResponse;
use outvote_types::client::{MAX_WATCHED_QUERY_BYTES, MAX_WATCHES};
use outvote_types::{Blob, Digest, Sequence};
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

/// The minimum interval between two queries of one watch.
const MIN_INTERVAL: Duration = Duration::from_millis(50);
/// The interval between queries after a failure, and while too few replicas are listening.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

static NEXT_ID: AtomicU64 = AtomicU64::new(0);

/// An error in a [`Watch`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WatchError {
    /// The client has too many watches. The watch ends.
    #[error("this client already has {MAX_WATCHES} watches. Drop some of them, or connect another client")]
    TooMany,
    /// The query is too long to be watched. The watch ends.
    #[error("a watched query may have at most {MAX_WATCHED_QUERY_BYTES} bytes. Make it shorter")]
    TooLong,
    /// The replicas have no room for the watch. It continues by asking once a second.
    #[error("the replicas have too many watches, so this one asks once a second. Use fewer watches")]
    ReplicasFull,
    /// A query failed. After [`ClientError::Deadline`] the watch continues, and otherwise it ends.
    #[error(transparent)]
    Client(#[from] ClientError),
}

type Step = Pin<Box<dyn Future<Output = (Option<Watcher>, Result<QueryResponse, WatchError>)> + Send>>;

/// The responses to one query: the current one, and then each one that differs from the last.
/// Create it with [`Client::watch`]. Dropping it ends the watch.
#[must_use = "a watch does nothing unless you call `next`"]
pub struct Watch(Option<Step>);

impl Client {
    /// Watches a query. The watch yields the current response, and then each changed one.
    ///
    /// Replicas send a hint when the response changes, and the client then runs
    /// [`query_latest`](Self::query_latest). Every response is therefore verified, and none is
    /// older than the one before. Changes that follow each other quickly may arrive as one, because
    /// a watch asks at most 20 times a second. It reconnects and follows membership changes by
    /// itself.
    ///
    /// A watch moves away from a replica that hangs. While too few replicas respond, it keeps
    /// yielding [`ClientError::Deadline`], which means that its last response may be stale.
    ///
    /// A client may have 1,024 watches, and a watched query may have 4 KiB.
    pub fn watch(&self, query: impl Into<Vec<u8>>) -> Watch {
        self.watch_after(query.into(), None)
    }

    /// Like [`watch`](Self::watch), but yields only a response that differs from `last`, and sends
    /// no query until then. This renews the watch of a query whose signature expires.
    #[doc(hidden)]
    pub fn watch_after(&self, query: Vec<u8>, last: Option<&QueryResponse>) -> Watch {
        let watcher = Watcher {
            client: self.clone(),
            id: NEXT_ID.fetch_add(1, Ordering::Relaxed),
            query,
            listening: None,
            known: last.map(|last| (last.answer.digest(), last.sequence)),
            ask_at: Instant::now(),
            is_due: last.is_none(),
            is_full_reported: false,
        };
        Watch(Some(watcher.step()))
    }
}

impl Watch {
    /// Waits for the next response. Returns `None` after an error that ends the watch. This method
    /// is cancel safe: cancelling it loses no response.
    pub async fn next(&mut self) -> Option<Result<QueryResponse, WatchError>> {
        poll_fn(|context| self.poll_next(context)).await
    }

    /// Polls for the next response, for use in a `Stream`.
    pub fn poll_next(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<QueryResponse, WatchError>>> {
        let Some(step) = &mut self.0 else { return Poll::Ready(None) };
        let (watcher, result) = ready!(step.as_mut().poll(context));
        self.0 = watcher.map(Watcher::step);
        Poll::Ready(Some(result))
    }
}

impl std::fmt::Debug for Watch {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Watch").finish_non_exhaustive()
    }
}

struct Watcher {
    client: Client,
    id: u64,
    query: Vec<u8>,
    /// The driver's news about this watch, once the driver has accepted it.
    listening: Option<watch::Receiver<Listening>>,
    /// The digest and the block of the last response.
    known: Option<(Digest, Sequence)>,
    /// The earliest time for the next query.
    ask_at: Instant,
    /// Whether the next query needs no hint.
    is_due: bool,
    is_full_reported: bool,
}

impl Watcher {
    fn step(mut self) -> Step {
        Box::pin(async move {
            let result = self.next_change().await;
            let continues = matches!(
                result,
                Ok(_) | Err(WatchError::ReplicasFull | WatchError::Client(ClientError::Deadline))
            );
            (continues.then_some(self), result)
        })
    }

    async fn next_change(&mut self) -> Result<QueryResponse, WatchError> {
        let id = self.id;
        if self.listening.is_none() {
            let query = Blob::new(self.client.wire_query(self.query.clone())?).ok_or(WatchError::TooLong)?;
            let opened =
                self.client.ask(|responder| Command::Watch(id, WatchCommand::Open { query, responder }));
            self.listening = Some(opened.await?.ok_or(WatchError::TooMany)?);
            if let Some((digest, sequence)) = self.known {
                self.listen(digest, sequence).await?;
            }
        }
        loop {
            if !self.is_due {
                self.wait_for_hint().await?;
            }
            sleep_until(self.ask_at).await;
            let asked_at = Instant::now();
            self.is_due = true;
            self.ask_at = asked_at + POLL_INTERVAL;
            // Only a linearizable query cannot go backwards. A liar could date any other response
            // too early, and then confirm an older one together with a replica that lags.
            let query = self.client.wire_query(self.query.clone())?;
            let answered = self
                .client
                .ask(|responder| Command::QueryLatest { query, is_eager: true, responder })
                .await?;
            self.is_due = false;
            self.ask_at = asked_at + MIN_INTERVAL;
            let digest = answered.answer.digest();
            self.listen(digest, answered.sequence).await?;
            if self.known.replace((digest, answered.sequence)).is_none_or(|(last, _)| last != digest) {
                return Ok(answered);
            }
        }
    }

    async fn listen(&mut self, known: Digest, min_sequence: Sequence) -> Result<(), ClientError> {
        let id = self.id;
        self.client
            .ask(|responder| Command::Watch(id, WatchCommand::Listen { known, min_sequence, responder }))
            .await
    }

    /// Waits until a replica sends a hint, or until it is time to ask without one.
    async fn wait_for_hint(&mut self) -> Result<(), WatchError> {
        let Some(listening) = &mut self.listening else { return Ok(()) };
        let poll_at = self.ask_at + POLL_INTERVAL;
        loop {
            let status = *listening.borrow_and_update();
            let changed = match status {
                Listening::Hinted => return Ok(()),
                Listening::Enough => listening.changed().await,
                Listening::Refused if !self.is_full_reported => {
                    self.is_full_reported = true;
                    return Err(WatchError::ReplicasFull);
                }
                Listening::TooFew | Listening::Refused => {
                    match timeout_at(poll_at, listening.changed()).await {
                        Ok(changed) => changed,
                        Err(_) => return Ok(()),
                    }
                }
            };
            changed.map_err(|_| ClientError::Closed)?;
        }
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        // Sending fails only if the client has already shut down.
        let _ = self.client.commands.send(Command::Watch(self.id, WatchCommand::Close));
    }
}
