//! Keeps requests that were ordered too early and found no room among the held requests, and hands
//! them back to consensus when their turn comes (P13).
//!
//! Held requests (E3) are replicated state and are never evicted, so a few sessions can take their
//! space for good. This buffer is local to one replica and affects no result. It can therefore drop
//! its oldest requests, and no session can occupy it.

use crate::error::ExecutionError;
use crate::execution::Executor;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Block, Nonce, PublicKey, Request};
use std::collections::BTreeMap;

/// The maximum total size of the buffered requests in bytes (B1).
pub const MAX_EARLY_BYTES: usize = 16 << 20;
/// The extra bytes charged for each request and each operation, which approximate their overhead in
/// memory.
const OVERHEAD_BYTES: usize = 256;

/// A request's session and nonce.
type RequestKey = (PublicKey, Nonce);

/// The buffered requests.
#[derive(Default)]
pub(super) struct EarlyRequests {
    /// Each request with its key in `arrivals`.
    requests: BTreeMap<RequestKey, (u64, Request)>,
    /// The requests in the order in which they were added.
    arrivals: BTreeMap<u64, RequestKey>,
    bytes: usize,
}

fn cost(request: &Request) -> usize {
    request.encoded_bytes() + OVERHEAD_BYTES * (1 + request.body.operations.len())
}

impl EarlyRequests {
    /// Buffers the early requests of a block that `executor` has just executed, given those that
    /// were deferred. Returns the requests whose turn has come, one list per session.
    pub(super) fn on_executed(
        &mut self,
        executor: &Executor,
        block: &Block,
        put_off: &[RequestKey],
    ) -> Result<Vec<Vec<Request>>, ExecutionError> {
        if (put_off.is_empty() && self.requests.is_empty()) || injected_bugs::is_on(Bug::EarlyRequestsDropped)
        {
            return Ok(Vec::new());
        }
        let mut put_off = put_off.to_vec();
        put_off.sort_unstable();
        // The next nonce of each session in the block that has early requests.
        let mut turns = BTreeMap::new();
        for request in block.batches.iter().flat_map(|batch| batch.requests.iter()) {
            let session = request.body.session;
            let nonce = request.body.nonce;
            // A session's first request is never early. If it was deferred by the rate limit (E9),
            // ordering it again at once would not help.
            let is_early = nonce.0 > 1 && put_off.binary_search(&(session, nonce)).is_ok();
            if !is_early && self.lowest(session).is_none() {
                continue;
            }
            let next = match turns.get(&session) {
                Some(next) => *next,
                None => executor.session(&session)?.next,
            };
            turns.insert(session, next);
            if is_early && nonce.since(next) <= NONCE_WINDOW {
                self.add(request);
            }
        }
        let due = turns.into_iter().map(|(session, next)| self.take_due(session, next));
        Ok(due.filter(|requests| !requests.is_empty()).collect())
    }

    /// Adds a request unless its nonce is taken, and drops the oldest ones beyond the limit.
    fn add(&mut self, request: &Request) {
        let key = (request.body.session, request.body.nonce);
        if self.requests.contains_key(&key) {
            return;
        }
        let arrival = self.arrivals.last_key_value().map_or(0, |(last, _)| last + 1);
        self.arrivals.insert(arrival, key);
        self.requests.insert(key, (arrival, request.clone()));
        self.bytes += cost(request);
        while self.bytes > MAX_EARLY_BYTES
            && let Some((_, oldest)) = self.arrivals.pop_first()
        {
            self.remove(oldest);
        }
    }

    fn remove(&mut self, key: RequestKey) -> Option<Request> {
        let (arrival, request) = self.requests.remove(&key)?;
        self.arrivals.remove(&arrival);
        self.bytes -= cost(&request);
        Some(request)
    }

    /// Returns the lowest nonce among the session's buffered requests.
    fn lowest(&self, session: PublicKey) -> Option<Nonce> {
        let mut own = self.requests.range((session, Nonce(0))..=(session, Nonce(u64::MAX)));
        own.next().map(|((_, nonce), _)| *nonce)
    }

    /// Removes and returns the session's requests from `next` up to the first gap. Requests whose
    /// nonce has been used in the meantime are dropped.
    fn take_due(&mut self, session: PublicKey, mut next: Nonce) -> Vec<Request> {
        let mut due = Vec::new();
        while let Some(nonce) = self.lowest(session).filter(|nonce| *nonce <= next) {
            let request = self.remove((session, nonce));
            if nonce == next {
                due.extend(request);
                next = next.next();
            }
        }
        due
    }
}
