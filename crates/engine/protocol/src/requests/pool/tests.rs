//! Model-based tests of the request pool. The pool keeps a dozen indexes, which are compared after
//! every operation with a simple list that recomputes everything.

extern crate std;

mod list;

use super::{Pool, RequestKey, Source};
use crate::limits::{RETURNED_MAX, RETURNED_PER_SESSION, WATCHED_MAX};
use crate::sizes::Sizes;
use crate::tests::Dice;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use alloc::{format, vec};
use list::List;
use outvote_types::{
    Blob, BoundedVec, Instant, Nonce, Operation, PublicKey, ReplicaId, Request, RequestBody, Sequence,
    Signature,
};

/// The default number of operations. The environment variable overrides it.
const OPERATIONS: u64 = 100_000;
const OPERATIONS_VARIABLE: &str = "OUTVOTE_POOL_OPERATIONS";
/// Each is a separate history of a pool, with a different workload.
const SEEDS: u64 = 8;
const SESSIONS: u64 = 7;
/// Places and bytes for own clients' requests: few, so that they run out.
const REQUESTS_MAX: usize = 160;
const BYTES_MAX: usize = 24_000;

fn request((session, nonce): RequestKey, payload: Vec<u8>) -> Request {
    let operation = Operation { author: None, query: false, payload: Blob::new(payload).unwrap() };
    let operations = BoundedVec::truncated(vec![operation]);
    Request {
        body: RequestBody { session, nonce, salt: None, operations }.into(),
        signature: Signature::default(),
    }
}

/// A pool and the list beside it, and what both were told.
struct Pair {
    pool: Pool,
    list: List,
    dice: Dice,
    now: u64,
    /// Whether the leader orders little and stays, so that peers' places run out.
    is_slow: bool,
    /// Nonces near which each session works; they rise.
    nonces: BTreeMap<PublicKey, u64>,
    /// What a peer's relays may hold, what a session may have: how often each answer was seen.
    session_peak: usize,
    seen: BTreeMap<String, u64>,
}

impl Pair {
    fn new(seed: u64) -> Self {
        Self {
            pool: Pool::default(),
            list: List::default(),
            dice: Dice(seed),
            now: 1,
            is_slow: seed % 2 == 1,
            nonces: BTreeMap::new(),
            session_peak: 0,
            seen: BTreeMap::new(),
        }
    }

    fn session(&mut self) -> PublicKey {
        // One of them is as busy as all others together.
        let number = self.dice.below(2 * SESSIONS).min(SESSIONS);
        PublicKey([u8::try_from(number).unwrap() + 1; 32])
    }

    /// A name near those that wait, were ordered, or come next.
    fn name(&mut self) -> RequestKey {
        let session = self.session();
        let near = *self.nonces.entry(session).or_insert(1);
        (session, Nonce(near + self.dice.below(90)))
    }

    fn request(&mut self) -> Request {
        let name = self.name();
        // Now and then another content under a nonce that is known already.
        let variant = u8::from(self.dice.below(20) == 0);
        request(name, vec![variant; usize::try_from(self.dice.below(4) * 100).unwrap()])
    }

    fn count(&mut self, what: impl std::fmt::Debug) {
        *self.seen.entry(format!("{what:?}")).or_default() += 1;
    }

    fn offer_own(&mut self) {
        let request = self.request();
        let bytes = request.encoded_bytes();
        let has_room = self.list.has_room(bytes, REQUESTS_MAX, BYTES_MAX);
        assert_eq!(self.pool.has_room(bytes, REQUESTS_MAX, BYTES_MAX), has_room, "room");
        self.count(("has room", has_room));
        if has_room {
            self.offer(request, Source::Own);
        }
    }

    fn offer(&mut self, request: Request, source: Source) {
        let expected = self.list.offer(&request, source, Instant(self.now));
        let admission = self.pool.offer(request, source, Instant(self.now));
        assert_eq!(admission, expected, "admission from {source:?}");
        self.count((source, admission));
    }

