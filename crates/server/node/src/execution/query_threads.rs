//! The threads that answer queries on read views, while the execution thread goes on with blocks.
//!
//! The queue needs no limit of its own, because each query's callback holds a share of a bounded
//! budget (B1). The threads reach the database only through views, which can be closed, so a
//! stopping replica need not wait for a query that hangs.

use super::LookupCallback;
use super::fair_queue::{FairQueue, Source};
use super::slow_queries::SlowQueries;
use crate::process::{Clock, NodeError, ReplyPolicy, Supervisor, locked, lower_priority};
use outvote_ledger::{Application, Executor, ReadView, ReadyQuery};
use outvote_types::{Digest, Instant};
use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};

/// The number of threads. One connection may use all but one.
const THREADS: usize = 4;
/// B1: the maximum number of views that are kept for waiting queries.
const VIEWS_MAX: usize = 4;
/// A query that has waited for this many microseconds is dropped, and its client asks again.
const WAIT_MAX_US: u64 = 5_000_000;
/// B1: the view of a query that has run for this many microseconds is closed.
const RUN_MAX_US: u64 = 60_000_000;
/// The interval in microseconds at which those two limits are checked.
const CHECK_INTERVAL_US: u64 = 1_000_000;
const ADVICE: &str = "If the machine is not overloaded, make the query read fewer rows";

type Query = ReadyQuery<LookupCallback>;

struct Waiting {
    query: Query,
    /// R11: the state at which the query was due. If that view is gone, the latest one is used.
    view: Weak<ReadView>,
    since: Instant,
}

struct Running {
    source: Source,
    view: Arc<ReadView>,
    since: Instant,
}

struct State {
    queue: FairQueue<Waiting>,
    /// The latest views, oldest first. There are none while no query waits.
    views: VecDeque<Arc<ReadView>>,
    running: Vec<Running>,
    is_stopped: bool,
}

struct Shared {
    state: Mutex<State>,
    changed: Condvar,
    clock: Clock,
    policy: Arc<ReplyPolicy>,
    after_query: Box<dyn Fn() + Send + Sync>,
}

/// The execution thread's handle to the query threads. Dropping it stops them.
pub(crate) struct QueryThreads {
    shared: Arc<Shared>,
    /// When to call [`tick`](Self::tick).
    pub(super) wake_at: Option<Instant>,
}

impl QueryThreads {
    /// Starts the threads. Returns `None` if the application provides no copies for them.
    pub(crate) fn start(
        executor: &Executor,
        supervisor: &Supervisor,
        clock: Clock,
        policy: Arc<ReplyPolicy>,
        after_query: Box<dyn Fn() + Send + Sync>,
    ) -> Result<Option<Self>, NodeError> {
        let copies: Option<Vec<_>> = (0..THREADS).map(|_| executor.clone_for_queries()).collect();
        let Some(copies) = copies else { return Ok(None) };
        let queue = FairQueue::new(THREADS - 1);
        let state =
            Mutex::new(State { queue, views: VecDeque::new(), running: Vec::new(), is_stopped: false });
        let shared = Arc::new(Shared { state, changed: Condvar::new(), clock, policy, after_query });
        let threads = Self { shared, wake_at: None };
        for application in copies {
            let shared = Arc::clone(&threads.shared);
            supervisor.thread("queries", move || shared.run(&*application))?;
        }
        Ok(Some(threads))
    }

    /// Queues a query for `view`, which must show the executed state.
    pub(super) fn add(&mut self, now: Instant, query: Query, view: Arc<ReadView>) {
        let caller = query.reading.caller().map_or_else(|| Digest::of(&query.query).0, |caller| caller.0);
        let source = Source { connection: query.requester, caller };
        let mut state = locked(&self.shared.state);
        state.queue.add(source, Waiting { query, view: Arc::downgrade(&view), since: now });
        if !state.views.back().is_some_and(|latest| Arc::ptr_eq(latest, &view)) {
            state.views.push_back(view);
        }
        if state.views.len() > VIEWS_MAX {
            state.views.pop_front();
        }
        drop(state);
        self.shared.changed.notify_one();
        self.wake_at.get_or_insert(now.plus(CHECK_INTERVAL_US));
    }

    /// Gives up the queries that have waited or run for too long.
    pub(super) fn tick(&mut self, now: Instant) {
        if self.wake_at.is_none_or(|at| now < at) {
            return;
        }
        let mut state = locked(&self.shared.state);
        // The embedding program has no connection, and does not repeat its queries as clients do.
        let limit_us = |query: &Query| if query.requester.is_some() { WAIT_MAX_US } else { RUN_MAX_US };
        let expired = state.queue.expire(|waiting| now.since(waiting.since) >= limit_us(&waiting.query));
        state.release_views();
        for Running { view, since, .. } in &state.running {
            if now.since(*since) >= RUN_MAX_US && !view.is_closed() {
                view.close();
                tracing::error!(
                    "a query has run for a minute, and gets no response. If it hangs, it occupies one of the \
                     {THREADS} query threads until the replica restarts. Fix the application's `query`"
                );
            }
        }
        let is_busy = !state.queue.is_empty() || !state.running.is_empty();
        self.wake_at = is_busy.then(|| now.plus(CHECK_INTERVAL_US));
        // Dropping a callback takes other locks, and may sign responses.
        drop(state);
        drop(expired);
    }

    /// Gives up all queries, and releases the database.
    pub(super) fn cancel(&self) {
        let mut state = locked(&self.shared.state);
        let cancelled = state.queue.expire(|_| true);
        state.release_views();
        state.running.iter().for_each(|running| running.view.close());
        drop(state);
        drop(cancelled);
    }
}

impl Drop for QueryThreads {
    fn drop(&mut self) {
        locked(&self.shared.state).is_stopped = true;
        self.cancel();
        self.shared.changed.notify_all();
    }
}

impl State {
    fn release_views(&mut self) {
        if self.queue.is_empty() {
            self.views.clear();
        }
    }
}

impl Shared {
    /// Answers queries until the replica stops. A database error stops the replica (D20).
    fn run(&self, application: &dyn Application) -> Result<(), NodeError> {
        lower_priority();
        let mut slow = SlowQueries::default();
        while let Some((query, Running { source, view, since })) = self.next() {
            let found = view.answer(application, &query.query, &query.reading)?;
            slow.note(&query, since, self.clock.now(), ADVICE);
            // C4: a repair closes the views of the wrong state before it ends the divergence, so
            // check in this order.
            match found.filter(|_| !self.policy.is_diverged() && !view.is_closed()) {
                Some(found) => (query.to)(view.sequence(), found.into()),
                None => drop(query),
            }
            // The list must hold the last reference, so that `cancel` finds every open view.
            drop(view);
            (self.after_query)();
            let mut state = locked(&self.state);
            state.running.retain(|running| running.source != source);
            state.queue.finish(source, self.clock.now().since(since));
        }
        Ok(())
    }

    /// Waits for the next query. Returns `None` once the replica stops.
    fn next(&self) -> Option<(Query, Running)> {
        let mut state = locked(&self.state);
        while !state.is_stopped {
            if let Some(latest) = state.views.back().cloned()
                && let Some((source, Waiting { query, view, .. })) = state.queue.take()
            {
                let view = view.upgrade().unwrap_or(latest);
                let since = self.clock.now();
                state.running.push(Running { source, view: Arc::clone(&view), since });
                state.release_views();
                return Some((query, Running { source, view, since }));
            }
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        None
    }
}
