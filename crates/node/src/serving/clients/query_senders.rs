//! R14: remembers which connections have sent which requests with ordered queries, because only
//! those connections get the responses.
//!
//! Client connections are anonymous, so having the request is the only possible proof. No signature
//! is needed for it: a client that knows a query's bytes can also send that query itself.

use super::ConnectionId;
use outvote_types::{Digest, Request};
use outvote_util::bounds::RecentMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The minimum number of requests remembered. A client resends a request that has no outcome, and
/// is then remembered again.
const REMEMBERED: usize = 16_384;

type Senders = RecentMap<(ConnectionId, Digest), ()>;

#[derive(Debug)]
pub(crate) struct QuerySenders(Mutex<Senders>);

impl Default for QuerySenders {
    fn default() -> Self {
        Self(Mutex::new(RecentMap::new(REMEMBERED)))
    }
}

impl QuerySenders {
    fn senders(&self) -> MutexGuard<'_, Senders> {
        // Entries are added in single steps, so the table is valid even if the mutex is poisoned.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records those of the connection's requests that contain a query.
    pub(super) fn note(&self, id: ConnectionId, requests: &[Request]) {
        for request in requests {
            if request.body.operations.iter().any(|operation| operation.query) {
                let digest = request.digest();
                self.senders().insert((id, digest), ());
            }
        }
    }

    pub(super) fn has_sent(&self, id: ConnectionId, request: Digest) -> bool {
        self.senders().get(&(id, request)).is_some()
    }
}
