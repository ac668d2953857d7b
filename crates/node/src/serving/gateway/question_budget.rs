//! Limits the memory used by clients' queries that the execution thread has not answered yet.

use outvote_bounds::{Budget, Share};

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
pub(crate) struct QuestionBudget {
    bytes: Budget,
    sessions: Budget,
}

impl Default for QuestionBudget {
    fn default() -> Self {
        Self { bytes: Budget::new(BYTES_MAX), sessions: Budget::new(SESSIONS_MAX) }
    }
}

impl QuestionBudget {
    /// Reserves budget for a query of `bytes` bytes until the returned share is dropped.
    pub(crate) fn take(&self, bytes: usize) -> Option<Share> {
        self.bytes.take(bytes + OVERHEAD_BYTES)
    }

    /// Reserves budget for one session lookup.
    pub(crate) fn take_session(&self) -> Option<Share> {
        self.sessions.take(1)
    }
}
