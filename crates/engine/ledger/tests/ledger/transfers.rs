//! State transfer: rules C6, C8, C10 and faults F-S21, F-S23.

use crate::common::{Bench, Words, config, keys_in, open, request};
use crate::network::{
    INTERVAL, ME, Network, agreed, assert_same, bend, certificate, certificate_of, has_lost_it, honest,
    repair, transfer,
};
use outvote_ledger::transfer::{CHUNK_TIMEOUT_US, RETRY_AFTER_US};
use outvote_ledger::{ExecutionError, Executor, ExecutorConfig, MemoryBackend};
use outvote_types::{Blob, BoundedVec, Data, Digest, Fetch, Instant, ReplicaId, Sequence};
use std::collections::BTreeSet;

#[test]
fn an_empty_replica_fetches_different_buckets_from_all_peers() {
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let mut network = Network::new(&source.executor);
    let mut transfer = transfer(&executor, &certificate);
    assert_eq!(network.run(&mut transfer, &mut executor, usize::MAX), Some(Sequence(8)));
    assert_eq!(transfer.progress(), Some((256, 256)));
    assert_eq!(network.asked.keys().map(|id| id.0).collect::<Vec<_>>(), [0, 1, 2]);
    assert!(network.asked.values().all(|asked| *asked > 40), "{:?}", network.asked);
    assert!(network.blamed.is_empty());
    assert_same(&mut source, &backend, &mut executor);
    // It serves what it has just fetched.
    let manifest = executor.serve(&Fetch::Manifest { replica: ReplicaId(0) }, Sequence(1)).unwrap();
    assert!(matches!(manifest, Data::Manifest(_)));
}

// E11, C11: the data of a flush in progress is replaced or restored along with the rest.
#[test]
fn a_transfer_started_during_a_flush_replaces_the_flushed_data() {
    let (mut source, certificate) = honest(8);
    for lasts in [1, 100] {
        let backend = MemoryBackend::with_commit_delay(lasts);
        let mut executor = open(&backend, config(INTERVAL));
        let mut own = Bench::with(config(INTERVAL));
        for nonce in 1..=3 {
            let block = own.chain.block(vec![request(1, nonce, &["put mine 1", "put key-1-1 other"])]);
            executor.execute(&block).unwrap();
        }
        executor.begin_flush().unwrap();
        let mut network = Network::new(&source.executor);
        let mut fetched = repair(&executor, &certificate);
        assert_eq!(network.run(&mut fetched, &mut executor, usize::MAX), Some(Sequence(8)));
        assert_eq!((executor.flushed(), executor.restarts_at()), (Sequence(8), Sequence(8)));
        assert!(executor.is_flush_done().unwrap());
        assert_same(&mut source, &backend, &mut executor);
        // The source advanced by one block.
        (source, _) = honest(8);
    }
}

#[test]
fn only_buckets_that_differ_are_fetched() {
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    Network::new(&source.executor)
        .run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX)
        .unwrap();
    // Two more keys and two sessions change a few buckets of 256.
    for nonce in 9..=12 {
        source.run(vec![request(1, nonce, &["put one 1", "put two 2"])]);
    }
    let later = certificate_of(&mut source);
    let mut network = Network::new(&source.executor);
    assert_eq!(network.run(&mut transfer(&executor, &later), &mut executor, usize::MAX), Some(Sequence(12)));
    let asked: usize = network.asked.values().sum();
    assert!(asked <= 3 + 2 * 8, "{asked} fetches");
    assert_same(&mut source, &backend, &mut executor);
}

// Faults: F-S21, F-R17
#[test]
fn each_kind_of_lie_is_reported_immediately_and_the_honest_peers_suffice() {
    // C6, fault F-S21
    type Change = fn(&mut u16, &mut Vec<(Vec<u8>, Vec<u8>)>, &mut bool);
    let lies: [(&str, Change); 7] = [
        ("a bucket with the wrong digest", |_, pairs, _| pairs[0].1.push(1)),
        ("a bucket with the wrong digest", |_, pairs, _| drop(pairs.pop())),
        ("a bucket with the wrong digest", |_, pairs, _| pairs.clear()),
        ("keys out of order", |_, pairs, _| pairs.push(pairs[0].clone())),
        ("a key from another bucket", |_, pairs, _| pairs[0].0.push(1)),
        ("a key from another bucket", |_, pairs, _| pairs[0].0 = b"\x00mexecuted".to_vec()),
        ("an empty chunk before the last one", |_, pairs, last| {
            pairs.clear();
            *last = false;
        }),
    ];
    let (mut source, certificate) = honest(8);
    for (why, lie) in lies {
        let backend = MemoryBackend::new();
        let mut executor = open(&backend, config(INTERVAL));
        let mut network = Network::new(&source.executor).with(1, bend(lie));
        network.run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX).unwrap();
        assert_eq!(network.blamed, [(ReplicaId(1), why)]);
        // One manifest, one bucket, and never again.
        assert_eq!(network.asked[&ReplicaId(1)], 2);
        assert_eq!(agreed(&backend), agreed(&source.backend));
    }
    assert!(source.executor.flush().is_ok());
}

