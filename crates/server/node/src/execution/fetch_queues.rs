//! Queues peers' fetch requests that require disk reads. Each peer has its own queue, and the peer
//! that was served longest ago goes first. A peer that floods requests therefore delays no other
//! peer (B3, C10).

use outvote_ledger::CheckpointState;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Blob, Fetch, ReplicaId};
use std::collections::{BTreeMap, VecDeque};
use std::mem::discriminant;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

/// The maximum number of queued requests per peer. A recovering replica requests this many
/// individual blocks at a time. Further requests are dropped, and the peer retries them.
const WAITING_PER_PEER_MAX: usize = 64;

/// A peer's fetch request.
pub(crate) enum PeerFetch {
    /// Committed blocks.
    Blocks(Fetch),
    /// A part of a checkpoint's state, starting after the key `after`.
    /// C24: a waiting request must not keep the snapshot open.
    State { state: Weak<CheckpointState>, bucket: u8, after: Blob<MAX_KEY_BYTES> },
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
pub(crate) struct FetchQueues {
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
    pub(crate) fn end(&self) {
        let mut lines = self.lines();
        lines.is_over = true;
        lines.by_peer.clear();
        drop(lines);
        self.not_empty.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::{FetchQueues, PeerFetch};
    use outvote_types::{Digest, Fetch, ReplicaId, Sequence};
    use std::sync::Arc;
    use std::sync::mpsc::channel;
    use std::thread;
    use std::time::Duration;

    const GREEDY: ReplicaId = ReplicaId(3);
    const LAGGARD: ReplicaId = ReplicaId(2);

    fn block(number: u64) -> PeerFetch {
        PeerFetch::Blocks(Fetch::Block { id: Digest::of(&number.to_le_bytes()), replica: GREEDY })
    }

    fn range(first: u64) -> PeerFetch {
        PeerFetch::Blocks(Fetch::Range {
            first: Sequence(first),
            last: Sequence(first + 63),
            replica: LAGGARD,
        })
    }

    /// The next fetch, answered immediately.
    fn answer(fetches: &FetchQueues, rests: Duration) -> (ReplicaId, Option<Sequence>) {
        let (peer, fetch) = fetches.next().unwrap();
        fetches.answered(peer, rests);
        match fetch {
            PeerFetch::Blocks(Fetch::Range { first, .. }) => (peer, Some(first)),
            _ => (peer, None),
        }
    }

    // B3, C10: a peer that asks for everything delays only itself.
    // Faults: F-R18
    #[test]
    fn a_peer_that_fetches_constantly_is_served_in_turn_with_the_others() {
        let fetches = FetchQueues::default();
        (0..1_000).for_each(|number| fetches.ask(GREEDY, block(number)));
        fetches.ask(LAGGARD, range(1));
        let first = [answer(&fetches, Duration::ZERO), answer(&fetches, Duration::ZERO)];
        assert!(first.contains(&(LAGGARD, Some(Sequence(1)))), "{first:?}");
        // What it got is paid for in time.
        assert_eq!(answer(&fetches, Duration::from_secs(3_600)).0, GREEDY);
        for first in [65, 129] {
            fetches.ask(LAGGARD, range(first));
            assert_eq!(answer(&fetches, Duration::ZERO), (LAGGARD, Some(Sequence(first))));
        }
    }

    // B1, C10: a peer that asks for a later range no longer waits for the earlier one.
    #[test]
    fn a_repeated_fetch_is_answered_once() {
        let fetches = FetchQueues::default();
        (1..=1_000).for_each(|first| fetches.ask(LAGGARD, range(first)));
        fetches.ask(LAGGARD, block(1));
        assert_eq!(answer(&fetches, Duration::ZERO), (LAGGARD, Some(Sequence(1_000))));
        assert_eq!(answer(&fetches, Duration::ZERO), (LAGGARD, None));
    }

    #[test]
    fn a_waiting_thread_is_woken_by_a_fetch_and_by_shutdown() {
        let fetches = Arc::new(FetchQueues::default());
        let waiting = Arc::clone(&fetches);
        let (answered, answers) = channel();
        let answering = thread::spawn(move || {
            answered.send(answer(&waiting, Duration::ZERO).0).unwrap();
            waiting.next().is_none()
        });
        fetches.ask(GREEDY, block(1));
        assert_eq!(answers.recv().unwrap(), GREEDY);
        fetches.end();
        assert!(answering.join().unwrap());
        fetches.ask(GREEDY, block(2));
        assert!(fetches.next().is_none());
    }
}
