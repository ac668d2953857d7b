//! Rate-limits clients that resend requests which the replica already knows. A flood of duplicates
//! then delays only its own connections (P8).

use crate::sync::atomic::{AtomicUsize, Ordering};
use crate::sync::tasks::{OwnedSemaphorePermit, Semaphore};
use crate::sync::{Arc, Mutex, PoisonError};
use outvote_util::bounds::{Budget, Reservation, TokenBucket};
use std::time::{Duration, Instant};

/// The rate per second at which all connections together may resend pending requests beyond their
/// earned allowance. Each duplicate costs a few microseconds.
const REPEATS_PER_SECOND: u32 = 20_000;
/// The burst allowance for `REPEATS_PER_SECOND`, as a duration at the full rate.
const REPEATS_BURST: Duration = Duration::from_secs(1);
/// The corresponding rate for recently executed requests, whose duplicates have no effect. The
/// burst is as many requests as for pending ones. It covers users who reconnect, and first
/// transmissions that were overtaken by a copy sent through another replica.
const EXECUTED_PER_SECOND: u32 = 4_000;
/// The burst allowance for `EXECUTED_PER_SECOND`, as a duration at the full rate.
const EXECUTED_BURST: Duration = Duration::from_secs(5);
/// The maximum backlog of the shared buckets, so that closed connections do not keep delaying the
/// others.
const BACKLOG_MAX: Duration = Duration::from_secs(10);
/// The maximum number of duplicates of pending requests that throttled connections may have queued
/// for the core. This many cost the core roughly ten milliseconds. If the core gets little
/// processor time, the rate limit alone would let them pile up ahead of new requests.
const REPEATS_IN_FLIGHT: usize = 4_096;
/// The maximum number of concurrent outcome lookups for throttled connections.
const ANSWERS_AT_ONCE: usize = 256;
/// The maximum resend allowance that a connection can accumulate. It covers the requests that a few
/// thousand users behind one connection may have in flight when a leader fails.
const RESEND_CREDIT_MAX: usize = 65_536;

/// The shared rate limit for connections that resend more than they have earned. Many such
/// connections together cost the replica no more than one would, and each gets its turn. Pending
/// and executed requests have separate limits, so clients with pending requests never wait behind
/// those that resend executed ones.
#[derive(Clone, Debug)]
pub(crate) struct RepeatLimit {
    /// The token buckets for executed requests and for all other duplicates.
    buckets: Arc<Mutex<[TokenBucket; 2]>>,
    under_way: Arc<Semaphore>,
    answers: Budget,
}

/// The duplicates in one message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Repeated {
    /// The number of recently executed requests.
    pub(crate) executed: usize,
    /// The number of known pending requests, plus inquiries about a request's outcome.
    pub(crate) others: usize,
}

impl RepeatLimit {
    pub(crate) fn new(now: Instant) -> Self {
        let executed = TokenBucket::new(EXECUTED_PER_SECOND, EXECUTED_BURST, now);
        let others = TokenBucket::new(REPEATS_PER_SECOND, REPEATS_BURST, now);
        let buckets = Arc::new(Mutex::new([executed, others]));
        let under_way = Arc::new(Semaphore::new(REPEATS_IN_FLIGHT));
        Self { buckets, under_way, answers: Budget::new(ANSWERS_AT_ONCE) }
    }

    fn charge(&self, now: Instant, count: Repeated) -> Option<Duration> {
        // The buckets hold only times and counters, which are valid even if the mutex is poisoned.
        let [executed, others] = &mut *self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        let executed = executed.charge_shared(now, count.executed, BACKLOG_MAX);
        executed.max(others.charge_shared(now, count.others, BACKLOG_MAX))
    }
}

/// One connection's resend limit. The connection may immediately resend as many requests as it has
/// submitted new ones with valid signatures. Further duplicates are subject to the shared limit.
/// Resending is free for the sender, so connections that only resend must wait, while those that
/// bring real work must not (P9).
#[derive(Debug)]
pub(crate) struct Repeats {
    resend_credit: ResendCredit,
    line: RepeatLimit,
}

/// The number of resends that a connection has earned by sending valid signatures.
#[derive(Clone, Debug, Default)]
pub(crate) struct ResendCredit(Arc<AtomicUsize>);

impl ResendCredit {
    /// Credits `count` new requests with valid signatures.
    pub(crate) fn add(&self, count: usize) {
        // Concurrent calls may exceed the limit slightly, but later calls see that and add nothing.
        if self.0.load(Ordering::Relaxed) < RESEND_CREDIT_MAX {
            self.0.fetch_add(count, Ordering::Relaxed);
        }
    }

    /// Spends up to `count` earned resends, and returns how many were spent.
    fn take(&self, count: usize) -> usize {
        let rest = |resend_credit: usize| Some(resend_credit.saturating_sub(count));
        self.0.fetch_update(Ordering::Relaxed, Ordering::Relaxed, rest).unwrap_or_default().min(count)
    }
}

impl Repeats {
    /// Reserves an outcome lookup for a throttled connection. Without a reservation, the connection
    /// gets no response.
    pub(crate) fn answer(&self) -> Option<Reservation> {
        self.line.answers.take(1)
    }

    /// Waits for permits to queue `count` duplicates for the core, and returns them with the
    /// message's memory budget `room`. A connection that is not throttled (`wait` is `None`) needs
    /// no permits. A throttled connection releases `room` while it waits, so that new requests can
    /// use it, and reacquires it through `again`.
    pub(crate) async fn places<R>(
        &self,
        wait: Option<Duration>,
        count: usize,
        room: R,
        again: impl Future<Output = Option<R>>,
    ) -> Option<(R, Option<OwnedSemaphorePermit>)> {
        if wait.is_none() {
            return Some((room, None));
        }
        drop(room);
        let count = u32::try_from(count.min(REPEATS_IN_FLIGHT)).ok()?;
        let places = Arc::clone(&self.line.under_way).acquire_many_owned(count).await.ok()?;
        Some((again.await?, Some(places)))
    }

    /// Creates the resend limit of a new connection, which has earned nothing yet.
    pub(crate) fn new(line: &RepeatLimit) -> Self {
        Self { resend_credit: ResendCredit::default(), line: line.clone() }
    }

    pub(crate) fn resend_credit(&self) -> &ResendCredit {
        &self.resend_credit
    }

    /// Charges the duplicates, and returns how long to pause reading, if at all. The earned
    /// allowance is spent on pending requests first.
    pub(crate) fn charge(&self, now: Instant, count: Repeated) -> Option<Duration> {
        let resend_credit = self.resend_credit.take(count.executed + count.others);
        let others = count.others.saturating_sub(resend_credit);
        let executed = count.executed - resend_credit.saturating_sub(count.others);
        self.line.charge(now, Repeated { executed, others })
    }
}
