//! R17: follows the response to a signed query, without asking while nothing changes.

use super::reader::Reader;
use futures_util::future::select_all;
use outvote_chat_core::{ChatAnswer, ChatError, ChatQuestion};
use outvote_sdk::client::WatchError;
use outvote_sdk::client::untyped::{QueryResponse, Watch};
use outvote_sdk::protocol::WallTime;
use outvote_util::clock::now_us;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

/// How often a watch looks at its connections and at its age. This sends nothing.
const TICK: Duration = Duration::from_secs(1);
/// A query's signature expires after ten minutes, so its watch is replaced before that.
const RENEW_AFTER: Duration = Duration::from_mins(9);
/// How long a change waits for those that the same block has caused in other responses.
const SETTLE_TIME: Duration = Duration::from_millis(100);
/// How long after a change the caller looks once more.
const RECHECK_DELAY: Duration = Duration::from_secs(1);

/// A watch that renews its signature. A watch needs a quorum of replicas and a query that the
/// chat's rules know. Without those, this tells its caller at an interval to ask by itself.
pub(crate) struct WatchedQuery {
    reader: Reader,
    query: ChatQuestion,
    /// The mutex is never locked. It only makes this type `Sync`, which a watch is not.
    watch: Mutex<Option<Watch>>,
    last: Option<QueryResponse>,
    renew_at: Instant,
    tick_at: Instant,
    /// How far the local clock is behind the chat's time, or `None` if that must be asked.
    lag_us: Option<u64>,
    /// True from a failure of the watch until its next usable response.
    is_failing: bool,
    /// True if the watch must not start before the next tick.
    is_paused: bool,
    poll_interval: Duration,
    polled_at: Instant,
}

impl WatchedQuery {
    pub(crate) fn new(reader: &Reader, query: ChatQuestion, poll_interval: Duration) -> Self {
        let now = Instant::now();
        Self {
            reader: reader.clone(),
            query,
            watch: Mutex::default(),
            last: None,
            renew_at: now,
            tick_at: now + TICK,
            lag_us: Some(0),
            is_failing: false,
            is_paused: false,
            poll_interval,
            polled_at: now,
        }
    }

    /// Watches another query from now on.
    pub(crate) fn replace(&mut self, query: ChatQuestion) {
        self.query = query;
        self.stop();
    }

    /// Returns the current response, and on later calls waits for a different one. Returns `None`
    /// if the caller must use [`Reader::query`] instead, which also explains a rejection. This
    /// method is cancel safe.
    pub(crate) async fn next(&mut self) -> Option<ChatAnswer> {
        loop {
            if self.watch().is_none() && !self.is_paused {
                self.start().await;
            }
            let tick_at = self.tick_at;
            let result = match self.watch() {
                Some(watch) => timeout_at(tick_at, watch.next()).await.ok(),
                None => {
                    sleep_until(tick_at).await;
                    None
                }
            };
            match result {
                Some(Some(Ok(response))) => match ChatAnswer::parse(&response.answer) {
                    Err(ChatError::Refused { code, .. }) if code == "question-outdated" => {
                        self.lag_us = None;
                        self.is_paused = std::mem::replace(&mut self.is_failing, true);
                        self.stop();
                    }
                    parsed => return self.accept(response, parsed),
                },
                // The watch continues by asking once a second.
                Some(Some(Err(WatchError::ReplicasFull))) => {}
                Some(_) => {
                    self.is_failing = true;
                    self.is_paused = true;
                    self.stop();
                }
                None if self.on_tick() => return None,
                None => {}
            }
        }
    }

    fn accept(
        &mut self,
        response: QueryResponse,
        parsed: Result<ChatAnswer, ChatError>,
    ) -> Option<ChatAnswer> {
        self.reader.responses.note(response.sequence);
        self.last = Some(response);
        self.is_failing = match &parsed {
            Ok(_) => false,
            // Other rejections change when their reason does, as when the user joins the room.
            Err(ChatError::Refused { code, .. }) => matches!(code.as_str(), "bad-operation" | "ask-again"),
            Err(ChatError::Foreign(_)) => true,
        };
        parsed.ok().map(|answer| self.reader.with_verified_names(answer))
    }

    /// Returns true if it is time for the caller to ask by itself.
    fn on_tick(&mut self) -> bool {
        let now = Instant::now();
        self.tick_at = now + TICK;
        let reaches_quorum = self.reader.client.reaches_quorum();
        self.is_paused &= !reaches_quorum;
        if now >= self.renew_at && self.last.is_some() {
            *self.watch() = None;
        }
        let is_due = (self.is_failing || !reaches_quorum) && now >= self.polled_at + self.poll_interval;
        if is_due {
            self.polled_at = now;
        }
        is_due
    }

    async fn start(&mut self) {
        if self.lag_us.is_none() {
            let time = self.reader.time().await;
            self.lag_us = Some(time.map_or(0, |time| time.0.saturating_sub(now_us())));
        }
        let queried_at = WallTime(now_us().saturating_add(self.lag_us.unwrap_or(0)));
        let query = self.reader.signed(&self.query, queried_at).as_ref().unwrap_or(&self.query).encode();
        let watch = self.reader.client.watch_after(query, self.last.as_ref());
        *self.watch() = Some(watch);
        self.renew_at = Instant::now() + RENEW_AFTER;
    }

    /// Ends the watch, so that the next one begins with the current response.
    fn stop(&mut self) {
        *self.watch() = None;
        self.last = None;
    }

    fn watch(&mut self) -> &mut Option<Watch> {
        self.watch.get_mut().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Tells a long-running client when to repeat its queries.
#[doc(hidden)]
pub struct Changes {
    watches: Vec<WatchedQuery>,
    recheck_at: Option<Instant>,
}

impl Reader {
    /// Watches these queries. While no watch is possible, a change is assumed once in each
    /// `poll_interval`.
    #[doc(hidden)]
    pub fn changes(&self, queries: Vec<ChatQuestion>, poll_interval: Duration) -> Changes {
        let watches = queries.into_iter().map(|query| WatchedQuery::new(self, query, poll_interval));
        Changes { watches: watches.collect(), recheck_at: None }
    }
}

impl Changes {
    /// Waits until a response may have changed since the previous call. Each change is reported
    /// once more a second later, because a liar and a lagging replica could have hidden it from the
    /// caller's queries. This method is cancel safe.
    pub async fn changed(&mut self) {
        let is_change = match self.recheck_at {
            Some(at) => timeout_at(at, self.any()).await.unwrap_or(false),
            None => self.any().await,
        };
        self.recheck_at = is_change.then(|| Instant::now() + RECHECK_DELAY);
        for _ in 1..self.watches.len() {
            match timeout(SETTLE_TIME, self.any()).await {
                Ok(true) => self.recheck_at = Some(Instant::now() + RECHECK_DELAY),
                Ok(false) => {}
                Err(_) => break,
            }
        }
    }

    /// Waits for news of any watch, and returns true if it has a new response.
    async fn any(&mut self) -> bool {
        if self.watches.is_empty() {
            return std::future::pending().await;
        }
        select_all(self.watches.iter_mut().map(|watch| Box::pin(watch.next()))).await.0.is_some()
    }
}