    fn take(&mut self) {
        let count_max = usize::try_from(self.dice.below(if self.is_slow { 3 } else { 12 })).unwrap();
        let bytes_max = usize::try_from(self.dice.below(3_000)).unwrap();
        let taken = self.pool.take(count_max, bytes_max);
        let names: Vec<RequestKey> =
            taken.iter().map(|taken| (taken.body.session, taken.body.nonce)).collect();
        assert_eq!(names, self.list.take(count_max, bytes_max), "what a batch takes");
        self.count(("taken", !names.is_empty()));
    }

    /// A block commits, of which we may have known all or nothing.
    fn commit(&mut self) {
        for _ in 0..self.dice.below(8) {
            let known = self.list.any_taken(self.dice.below(64));
            let (name, digest) = known.filter(|_| self.dice.below(8) > 0).unwrap_or_else(|| {
                let request = self.request();
                ((request.body.session, request.body.nonce), request.digest())
            });
            assert_eq!(
                self.pool.commit(&name, digest, Sequence(self.now)),
                self.list.commit(&name, digest),
                "the first of its name"
            );
            if self.dice.below(8) == 0 {
                // E6: it left its session as it was. B1: the session keeps its one place all the
                // same.
                self.pool.put_off(&name, Sequence(self.now));
                self.list.put_off(&name);
            }
            let next = self.nonces.entry(name.0).or_insert(1);
            *next = (*next).max(name.1.0.saturating_sub(40));
        }
    }

    fn step(&mut self) {
        self.now += self.dice.below(3);
        match self.dice.below(100) {
            0..35 => self.offer_own(),
            35..65 => {
                let peer = ReplicaId(u16::try_from(self.dice.below(3)).unwrap());
                let request = self.request();
                self.offer(request, Source::Peer(peer));
            }
            65..68 => {
                let request = self.request();
                self.offer(request, Source::Returned);
            }
            68..80 => self.take(),
            80..82 => {
                let name = self.name();
                self.pool.adopt(&name, Instant(self.now));
                self.list.adopt(&name);
            }
            82..85 => {
                let name = self.name();
                let since = self.pool.note_proposed(&name, Instant(self.now));
                assert_eq!(since, self.list.note_proposed(&name, Instant(self.now)), "since when it waits");
            }
            85..99 => self.commit(),
            _ => {
                let keeps_relays = self.is_slow || self.dice.below(2) == 0;
                self.pool.release_all(Instant(self.now), keeps_relays);
                self.list.release_all(keeps_relays);
            }
        }
    }

    /// All that the pool shows is what the list says.
    fn compare(&mut self) {
        self.pool.assert_invariants();
        let mut sizes = Sizes::default();
        self.pool.measure(&mut sizes);
        assert_eq!(self.pool.len(), self.list.len(), "requests that wait");
        assert_eq!(self.pool.unproposed(), self.list.unproposed(), "free ones");
        assert_eq!(self.pool.unproposed_bytes(), self.list.unproposed_bytes(), "their bytes");
        assert_eq!(self.pool.oldest_unproposed(), self.list.oldest_unproposed(), "the oldest of them");
        assert_eq!((sizes.own_requests, sizes.own_request_bytes), self.list.own(), "own clients' requests");
        assert_eq!(self.pool.own().operations, sizes.own_requests, "one operation in each");
        self.session_peak = self.session_peak.max(self.list.own_of_one());
        assert_eq!(sizes.own_requests_of_one, self.session_peak, "the most of one session");
        assert_eq!(sizes.relayed_of_one, self.list.relayed_of_one(), "the most places of one peer");
        assert_eq!(self.pool.relayed(), self.list.relayed(), "all of their places");
        assert_eq!(
            sizes.sessions_remembered,
            self.list.sessions_remembered(),
            "sessions with ordered nonces"
        );
        assert!(sizes.watched <= WATCHED_MAX, "B1: what is watched has a bound");
        let request = self.request();
        let name = (request.body.session, request.body.nonce);
        assert_eq!(self.pool.knows(&request), self.list.knows(&request), "what is known");
        let relayable = self.list.relayable(&name);
        assert_eq!(self.pool.relayable(&name).is_some(), relayable, "what may be relayed");
        assert_eq!(self.pool.is_relayable(&name), relayable, "what is said to be");
    }

