//! Limits the memory used by clients' queries that the execution thread has not answered yet.

use outvote_util::bounds::{Budget, Reservation};

/// The maximum bytes of unanswered queries. Half covers the ledger's own query queue, and half
/// covers queries that the execution thread has not received yet. It normally receives them at
/// once, but scanning a large state that is about to be replaced takes minutes, in which a thousand
/// connections could send gigabytes (B1).
const BYTES_MAX: usize = 128 << 20;
/// The approximate memory overhead of one query.
const OVERHEAD_BYTES: usize = 512;
/// The maximum number of unanswered session lookups. The ledger has a separate queue for these,
/// which is half this size.
const SESSIONS_MAX: usize = 131_072;

/// The budget that all clients' queries share. A query that does not fit is dropped, and the client
/// asks again.
#[derive(Debug)]
pub(crate) struct QueryBudget {
    bytes: Budget,
    sessions: Budget,
}

impl Default for QueryBudget {
    fn default() -> Self {
        Self { bytes: Budget::new(BYTES_MAX), sessions: Budget::new(SESSIONS_MAX) }
    }
}

impl QueryBudget {
    /// Reserves budget for a query of `bytes` bytes until the returned share is dropped.
    pub(crate) fn take(&self, bytes: usize) -> Option<Reservation> {
        self.bytes.take(bytes + OVERHEAD_BYTES)
    }

    /// Reserves budget for one session lookup.
    pub(crate) fn take_session(&self) -> Option<Reservation> {
        self.sessions.take(1)
    }
}

#[cfg(test)]
mod tests {
    use super::QueryBudget;
    use outvote_types::limits::MAX_QUERY_BYTES;

    // B1: hashing a large state can leave queries unprocessed for minutes, and a thousand
    // connections may have 64 queries each.
    // Faults: F-X13
    #[test]
    fn unprocessed_queries_use_bounded_memory() {
        let room = QueryBudget::default();
        let held: Vec<_> = (0..65_536).map_while(|_| room.take(MAX_QUERY_BYTES)).collect();
        assert!((1_024..4_096).contains(&held.len()), "{}", held.len());
        // Session lookups have another queue, which also keeps the lookups of clients that have
        // disconnected.
        let mut sessions: Vec<_> = (0..1_000_000).map_while(|_| room.take_session()).collect();
        assert!((65_536..500_000).contains(&sessions.len()), "{}", sessions.len());
        drop(held);
        sessions.pop();
        assert!(room.take(MAX_QUERY_BYTES).is_some(), "those that were answered leave theirs");
        assert!(room.take_session().is_some());
    }
}