// Faults: F-S21
#[test]
fn the_sender_of_a_tampered_manifest_is_blamed() {
    // C8
    let (source, certificate) = honest(8);
    let bends: [fn(&mut outvote_types::Snapshot); 3] = [
        |manifest| {
            let mut buckets = manifest.buckets.to_vec();
            buckets[5] = Digest::ZERO;
            manifest.buckets = BoundedVec::new(buckets).unwrap();
        },
        |manifest| manifest.header.body.time = manifest.header.body.time.plus(1),
        |manifest| manifest.certificate.state_root = Digest::ZERO,
    ];
    for bend in bends {
        let mut executor = open(&MemoryBackend::new(), config(INTERVAL));
        let liar = move |_: &Fetch, data| match data {
            Data::Manifest(mut manifest) => {
                bend(&mut manifest);
                Some(Data::Manifest(manifest))
            }
            other => Some(other),
        };
        let mut network = Network::new(&source.executor).with(0, liar);
        assert_eq!(
            network.run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX),
            Some(Sequence(8))
        );
        assert_eq!(network.blamed.len(), 1);
        assert_eq!(network.asked[&ReplicaId(0)], 1);
    }
}

// C8: a lagging peer offers the state that it has. It is not a liar, but its state is too old.
// Faults: F-R17
#[test]
fn a_state_older_than_required_is_not_installed() {
    let (mut source, certificate) = honest(8);
    let (behind, _) = honest(4);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let lower = move |fetch: &Fetch, _| Some(behind.executor.serve(fetch, Sequence(1)).unwrap());
    let mut network = Network::new(&source.executor).with(0, lower);
    let installed = network.run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX);
    assert_eq!(installed, Some(Sequence(8)));
    assert!(network.blamed.is_empty());
    assert_same(&mut source, &backend, &mut executor);
}

#[test]
fn unsolicited_responses_are_dropped() {
    // C10: a wrong bucket, a wrong place, another checkpoint; after the time-out others are asked.
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let mut network =
        Network::new(&source.executor).with(2, bend(|bucket, _, _| *bucket = (*bucket + 1) % 300));
    network.run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX).unwrap();
    assert!(network.blamed.is_empty());
    assert_same(&mut source, &backend, &mut executor);
    let stranger = Data::Gone { oldest: Sequence(1) };
    let outputs = transfer(&executor, &certificate)
        .on_data(&mut executor, ReplicaId(77), stranger, Instant(1))
        .unwrap();
    assert!(outputs.is_empty());
}

// Faults: F-S17, F-R17
#[test]
fn silent_and_trickling_peers_do_not_stop_a_transfer() {
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let trickle = bend(|_, pairs, last| {
        if pairs.len() > 1 {
            pairs.truncate(1);
            *last = false;
        }
    });
    let mut network = Network::new(&source.executor).with(0, |_, _| None).with(1, trickle);
    network.run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX).unwrap();
    assert!(network.blamed.is_empty());
    assert!(network.now.0 <= CHUNK_TIMEOUT_US + RETRY_AFTER_US + 1, "{:?}", network.now);
    assert_same(&mut source, &backend, &mut executor);
}

#[test]
fn large_buckets_come_in_bounded_chunks() {
    let mut source = Bench::with(config(INTERVAL));
    // Forty values of 65,000 bytes in one bucket, so that it takes three chunks.
    let keys = keys_in(77, "key");
    let texts: Vec<String> = keys.take(40).map(|key| format!("put {key} {}", "v".repeat(65_000))).collect();
    for (texts, nonce) in texts.chunks(10).zip(1..) {
        source.run(vec![request(1, nonce, texts), request(2, nonce, &["longest-value"])]);
    }
    let certificate = certificate_of(&mut source);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let mut network = Network::new(&source.executor);
    network.run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX).unwrap();
    assert!(network.largest > 900_000 && network.largest <= 1024 * 1024 + 2048, "{}", network.largest);
    assert!(network.continued >= 2, "{} continued chunks", network.continued);
    assert_eq!(agreed(&backend), agreed(&source.backend));
}

