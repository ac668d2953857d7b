//! Tests state transfer with oversized buckets, and with a liar that tries to stall it (C6, C11).

use crate::common::{Bench, Words, assert_index_is_exact, config, open, request};
use crate::network::{INTERVAL, Network, agreed, bend, certificate_of, has_lost_it, honest, transfer};
use outvote_ledger::state::lthash::bucket_of;
use outvote_ledger::transfer::{CHUNK_TIMEOUT_US, MAX_BUCKET_BYTES};
use outvote_ledger::{
    Backend, BackendError, BackendSnapshot, Executor, MemoryBackend, Transfer, TransferOutput, Value, Writes,
};
use outvote_types::{Data, Fetch, Instant, ReplicaId, Sequence};
use std::sync::{Arc, Mutex};

/// Far more responses than a successful transfer takes. This limit stops a bug that would let one
/// run forever.
const STEPS_MAX: usize = 2_000;

// C6: a client chooses keys of one bucket and makes it larger than a replica holds at a time. The
// bucket is still transferred, even if the process crashes midway.
// Faults: F-R17
#[test]
fn a_bucket_too_large_for_memory_is_transferred_in_parts() {
    let mut source = Bench::with(config(INTERVAL));
    for nonce in 1..=8 {
        source.run(vec![request(1, nonce, &[format!("fill {nonce} 77")])]);
    }
    let certificate = certificate_of(&mut source);
    let there = agreed(&source.backend);
    let bytes: usize = there.iter().map(|(key, value)| key.len() + value.len()).sum();
    assert!(bytes > MAX_BUCKET_BYTES + (8 << 20), "{bytes}");
    let backend = MemoryBackend::new();
    let mut network = Network::new(&source.executor);
    // Each time a little further: into the bucket, into its parts, to the end.
    let done = (1..=8).find_map(|round| {
        let mut executor = open(&backend, config(INTERVAL));
        network.run(&mut transfer(&executor, &certificate), &mut executor, round * 90)
    });
    assert_eq!(done, Some(Sequence(8)));
    assert!(network.blamed.is_empty());
    assert!(agreed(&backend) == there, "it is the same state");
    assert_index_is_exact(&backend);
}

// C11: the peers that had the state have lost it, and a liar keeps sending its manifest.
// Faults: F-S23
#[test]
fn a_liar_that_sends_only_manifests_is_abandoned_soon() {
    let (mut laggard, _) = honest(4);
    let (source, certificate) = honest(16);
    let liar = |fetch: &Fetch, data: Data| matches!(fetch, Fetch::Manifest { .. }).then_some(data);
    let mut network = Network::new(&source.executor).with(0, has_lost_it).with(1, has_lost_it).with(2, liar);
    let mut transfer = transfer(&laggard.executor, &certificate);
    assert_eq!(network.run(&mut transfer, &mut laggard.executor, STEPS_MAX), None);
    assert!(network.now.0 <= 30_000_000, "{:?}", network.now);
    assert!(laggard.executor.abort_transfer().unwrap());
    assert_eq!(laggard.executor.executed(), Sequence(4));
}

// C11
#[test]
fn a_silent_peer_gets_one_more_timeout_after_the_transfer_starts_over() {
    let (source, certificate) = honest(16);
    // The only peer with the state sends its manifest, and then ignores this many requests.
    for (ignored, expected) in [(3, Some(Sequence(16))), (4, None)] {
        let (mut laggard, _) = honest(4);
        let mut requests = 0;
        let interrupted = move |_: &Fetch, data: Data| {
            requests += 1;
            (requests == 1 || requests > 1 + ignored).then_some(data)
        };
        let others = Network::new(&source.executor).with(0, has_lost_it).with(1, has_lost_it);
        let mut network = others.with(2, interrupted);
        let mut transfer = transfer(&laggard.executor, &certificate);
        assert_eq!(network.run(&mut transfer, &mut laggard.executor, STEPS_MAX), expected, "{ignored}");
    }
}

// C11: a liar sends the state one pair at a time, each just before the timeout. An honest peer that
// is the only one left sends at its own pace.
// Faults: F-S23
#[test]
fn a_sole_peer_must_keep_a_minimum_transfer_rate() {
    let drip = |_: &mut u16, pairs: &mut Vec<(Vec<u8>, Vec<u8>)>, is_last: &mut bool| {
        if pairs.len() > 1 {
            pairs.truncate(1);
            *is_last = false;
        }
    };
    let (source, certificate) = honest(16);
    for (chunk_us, is_liar) in [(1_900_000, true), (200_000, false)] {
        let (mut laggard, _) = honest(4);
        let mut network = Network::new(&source.executor).with(0, has_lost_it).with(1, has_lost_it);
        if is_liar {
            network = network.with(2, bend(drip));
        }
        network.chunk_us = chunk_us;
        let mut transfer = transfer(&laggard.executor, &certificate);
        let ended = network.run(&mut transfer, &mut laggard.executor, STEPS_MAX);
        assert_eq!(ended, (!is_liar).then_some(Sequence(16)));
        assert!(network.now.0 <= 90_000_000, "{:?}", network.now);
        assert_eq!(laggard.executor.abort_transfer().unwrap(), is_liar);
    }
}

