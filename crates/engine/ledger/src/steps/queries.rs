//! The query queue. A query waits until the state that it asks for has been reached, and then for
//! its turn, because executing blocks takes priority.

use outvote_types::{Instant, PublicKey, Sequence};
use std::collections::{BTreeMap, VecDeque};

/// Maximum number of queued queries.
const QUEUED_QUERIES_MAX: usize = 4096;
/// Maximum total size of the queued queries in bytes.
const WAITING_BYTES_MAX: usize = 64 << 20;
/// Maximum number of session lookups, which have a separate queue. This allows for everything that
/// a thousand clients may have in flight.
const WAITING_SESSIONS_MAX: usize = 65_536;
/// The maximum time in microseconds that a query stays queued. It is then dropped, and its client
/// retries.
const QUEUE_TIMEOUT_US: u64 = 5_000_000;
/// The approximate time in microseconds spent answering queries between two pauses. A block is not
/// delayed by queries for much longer than this.
const WORK_US: u64 = 1_000;
/// The length of a pause as a multiple of the time spent answering. Pauses only apply while blocks
/// are being executed.
const PAUSE_FACTOR: u64 = 3;

struct Query<T> {
    text: Vec<u8>,
    to: T,
    asked_at: Instant,
}

struct SessionLookup<T> {
    key: PublicKey,
    to: T,
    asked_at: Instant,
}

/// The sort key of a queued query: the block that it waits for (0 once that is executed), its
/// client's round-robin turn, and its arrival number.
type QueueKey = (Sequence, u64, u64);

/// The queued queries, in the order in which they will be answered. Each has a recipient of type
/// `T`, which is dropped if the query is never answered.
pub struct QueryQueue<T> {
    /// The queued session lookups. They take priority over queries, because they are cheap and a
    /// user's writes wait for them.
    sessions: VecDeque<SessionLookup<T>>,
    queries: BTreeMap<QueueKey, Query<T>>,
    /// The number of queries added so far.
    count: u64,
    /// The highest round-robin turn that has been served.
    turn: u64,
    /// The last turn assigned to each client.
    turns: BTreeMap<u64, u64>,
    bytes: usize,
    /// A lower bound on the arrival time of all queued queries.
    oldest: Option<Instant>,
    /// The time in microseconds spent answering since the last pause.
    worked_us: u64,
    paused_until: Instant,
}

impl<T> Default for QueryQueue<T> {
    fn default() -> Self {
        Self {
            sessions: VecDeque::new(),
            queries: BTreeMap::new(),
            count: 0,
            turn: 0,
            turns: BTreeMap::new(),
            bytes: 0,
            oldest: None,
            worked_us: 0,
            paused_until: Instant(0),
        }
    }
}

impl<T> QueryQueue<T> {
    /// Queues a query until block `sequence`, which may already be executed, has been reached.
    /// Drops the query if the queue is full. Each client gets one answer per round, and a query
    /// without a `requester` joins the next round.
    pub fn add(&mut self, now: Instant, requester: Option<u64>, sequence: Sequence, text: Vec<u8>, to: T) {
        // B1: the queue is limited by count and by size.
        while self.queries.len() >= QUEUED_QUERIES_MAX || self.bytes + text.len() > WAITING_BYTES_MAX {
            // B3: evict queries that wait for a later block first. Otherwise an attacker could fill
            // the queue with queries for a block that never arrives.
            let later = self.queries.last_entry().filter(|last| last.key().0 > sequence);
            let Some(later) = later else { return };
            self.bytes -= later.remove().text.len();
        }
        self.count += 1;
        self.bytes += text.len();
        self.oldest.get_or_insert(now);
        let turn = self.next_turn_of(requester);
        self.queries.insert((sequence, turn, self.count), Query { text, to, asked_at: now });
    }

    /// B3: assigns a query its round-robin turn. A client with many queries waits behind the other
    /// clients' next query, and a new client waits behind those already in the current round.
    fn next_turn_of(&mut self, requester: Option<u64>) -> u64 {
        let next = self.turn + 1;
        let Some(requester) = requester else { return next };
        // B1: limit the size of this table. A client that is forgotten only gains a turn or two.
        if self.turns.len() >= QUEUED_QUERIES_MAX {
            self.turns.clear();
        }
        let last = self.turns.entry(requester).or_default();
        *last = next.max(*last + 1);
        *last
    }

