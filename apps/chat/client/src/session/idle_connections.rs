//! Keeps connections between calls, because a handshake costs more than most responses.

use outvote_sdk::committee::ReplicaId;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// An older connection is not used again, because the network may have dropped it without notice.
const IDLE_MAX: Duration = Duration::from_secs(2);

/// At most one connection to each replica. A caller takes it, and puts it back only after a
/// response, so that a late response is never mistaken for that of the next call.
pub(crate) struct IdleConnections<C>(Mutex<BTreeMap<ReplicaId, (C, Instant)>>);

impl<C> IdleConnections<C> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    pub(crate) fn take(&self, replica: ReplicaId, now: Instant) -> Option<C> {
        let (connection, since) = self.lock().remove(&replica)?;
        (now.saturating_duration_since(since) <= IDLE_MAX).then_some(connection)
    }

    pub(crate) fn put(&self, replica: ReplicaId, connection: C, now: Instant) {
        self.lock().insert(replica, (connection, now));
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<ReplicaId, (C, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_in_quick_succession_open_one_connection_to_each_replica() {
        let idle = IdleConnections::new();
        let mut now = Instant::now();
        let mut opened = 0;
        for replica in [ReplicaId(0), ReplicaId(1)].into_iter().cycle().take(100) {
            let kept = idle.take(replica, now);
            opened += usize::from(kept.is_none());
            assert_eq!(kept.unwrap_or(replica), replica);
            assert_eq!(idle.take(replica, now), None, "two calls never share a connection");
            idle.put(replica, replica, now);
            now += IDLE_MAX / 4;
        }
        assert_eq!(opened, 2);
        assert_eq!(idle.take(ReplicaId(0), now + IDLE_MAX), None);
    }
}