// Faults: F-S23, F-P13
#[test]
fn a_crash_in_the_middle_continues_without_fetching_anything_twice() {
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let mut network = Network::new(&source.executor);
    assert_eq!(network.run(&mut transfer(&executor, &certificate), &mut executor, 150), None);
    drop(executor);
    let other = ExecutorConfig { genesis: Digest([8; 32]), is_directory_blank: true, ..config(INTERVAL) };
    let error = Executor::open(Box::new(backend.clone()), Box::new(Words), other).err().unwrap();
    assert!(
        matches!(error, ExecutionError::OtherCluster { .. }),
        "half a state is its cluster's too: {error}"
    );
    let mut executor = open(&backend, config(INTERVAL));
    let interrupted = executor.interrupted_transfer().expect("the mark survives").clone();
    assert_eq!(interrupted, certificate);
    // Half a state neither executes nor answers, and says it has executed nothing.
    assert_eq!(executor.executed(), Sequence(0));
    let block = crate::common::Chain::new().block(vec![]);
    assert_eq!(executor.execute(&block).unwrap_err(), ExecutionError::Installing);
    assert_eq!(executor.query(b"get a").unwrap_err(), ExecutionError::Installing);
    assert_eq!(executor.flush(), Ok(()));
    let mut again = Network::new(&source.executor);
    assert_eq!(
        again.run(&mut transfer(&executor, &interrupted), &mut executor, usize::MAX),
        Some(Sequence(8))
    );
    assert!(again.asked.values().sum::<usize>() < 130, "{:?}", again.asked);
    assert_same(&mut source, &backend, &mut executor);
}

// Faults: F-S23, F-P13
#[test]
fn a_crash_at_any_moment_of_a_transfer_is_survived() {
    // Again and again, each time a little further.
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    for steps in (0..40).cycle().take(200) {
        let mut executor = open(&backend, config(INTERVAL));
        let mut network = Network::new(&source.executor);
        if network.run(&mut transfer(&executor, &certificate), &mut executor, steps).is_some() {
            assert_same(&mut source, &backend, &mut executor);
            return;
        }
    }
    panic!("the transfer never ends");
}

#[test]
fn a_discarded_checkpoint_is_replaced_by_a_later_one() {
    let (mut source, certificate) = honest(8);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    let mut transfer = transfer(&executor, &certificate);
    assert_eq!(Network::new(&source.executor).run(&mut transfer, &mut executor, 100), None);
    // The peers move on until they keep nothing of checkpoint 8.
    for nonce in 9..=24 {
        source.run(vec![request(1, nonce, &["put later 1"])]);
        if nonce % INTERVAL == 0 {
            certificate_of(&mut source);
        }
    }
    assert!(source.executor.snapshots().iter().all(|state| state.sequence() > Sequence(8)));
    let mut network = Network::new(&source.executor);
    network.now = Instant(10 * CHUNK_TIMEOUT_US);
    assert_eq!(network.run(&mut transfer, &mut executor, usize::MAX), Some(Sequence(24)));
    assert!(network.blamed.is_empty());
    assert_same(&mut source, &backend, &mut executor);
}

// C6: a liar can hold its votes for a whole window back, and then send those for any checkpoint in
// it.
#[test]
fn any_checkpoint_in_the_window_can_be_served_once_it_is_stable() {
    for next in 1..=4 {
        let (mut source, _) = honest(INTERVAL);
        let mut later = Vec::new();
        for nonce in INTERVAL + 1..=5 * INTERVAL {
            source.run(vec![request(1, nonce, &["put later 1"])]);
            if nonce % INTERVAL == 0 {
                let id = source.executor.executed_id();
                later.push(certificate(source.executor.snapshots().last().unwrap(), id));
            }
        }
        source.executor.on_stable(&later[next - 1]);
        let answer = source.executor.serve(&Fetch::Manifest { replica: ME }, Sequence(1)).unwrap();
        let Data::Manifest(manifest) = answer else { panic!("{next}: {answer:?}") };
        assert_eq!(manifest.certificate, later[next - 1]);
    }
}

#[test]
fn a_snapshot_that_is_being_read_is_kept_for_a_while() {
    let (mut source, certificate) = honest(8);
    let fetch = Fetch::Bucket { checkpoint: Sequence(8), bucket: 0, after: Blob::default(), replica: ME };
    let mut kept = BTreeSet::new();
    for nonce in 9..=40 * INTERVAL {
        let answer = source.executor.serve(&fetch, Sequence(1)).unwrap();
        kept.insert(matches!(answer, Data::Bucket { .. }));
        source.run(vec![request(1, nonce, &["put later 1"])]);
        if nonce % INTERVAL == 0 {
            certificate_of(&mut source);
        }
        assert!(source.executor.snapshots().len() <= outvote_ledger::state::checkpoint::MAX_SNAPSHOTS);
    }
    assert_eq!(kept, BTreeSet::from([true]));
    assert_eq!(certificate.sequence, Sequence(8));
}

// C11
#[test]
fn a_peer_that_falls_silent_is_asked_only_once_after_starting_over() {
    let (source, certificate) = honest(8);
    let mut executor = open(&MemoryBackend::new(), config(INTERVAL));
    let mut has_offered = false;
    let offers_once = move |_: &Fetch, data| (!std::mem::replace(&mut has_offered, true)).then_some(data);
    let mut network =
        Network::new(&source.executor).with(0, offers_once).with(1, has_lost_it).with(2, has_lost_it);
    let mut transfer = transfer(&executor, &certificate);
    assert_eq!(network.run(&mut transfer, &mut executor, usize::MAX), None);
    // The requests are for the manifest, three times for a bucket, and for the manifest again.
    assert_eq!(network.asked[&ReplicaId(0)], 5);
}