/// What was asked of a backend.
#[derive(Default)]
pub(crate) struct Seen {
    /// Pairs of the agreed state that were read in their order.
    pub(crate) read: usize,
    /// Values of the application that were asked for by their keys.
    pub(crate) got: usize,
    /// Bytes of the longest key with which a range began or ended.
    pub(crate) longest: usize,
    /// Changes of the largest commit.
    largest: usize,
}

/// A backend that is watched.
pub(crate) struct Watched(pub(crate) MemoryBackend, pub(crate) Arc<Mutex<Seen>>);

impl Backend for Watched {
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError> {
        self.1.lock().unwrap().got += usize::from(key[0] == 2);
        self.0.get(key)
    }

    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        let pairs = self.0.range_rev(from, to, limit)?;
        self.1.lock().unwrap().read += pairs.len();
        Ok(pairs)
    }
    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        let pairs = self.0.range(from, to, limit)?;
        let mut seen = self.1.lock().unwrap();
        seen.read += pairs.iter().filter(|(key, _)| key[0] > 0).count();
        seen.longest = seen.longest.max(from.len()).max(to.map_or(0, <[u8]>::len));
        Ok(pairs)
    }

    fn hashes_per_row(&self) -> u8 {
        self.0.hashes_per_row()
    }

    fn commit(&mut self, writes: Writes) -> Result<(), BackendError> {
        let largest = &mut self.1.lock().unwrap().largest;
        *largest = writes.len().max(*largest);
        self.0.commit(writes)
    }

    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        self.0.snapshot()
    }

    fn set_savepoint(&mut self) -> Result<(), BackendError> {
        self.0.set_savepoint()
    }

    fn add_savepoint(&mut self) -> Result<(), BackendError> {
        self.0.add_savepoint()
    }

    fn keep_latest_savepoint(&mut self) -> Result<(), BackendError> {
        self.0.keep_latest_savepoint()
    }

    fn delete_savepoint(&mut self) -> Result<(), BackendError> {
        self.0.delete_savepoint()
    }

    fn has_savepoint(&self) -> Result<bool, BackendError> {
        self.0.has_savepoint()
    }

    fn restore_savepoint(&mut self) -> Result<bool, BackendError> {
        self.0.restore_savepoint()
    }
}

// C6: a client can fill a bucket with any number of pairs. The replica that replaces the bucket
// does not hold them all in memory, and does not hash the whole state again whenever a new
// checkpoint replaces a discarded one.
#[test]
fn a_bucket_with_many_pairs_is_replaced_incrementally() {
    let (mut source, certificate) = honest(8);
    let mut backend = MemoryBackend::new();
    drop(open(&backend, config(INTERVAL)));
    let keys = (0..u64::MAX).map(|at| [&[2u8][..], &at.to_be_bytes()].concat());
    let mut pairs = Vec::new();
    for key in keys.filter(|key| bucket_of(key) == 77).take(20_000) {
        pairs.push(([&[0, b'i', 77], &key[..]].concat(), Some(Value::from(&[][..]))));
        pairs.push((key, Some(Value::from(&[1][..]))));
    }
    backend.commit(pairs.into_iter().collect()).unwrap();
    let seen = Arc::new(Mutex::new(Seen::default()));
    let watched = Watched(backend.clone(), Arc::clone(&seen));
    let mut executor = Executor::open(Box::new(watched), Box::new(Words), config(INTERVAL)).unwrap();
    let mut fetched = transfer(&executor, &certificate);
    assert_eq!(Network::new(&source.executor).run(&mut fetched, &mut executor, 100), None);
    let read = seen.lock().unwrap().read;
    assert_eq!(read, 20_000, "it was counted");
    // The peers go on until they keep nothing of that checkpoint.
    for nonce in 9..=24 {
        source.run(vec![request(1, nonce, &["put later 1"])]);
        if nonce % INTERVAL == 0 {
            certificate_of(&mut source);
        }
    }
    let mut network = Network::new(&source.executor);
    network.now = Instant(10 * CHUNK_TIMEOUT_US);
    assert_eq!(network.run(&mut fetched, &mut executor, usize::MAX), Some(Sequence(24)));
    let seen = seen.lock().unwrap();
    assert_eq!(seen.read, read, "once");
    assert!(seen.largest < 36_000, "{} changes at once", seen.largest);
    assert!(agreed(&backend) == agreed(&source.backend), "it is the same state");
    assert_index_is_exact(&backend);
}

/// A transfer from honest peers, and its next request when the response to a fetch arrives at this
/// time.
fn by_hand() -> (Transfer, impl FnMut(&mut Transfer, &TransferOutput, u64) -> Vec<TransferOutput>) {
    let (source, certificate) = honest(8);
    let mut executor = open(&MemoryBackend::new(), config(INTERVAL));
    let fetched = transfer(&executor, &certificate);
    let answer = move |fetched: &mut Transfer, asked: &TransferOutput, now| {
        let TransferOutput::Fetch { to, fetch } = asked else { panic!("{asked:?}") };
        let data = source.executor.serve(fetch, Sequence(1)).unwrap();
        fetched.on_data(&mut executor, *to, data, Instant(now)).unwrap()
    };
    (fetched, answer)
}

