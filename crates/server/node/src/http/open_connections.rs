//! Tracks the connections that hold a slot. When all slots are taken, idle connections are evicted
//! first.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use tokio::task::AbortHandle;

/// The total number of requests on all connections. It serves as a logical clock to find the
/// connection that has been idle longest.
static REQUESTS: AtomicU64 = AtomicU64::new(0);

/// Tracks the requests on one connection.
#[derive(Debug, Default)]
pub(crate) struct RequestActivity {
    /// The global number of the connection's latest request, or 0 before its first request.
    latest: AtomicU64,
    /// Each request in progress holds a clone, so the reference count shows whether the connection
    /// is idle.
    under_way: Arc<()>,
}

impl RequestActivity {
    /// Marks a request as in progress until the returned guard is dropped.
    pub(crate) fn begin(&self) -> Arc<()> {
        self.latest.store(REQUESTS.fetch_add(1, Ordering::Relaxed) + 1, Ordering::Relaxed);
        Arc::clone(&self.under_way)
    }

    /// Returns true if the connection has received at least one request.
    pub(crate) fn has_begun(&self) -> bool {
        self.latest.load(Ordering::Relaxed) > 0
    }

    /// Returns the number of the latest request, or `None` if a request is in progress.
    fn idle_since(&self) -> Option<u64> {
        (Arc::strong_count(&self.under_way) == 1).then(|| self.latest.load(Ordering::Relaxed))
    }
}

/// A handle with which a connection can be evicted.
#[derive(Clone)]
pub(crate) struct OpenConnection {
    task: AbortHandle,
    place: Weak<()>,
    activity: Arc<RequestActivity>,
}

impl OpenConnection {
    /// Creates the handle. `place` stays alive until the connection releases its slot.
    pub(crate) fn new(task: AbortHandle, place: Weak<()>, activity: Arc<RequestActivity>) -> Self {
        Self { task, place, activity }
    }

    /// Returns true if the connection still holds its slot. The task's status cannot be used for
    /// this, because the task ends slightly later, when another connection may already have the
    /// slot.
    fn holds_slot(&self) -> bool {
        self.place.strong_count() > 0
    }
}

/// The open connections, oldest first.
#[derive(Default)]
pub(crate) struct OpenConnections(Vec<OpenConnection>);

impl OpenConnections {
    /// Registers a new connection.
    pub(crate) fn add(&mut self, connection: OpenConnection) {
        self.count();
        self.0.push(connection);
    }

    /// Removes closed connections, and returns the number that still hold a slot.
    pub(crate) fn count(&mut self) -> usize {
        self.0.retain(OpenConnection::holds_slot);
        self.0.len()
    }

    /// Aborts the oldest connection, whose slot becomes free shortly. Returns false if there are no
    /// connections.
    pub(crate) fn dismiss_oldest(&mut self) -> bool {
        let is_any = self.count() > 0;
        if is_any {
            self.0.remove(0).task.abort();
        }
        is_any
    }

    /// Aborts the connection that has been idle longest, preferring those that never sent a
    /// request. Returns false if no connection is idle.
    pub(crate) fn dismiss_idle(&mut self) -> bool {
        self.dismiss_idle_since(0)
    }

    /// Like `dismiss_idle`, but spares the connections that have not sent their first request.
    pub(crate) fn dismiss_between_requests(&mut self) -> bool {
        self.dismiss_idle_since(1)
    }

    /// Considers only idle connections whose latest request has at least the number `earliest`.
    fn dismiss_idle_since(&mut self, earliest: u64) -> bool {
        self.count();
        let idle = self.0.iter().enumerate().filter_map(|(at, item)| Some((item.activity.idle_since()?, at)));
        let longest = idle.filter(|(since, _)| *since >= earliest).min().map(|(_, at)| self.0.remove(at));
        longest.inspect(|item| item.task.abort()).is_some()
    }
}

#[cfg(test)]
mod tests {
    use crate::http::connection_permits::{CONNECTIONS_MAX, ConnectionPermits};
    use std::net::IpAddr;
    use tokio::task::JoinHandle;

    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Activity {
        Handshake,
        BetweenRequests,
        Busy,
    }

    /// Simulates a connection. Returns its task, or `None` if it only got a slot for health checks.
    async fn connect(
        slots: &mut ConnectionPermits,
        client: u8,
        activity: Activity,
    ) -> Option<JoinHandle<()>> {
        let (permit, caller) = slots.take(IpAddr::from([192, 0, 2, client])).await;
        if caller.is_health_only {
            return None;
        }
        let request = (activity != Activity::Handshake).then(|| caller.activity.begin());
        let held = (permit, request.filter(|_| activity == Activity::Busy));
        let task = tokio::spawn(async move {
            let _held = held;
            std::future::pending().await
        });
        slots.add(task.abort_handle(), &caller);
        Some(task)
    }

    // B1
    #[tokio::test]
    async fn three_addresses_that_keep_connecting_abort_no_handshake_of_other_clients() {
        for activity in [Activity::Handshake, Activity::BetweenRequests, Activity::Busy] {
            let mut slots = ConnectionPermits::default();
            let mut handshakes = Vec::new();
            for client in 10..13 {
                for flooder in (0..3).cycle().take(CONNECTIONS_MAX) {
                    connect(&mut slots, flooder, activity).await;
                }
                handshakes
                    .push(connect(&mut slots, client, Activity::Handshake).await.expect("a slot is freed"));
            }
            assert!(!handshakes.iter().any(JoinHandle::is_finished), "{activity:?}");
        }
    }

    #[tokio::test]
    async fn an_unused_connection_is_evicted_before_a_busy_one() {
        let mut slots = ConnectionPermits::default();
        let mut busy = Vec::new();
        let unused = connect(&mut slots, 10, Activity::BetweenRequests).await.unwrap();
        for client in (0..3).cycle().take(CONNECTIONS_MAX - 1) {
            busy.push(connect(&mut slots, client, Activity::Busy).await.unwrap());
        }
        connect(&mut slots, 11, Activity::Handshake).await.unwrap();
        assert!(unused.is_finished() && !busy.iter().any(JoinHandle::is_finished));
    }
}
