//! Queues peers' fetch requests that require disk reads. Each peer has its own queue, and the peer
//! that was served longest ago goes first. A peer that floods requests therefore delays no other
//! peer (B3, C10).

use outvote_ledger::CheckpointState;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Blob, Fetch, ReplicaId};
use std::collections::{BTreeMap, VecDeque};
use std::mem::discriminant;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The maximum number of queued requests per peer. A recovering replica requests this many
/// individual blocks at a time. Further requests are dropped, and the peer retries them.
const WAITING_PER_PEER_MAX: usize = 64;

/// A peer's fetch request.
pub(crate) enum PeerFetch {
    /// Committed blocks.
    Blocks(Fetch),
    /// A part of a checkpoint's state, starting after the key `after`.
    State { state: Arc<CheckpointState>, bucket: u8, after: Blob<MAX_KEY_BYTES> },
}

impl PeerFetch {
    /// Returns true if this request supersedes `other`. A peer requests only one block range and
    /// one part of the state at a time, so a new request means that it has abandoned the old one.
    fn replaces(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Blocks(new @ Fetch::Block { .. }), Self::Blocks(old)) => new == old,
            (Self::Blocks(new), Self::Blocks(old)) => discriminant(new) == discriminant(old),
            (Self::State { .. }, Self::State { .. }) => true,
            _ => false,
        }
    }
}

/// One peer's queued requests.
struct PeerQueue {
    waiting: VecDeque<PeerFetch>,
    /// The earliest time for the peer's next response, according to its rate limit.
    due: Instant,
}

#[derive(Default)]
struct PeerQueues {
    by_peer: BTreeMap<ReplicaId, PeerQueue>,
    is_over: bool,
}

impl PeerQueues {
    /// Returns the next peer to serve, and the earliest time at which it may be served.
    fn next(&self) -> Option<(Instant, ReplicaId)> {
        let waiting = self.by_peer.iter().filter(|(_, line)| !line.waiting.is_empty());
        waiting.map(|(peer, line)| (line.due, *peer)).min()
    }
}

/// The request queues of all peers, shared between the producers and the answer thread.
#[derive(Default)]
pub struct FetchQueues {
    lines: Mutex<PeerQueues>,
    not_empty: Condvar,
}

impl FetchQueues {
    fn lines(&self) -> MutexGuard<'_, PeerQueues> {
        // Requests are added and removed in single steps, so the queues are valid even if the mutex
        // is poisoned.
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Appends a request to its peer's queue, or replaces the queued request that it supersedes.
    pub(crate) fn ask(&self, from: ReplicaId, fetch: PeerFetch) {
        let mut lines = self.lines();
        if lines.is_over {
            return;
        }
        let line = lines.by_peer.entry(from);
        let line = line.or_insert_with(|| PeerQueue { waiting: VecDeque::new(), due: Instant::now() });
        if let Some(old) = line.waiting.iter_mut().find(|old| fetch.replaces(old)) {
            *old = fetch;
        } else if line.waiting.len() < WAITING_PER_PEER_MAX {
            line.waiting.push_back(fetch);
        }
        drop(lines);
        self.not_empty.notify_one();
    }

    /// Waits for the next request. Returns `None` after `end` has been called.
    pub(crate) fn next(&self) -> Option<(ReplicaId, PeerFetch)> {
        let mut lines = self.lines();
        loop {
            if lines.is_over {
                return None;
            }
            let now = Instant::now();
            match lines.next() {
                Some((due, peer)) if due <= now => {
                    let fetch = lines.by_peer.get_mut(&peer).and_then(|line| line.waiting.pop_front());
                    return fetch.map(|fetch| (peer, fetch));
                }
                Some((due, _)) => {
                    let waited = self.not_empty.wait_timeout(lines, due - now);
                    lines = waited.unwrap_or_else(PoisonError::into_inner).0;
                }
                None => lines = self.not_empty.wait(lines).unwrap_or_else(PoisonError::into_inner),
            }
        }
    }

    /// Records that `peer` was served, and delays its next response by `pause`.
    pub(crate) fn answered(&self, peer: ReplicaId, pause: Duration) {
        if let Some(line) = self.lines().by_peer.get_mut(&peer) {
            line.due = Instant::now() + pause;
        }
    }

    /// Closes the queues and drops all requests, which releases their database snapshots.
    pub fn end(&self) {
        let mut lines = self.lines();
        lines.is_over = true;
        lines.by_peer.clear();
        drop(lines);
        self.not_empty.notify_all();
    }
}