    /// P2: whatever may be relayed is watched. Looked at less often, since it means counting.
    fn compare_watched(&self) {
        let watched: std::collections::BTreeSet<RequestKey> =
            self.pool.lowest.iter().map(|(_, key, nonce)| (*key, *nonce)).collect();
        assert!(self.list.lowest_ours().all(|name| watched.contains(&name)), "a request that nobody watches");
    }
}

/// P3, P6, P7, B1
// Faults: F-X18
#[test]
#[ignore = "slow"]
fn the_tables_of_the_pool_are_consistent_after_every_operation() {
    let asked = std::env::var(OPERATIONS_VARIABLE).ok().map(|text| text.parse::<u64>().unwrap());
    let operations = asked.unwrap_or(OPERATIONS) / SEEDS;
    let mut seen: BTreeMap<String, u64> = BTreeMap::new();
    for seed in 0..SEEDS {
        let mut pair = Pair::new(seed);
        for operation in 0..operations {
            let played = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                pair.step();
                pair.compare();
                if operation % 997 == 0 {
                    pair.compare_watched();
                }
            }));
            assert!(played.is_ok(), "seed {seed}, operation {operation}: the tables disagree; see above");
        }
        for (what, count) in pair.seen {
            *seen.entry(what).or_default() += count;
        }
    }
    // The run reached the interesting rules: full quotas of peers and sessions, and known requests.
    for what in [
        "(Own, Added)",
        "(Own, Known)",
        "(Own, Full)",
        "(Peer(ReplicaId(0)), Full)",
        "(Returned, Added)",
        "(\"has room\", false)",
        "(\"taken\", true)",
    ] {
        assert!(seen.get(what).is_some_and(|count| *count > 10), "{what} was hardly seen: {seen:?}");
    }
}

// B1, P7: a liar's blocks may hold any number of one client's requests, in the order that is most
// expensive for the next leader.
#[test]
fn requests_returned_to_the_pool_are_bounded_per_session() {
    let mut pool = Pool::default();
    let key = PublicKey([1; 32]);
    let middle = 1_000_000;
    for distance in 1..=1_000 {
        for nonce in [middle - distance, middle + distance] {
            pool.offer(request((key, Nonce(nonce)), Vec::new()), Source::Returned, Instant(1));
        }
    }
    assert_eq!(pool.len(), RETURNED_PER_SESSION);
    // Others lose nothing by it, and neither does what its client sends itself.
    let other = PublicKey([2; 32]);
    pool.offer(request((other, Nonce(1)), Vec::new()), Source::Returned, Instant(1));
    pool.offer(request((key, Nonce(1)), Vec::new()), Source::Own, Instant(1));
    assert_eq!(pool.len(), RETURNED_PER_SESSION + 2);
}

// B1, P7: they may also hold one request each from any number of clients. Without a bound, the
// whole pool would be scanned again and again.
#[test]
fn requests_returned_to_the_pool_are_bounded_in_total() {
    let mut pool = Pool::default();
    for number in (0_u64..).take(RETURNED_MAX + 1) {
        let mut key = [1; 32];
        key[..8].copy_from_slice(&number.to_le_bytes());
        pool.offer(request((PublicKey(key), Nonce(1)), Vec::new()), Source::Returned, Instant(1));
    }
    assert_eq!(pool.len(), RETURNED_MAX);
    let own = request((PublicKey([2; 32]), Nonce(1)), Vec::new());
    pool.offer(own, Source::Own, Instant(1));
    assert_eq!(pool.len(), RETURNED_MAX + 1, "own clients lose nothing by it");
}