    /// Queues a session lookup, or drops it if the queue is full.
    pub fn add_session(&mut self, now: Instant, key: PublicKey, to: T) {
        // B1: the queue has a fixed limit.
        if self.sessions.len() < WAITING_SESSIONS_MAX {
            self.sessions.push_back(SessionLookup { key, to, asked_at: now });
        }
    }

    /// Returns the earliest time at which the next query may be answered, or `None` if all queued
    /// queries are waiting for a later block.
    #[must_use]
    pub fn next_turn(&self, executed: Sequence) -> Option<Instant> {
        let is_due = !self.sessions.is_empty() || self.is_answerable(executed);
        is_due.then_some(self.paused_until)
    }

    /// Returns true if some query's block has been executed.
    fn is_answerable(&self, executed: Sequence) -> bool {
        self.queries.first_key_value().is_some_and(|((sequence, ..), _)| *sequence <= executed)
    }

    /// Requeues the queries whose block has been executed, so that they are ordered only by their
    /// turn.
    fn requeue_answerable(&mut self, executed: Sequence) {
        while let Some(ready) = self.first_later().filter(|place| place.0 <= executed)
            && let Some(query) = self.queries.remove(&ready)
        {
            self.queries.insert((Sequence(0), ready.1, ready.2), query);
        }
    }

    fn first_later(&self) -> Option<QueueKey> {
        self.queries.range((Sequence(1), 0, 0)..).next().map(|(place, _)| *place)
    }

    pub(super) fn has_sessions(&self) -> bool {
        !self.sessions.is_empty()
    }

    /// Takes the next session lookup, unless answering is paused. Call this before [`Self::take`].
    pub fn take_session(&mut self, now: Instant) -> Option<(PublicKey, T)> {
        if self.paused_until > now {
            return None;
        }
        self.sessions.pop_front().map(|query| (query.key, query.to))
    }

    /// Takes the next query whose block has been executed, unless answering is paused.
    pub fn take(&mut self, now: Instant, executed: Sequence) -> Option<(Vec<u8>, T)> {
        if self.paused_until > now || !self.is_answerable(executed) {
            return None;
        }
        self.requeue_answerable(executed);
        let ((_, turn, _), Query { text, to, .. }) = self.queries.pop_first()?;
        self.turn = self.turn.max(turn);
        self.bytes -= text.len();
        if self.queries.is_empty() {
            self.oldest = None;
        }
        Some((text, to))
    }

    /// Records that answering a query took `took_us` microseconds. B3: if the replica was busy
    /// executing blocks, queries are throttled to a quarter of the time.
    pub fn answered(&mut self, now: Instant, took_us: u64, was_at_work: bool) {
        self.worked_us += took_us;
        if self.worked_us >= WORK_US {
            self.paused_until = if was_at_work { now.plus(self.worked_us * PAUSE_FACTOR) } else { now };
            self.worked_us = 0;
        }
    }

    /// Returns the earliest time at which a queued query may expire.
    #[must_use]
    pub fn next_expiry(&self) -> Option<Instant> {
        let session = self.sessions.front().map(|query| query.asked_at);
        self.oldest.into_iter().chain(session).min().map(|oldest| oldest.plus(QUEUE_TIMEOUT_US))
    }

    /// Drops the queries that have been queued for too long.
    pub fn expire(&mut self, now: Instant) {
        if self.next_expiry().is_none_or(|at| at > now) {
            return;
        }
        let is_old = |asked_at: Instant| asked_at.plus(QUEUE_TIMEOUT_US) <= now;
        while self.sessions.pop_front_if(|query| is_old(query.asked_at)).is_some() {}
        for (_, query) in self.queries.extract_if(.., |_, query| is_old(query.asked_at)) {
            self.bytes -= query.text.len();
        }
        self.oldest = self.queries.values().map(|query| query.asked_at).min();
    }
}