// C10: hashing a large state is slow, and a slow disk takes seconds to write a large part. The
// peers' messages are queued meanwhile, and none of them was late.
#[test]
fn a_peer_is_not_timed_out_while_the_receiver_is_busy() {
    let (mut fetched, mut answer) = by_hand();
    let asked = fetched.on_tick(Instant(1));
    let asked = answer(&mut fetched, &asked[0], 1);
    assert_eq!(asked.len(), 3);
    fetched.exclude_local_time(60_000_000);
    let now = 60_000_001;
    assert!(fetched.wake_at().unwrap() > Instant(now));
    assert!(fetched.on_tick(Instant(now)).is_empty());
    for output in &asked {
        assert!(!answer(&mut fetched, output, now).is_empty(), "it is taken, and more is asked for");
    }
}

// C10: a manifest takes two and a half seconds on this connection. If late manifests were dropped,
// each would arrive between two attempts and no transfer would start.
#[test]
fn a_late_manifest_is_still_used() {
    let (mut fetched, mut answer) = by_hand();
    let asked = fetched.on_tick(Instant(0));
    assert_eq!(asked.len(), 3);
    assert!(fetched.on_tick(Instant(CHUNK_TIMEOUT_US)).is_empty(), "they are given up");
    for output in &asked {
        assert!(answer(&mut fetched, output, 2_500_000).is_empty(), "they rest");
        assert_eq!(fetched.progress(), Some((0, 256)));
    }
    assert_eq!(fetched.on_tick(Instant(3_000_000)).len(), 3, "each is to send a part of the state");
}

// C11: a peer that was unreachable for a while must get the chance to send its state once it shows
// a manifest.
#[test]
fn a_peer_that_responds_again_is_asked_for_its_state() {
    let (mut fetched, mut answer) = by_hand();
    for round in 0..3 {
        let now = round * 3_000_000;
        assert_eq!(fetched.on_tick(Instant(now)).len(), 3);
        assert!(fetched.on_tick(Instant(now + CHUNK_TIMEOUT_US)).is_empty(), "they are given up");
    }
    let asked = fetched.on_tick(Instant(9_000_000));
    let next = answer(&mut fetched, &asked[0], 9_000_000);
    let is_part =
        |output: &TransferOutput| matches!(output, TransferOutput::Fetch { fetch: Fetch::Bucket { .. }, .. });
    assert!(next.len() == 3 && next.iter().all(is_part), "{next:?}");
}

// C10: each chunk takes two and a half seconds on this connection. A peer that is late with one
// chunk gets more time for the next.
#[test]
fn the_timeout_adapts_to_a_slow_connection() {
    let (mut fetched, mut answer) = by_hand();
    let asked = fetched.on_tick(Instant(0));
    let asked = answer(&mut fetched, &asked[0], 0);
    assert!(fetched.on_tick(Instant(CHUNK_TIMEOUT_US)).is_empty(), "they are given up");
    for output in &asked {
        assert!(answer(&mut fetched, output, 2_500_000).is_empty(), "it was late");
    }
    let asked = fetched.on_tick(Instant(3_000_000));
    assert_eq!(asked.len(), 3);
    assert!(fetched.on_tick(Instant(3_000_000 + CHUNK_TIMEOUT_US)).is_empty());
    for output in &asked {
        assert!(!answer(&mut fetched, output, 5_500_000).is_empty(), "and is taken now");
    }
}

// C10: this also holds if other peers take over the slow peers' requests, so that the slow peers
// have new requests by the time their chunks arrive.
#[test]
fn a_slow_peer_gets_more_time_whatever_it_is_asked_for_next() {
    let (mut fetched, mut answer) = by_hand();
    let asked = fetched.on_tick(Instant(0));
    let asked = answer(&mut fetched, &asked[0], 0);
    let next = answer(&mut fetched, &asked[2], 1_000_000);
    assert!(fetched.on_tick(Instant(CHUNK_TIMEOUT_US)).is_empty(), "two are given up");
    answer(&mut fetched, &next[0], 2_500_000);
    assert_eq!(fetched.on_tick(Instant(3_000_000)).len(), 2);
    // Each chunk of these two takes three and a half seconds.
    assert!(answer(&mut fetched, &asked[0], 3_500_000).is_empty(), "it was late");
    fetched.on_tick(Instant(5_000_000));
    let asked = fetched.on_tick(Instant(6_000_000));
    fetched.on_tick(Instant(6_000_000 + CHUNK_TIMEOUT_US));
    assert_eq!(fetched.progress(), Some((2, 256)), "the quick one's");
    let is_slow = |output: &&TransferOutput| matches!(output, TransferOutput::Fetch { to: ReplicaId(0), .. });
    answer(&mut fetched, asked.iter().find(is_slow).unwrap(), 9_500_000);
    assert_eq!(fetched.progress(), Some((3, 256)), "and is taken now");
}
