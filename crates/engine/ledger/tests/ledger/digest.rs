//! Tests that the state root is independent of flush timing, equals a full recomputation, and is
//! restored by replay.

use crate::common::{Bench, Chain, assert_index_is_exact, config, open, request};
use outvote_ledger::state::lthash::{LtHash, bucket_of, state_root};
use outvote_ledger::{
    Answer, Application, Backend, Context, Executor, HashMemo, Logic, MemoryBackend, StateReader, StateWriter,
};
use outvote_types::{Block, Digest, Request};
use proptest::prelude::*;
use std::collections::BTreeMap;

/// The root, recomputed from all stored data.
fn counted(backend: &MemoryBackend) -> Digest {
    let mut sums = vec![LtHash::default(); 256];
    for (key, value) in backend.range(&[1], Some(&[3]), usize::MAX).unwrap() {
        sums[usize::from(bucket_of(&key))].add(&key, &value);
    }
    state_root(&sums.iter().map(LtHash::digest).collect::<Vec<_>>())
}

fn operation() -> impl Strategy<Value = String> {
    let key = 0..12u8;
    prop_oneof![
        4 => (key.clone(), 0..100u8).prop_map(|(key, value)| format!("put k{key} v{value}")),
        2 => key.clone().prop_map(|key| format!("del k{key}")),
        1 => key.clone().prop_map(|key| format!("refuse k{key}")),
        1 => key.prop_map(|key| format!("get k{key}")),
        1 => Just("list k".to_owned()),
    ]
}

/// Blocks of requests: a client, a nonce that is not always its turn, some operations.
fn blocks() -> impl Strategy<Value = Vec<Vec<Request>>> {
    let one = (1..4u8, 1..12u64, prop::collection::vec(operation(), 1..4))
        .prop_map(|(client, nonce, texts)| request(client, nonce, &texts));
    prop::collection::vec(prop::collection::vec(one, 0..5), 1..25)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    // Faults: F-P08
    #[test]
    fn roots_do_not_depend_on_flushes_or_restarts(
        requests in blocks(),
        flushes in prop::collection::vec((any::<bool>(), any::<bool>(), any::<bool>()), 25),
    ) {
        // E11: one never flushes by itself, the other flushes, asks for its digest and crashes at
        // will.
        let mut plain = Bench::with(config(5));
        let mut busy = Bench::with(config(5));
        let mut blocks = Vec::new();
        for (requests, (flush, digest, crash)) in requests.into_iter().zip(flushes) {
            let block = plain.chain.block(requests);
            let result = plain.executor.execute(&block).unwrap();
            prop_assert_eq!(&busy.executor.execute(&block).unwrap(), &result);
            blocks.push(block);
            if digest {
                prop_assert_eq!(busy.executor.state_digest(), plain.executor.state_digest());
            }
            if flush {
                busy.executor.flush().unwrap();
                prop_assert_eq!(counted(&busy.backend), busy.executor.state_digest());
                assert_index_is_exact(&busy.backend);
            }
            if crash {
                busy.executor = open(&busy.backend, busy.config);
                replay(&mut busy.executor, &blocks);
            }
        }
        prop_assert_eq!(busy.executor.state_digest(), plain.executor.state_digest());
        plain.executor.flush().unwrap();
        prop_assert_eq!(counted(&plain.backend), plain.executor.state_digest());
    }

    #[test]
    fn readers_see_overlay_and_backend_as_one(
        writes in prop::collection::vec((prop::collection::vec(0..4u8, 0..4), prop::option::of(0..9u8), 0..4u8), 1..200),
        from in prop::collection::vec(0..4u8, 0..3),
        to in prop::collection::vec(0..4u8, 0..3),
        limit in 0..40usize,
        // Short keys are compared in another way than long ones.
        zeros in 0..20usize,
    ) {
        let behind_zeros = |key: Vec<u8>| [vec![0; zeros], key].concat();
        let from = behind_zeros(from);
        let to = behind_zeros(to);
        let backend = MemoryBackend::new();
        let open = || Executor::open(Box::new(backend.clone()), Box::new(Raw), config(1_000)).unwrap();
        let mut executor = open();
        let mut chain = Chain::new();
        let mut model = BTreeMap::new();
        for (nonce, (key, value, end)) in (1..).zip(writes) {
            let key = behind_zeros(key);
            let mut bytes = vec![value.unwrap_or(u8::MAX)];
            bytes.extend_from_slice(&key);
            let mut request = request(1, nonce, &["x"]);
            let mut operations = request.body.operations.to_vec();
            operations[0].payload = outvote_types::Blob::new(bytes).unwrap();
            let operations = outvote_types::BoundedVec::new(operations).unwrap();
            request.body = outvote_types::RequestBody { operations, ..(*request.body).clone() }.into();
            executor.execute(&chain.block(vec![request])).unwrap();
            match value {
                Some(value) => model.insert(key, value),
                None => model.remove(&key),
            };
            if end > 1 {
                executor.flush().unwrap();
            }
            if end > 2 {
                // Only now is what was flushed nowhere but in the backend.
                executor = open();
            }
        }
        let expected: Vec<u8> = model
            .iter()
            .filter(|(key, _)| **key >= from && (to.is_empty() || **key < to))
            .take(limit)
            .flat_map(|(key, value)| [&key[..], &[9, *value]].concat())
            .collect();
        let mut query = vec![u8::try_from(limit).unwrap(), u8::try_from(from.len()).unwrap()];
        query.extend_from_slice(&from);
        query.extend_from_slice(&to);
        prop_assert_eq!(executor.query(&query).unwrap(), Answer::done(expected));
    }
}

/// Puts or deletes raw keys. A query is a range.
struct Raw;

impl Application for Raw {
    fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        match operation[0] {
            u8::MAX => state.delete(&operation[1..]),
            value => state.put(&operation[1..], &[value]),
        }
        Answer::done(Vec::new())
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        let (from, to) = query[2..].split_at(usize::from(query[1]));
        let pairs = state.range(from, to, usize::from(query[0]));
        Answer::done(pairs.into_iter().flat_map(|(key, value)| [&key[..], &[9], &value].concat()).collect())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

pub(crate) fn replay(executor: &mut Executor, blocks: &[Block]) {
    let executed = executor.executed();
    for block in blocks.iter().filter(|block| block.header.body.sequence > executed) {
        executor.execute(block).unwrap();
    }
}

// Faults: F-S05
#[test]
fn a_crash_between_flushes_is_replayed_to_the_same_root() {
    // E11
    let mut bench = Bench::new();
    let blocks: Vec<Block> =
        (1..=20).map(|at| bench.chain.block(vec![request(1, at, &[format!("put k{at} {at}")])])).collect();
    for (block, at) in blocks.iter().zip(1..) {
        bench.executor.execute(block).unwrap();
        if at == 7 {
            bench.executor.flush().unwrap();
        }
    }
    let root = bench.executor.state_digest();
    bench.executor = open(&bench.backend, bench.config);
    assert_eq!((bench.executor.executed().0, bench.executor.flushed().0), (7, 7));
    assert_eq!(bench.executor.executed_header(), Some(&blocks[6].header));
    replay(&mut bench.executor, &blocks);
    assert_eq!(bench.executor.state_digest(), root);
    assert_eq!(bench.get("k20").as_deref(), Some("20"));
}

#[test]
fn checkpoints_flush_and_give_the_root_of_that_block() {
    // C1, D5
    let mut bench = Bench::with(config(3));
    for nonce in 1..=7 {
        let result = bench.run(vec![request(1, nonce, &["put a 1"])]);
        assert_eq!(result.state_root.is_some(), nonce % 3 == 0);
        if let Some(root) = result.state_root {
            assert_eq!((counted(&bench.backend), bench.executor.flushed()), (root, result.sequence));
        }
    }
    let kept: Vec<u64> = bench.executor.snapshots().iter().map(|state| state.sequence().0).collect();
    assert_eq!(kept, [3, 6]);
    assert!(bench.executor.unflushed_bytes() > 0);
    bench.executor.flush().unwrap();
    assert_eq!(bench.executor.unflushed_bytes(), 0);
    bench.run(vec![]);
    bench.run(vec![]);
    // A replica that starts exactly at a checkpoint serves it.
    let reopened = open(&bench.backend, bench.config);
    assert_eq!(reopened.snapshots().len(), 1);
    assert_eq!(reopened.snapshots()[0].state_root(), counted(&bench.backend));
}

#[test]
fn many_writes_of_one_key_cost_the_digest_one_element() {
    let mut many = Bench::new();
    let mut one = Bench::new();
    let texts: Vec<String> = (0..200).map(|at| format!("put a {}", at % 7)).collect();
    many.run(vec![request(1, 1, &texts)]);
    one.run(vec![request(1, 1, &["put a 3"])]);
    // Same value of `a`, but the sessions remember different requests.
    assert_eq!(many.get("a").as_deref(), Some("3"));
    assert_ne!(many.executor.state_digest(), one.executor.state_digest());
    assert_eq!(many.get("a"), one.get("a"));
}

// E11: a key is hashed with its last value, however often it was written since the last root.
#[test]
fn roots_do_not_depend_on_how_often_a_key_is_written() {
    let mut seldom = Bench::new();
    let mut always = Bench::new();
    for at in 1..=200u64 {
        // One key in each block, one in every second, and so on. Beside them, many keys are
        // written in every block.
        let some = (1..100).filter(|every| at % every == 0).map(|every| format!("put k{every} {at}"));
        let texts: Vec<String> = some.chain((0..500).map(|one| format!("put b{one} {at}"))).collect();
        let block = seldom.chain.block(vec![request(1, at, &texts)]);
        assert_eq!(seldom.executor.execute(&block).unwrap(), always.executor.execute(&block).unwrap());
        let root = always.executor.state_digest();
        if at % 90 == 0 {
            assert_eq!(seldom.executor.state_digest(), root, "after block {at}");
        }
    }
    seldom.executor.flush().unwrap();
    assert_eq!(seldom.executor.state_digest(), always.executor.state_digest());
    assert_eq!(counted(&seldom.backend), seldom.executor.state_digest());
}

// E11: this includes keys that map to the same place because they differ only in the middle.
#[test]
fn many_similar_keys_are_distinguished() {
    let mut bench = Bench::new();
    let mut model = BTreeMap::new();
    let end = "k".repeat(16);
    let key = |at: u64| if at.is_multiple_of(2) { format!("{end}{at}{end}") } else { format!("k{at}") };
    for round in 1..=30u64 {
        let mut texts = Vec::new();
        for at in 0..100 {
            let key = key((round * 61 + at * 7) % 1_000);
            let value = format!("{round}-{at}");
            if at % 9 == 0 {
                texts.push(format!("del {key}"));
                model.remove(&key);
            } else {
                texts.push(format!("put {key} {value}"));
                model.insert(key, value);
            }
        }
        bench.run(vec![request(1, round, &texts)]);
        if round % 11 == 0 {
            bench.executor.flush().unwrap();
        }
        let prefix = format!("get {end}*");
        let expected = model.keys().filter(|key| key.starts_with(&end)).count().to_string();
        assert_eq!(bench.executor.query(prefix.as_bytes()).unwrap(), Answer::done(expected.into_bytes()));
    }
    (0..1_000).for_each(|at| assert_eq!(bench.get(&key(at)), model.get(&key(at)).cloned(), "{at}"));
    bench.executor.flush().unwrap();
    assert_eq!(counted(&bench.backend), bench.executor.state_digest());
    assert_index_is_exact(&bench.backend);
}

// E11
#[test]
fn replicas_that_share_a_hash_cache_reach_the_same_state_as_one_without_it() {
    let memo = HashMemo::shared();
    let mut alone = Bench::with(config(3));
    let backends = [MemoryBackend::new(), MemoryBackend::new()];
    let open = |backend: &MemoryBackend| {
        let backend = Box::new(backend.clone());
        Executor::open_with(backend, Box::new(crate::common::Words), config(3), memo.clone()).unwrap()
    };
    let mut sharing = [open(&backends[0]), open(&backends[1])];
    let long = "x".repeat(1_300);
    let mut results = Vec::new();
    // More pairs than are remembered, values that come again, and some that are too long to be
    // remembered.
    for round in 0..90u64 {
        let put = |at: u64| format!("put k{} v{}", (round * 17 + at) % 200, round * 40 + at / 2);
        let mut texts: Vec<String> = (0..40).map(put).collect();
        texts.extend([format!("put long{} {long}", round % 5), format!("del k{}", round % 200)]);
        let block = alone.chain.block(vec![request(1, round + 1, &texts)]);
        let result = alone.executor.execute(&block).unwrap();
        assert_eq!(sharing[0].execute(&block).unwrap(), result);
        results.push((block, result));
    }
    // The second one comes later, and skips the last blocks: an older state than what is
    // remembered.
    for (block, result) in &results[..80] {
        assert_eq!(sharing[1].execute(block).unwrap(), *result);
        if result.sequence.0 % 7 == 0 {
            // Other steps lead to the same sums, which lie elsewhere then.
            sharing[1].flush().unwrap();
        }
        if result.sequence.0 % 30 == 0 {
            // A restart at a checkpoint continues with the sums that the backend holds.
            sharing[1] = open(&backends[1]);
            assert_eq!(sharing[1].executed(), result.sequence);
        }
    }
    for (executor, backend) in sharing.iter_mut().zip(&backends) {
        executor.flush().unwrap();
        assert_eq!(counted(backend), executor.state_digest());
    }
    assert_eq!(sharing[0].state_digest(), alone.executor.state_digest());
    assert_ne!(sharing[1].state_digest(), alone.executor.state_digest());
}

// C4, E11: a shared hash is identified by all of its inputs. A diverged replica gets the result of
// applying the same requests to its own state.
#[test]
fn a_diverged_replica_shares_no_differing_hashes() {
    let memo = HashMemo::shared();
    let open = || {
        let backend = Box::new(MemoryBackend::new());
        Executor::open_with(backend, Box::new(crate::common::Words), config(2), memo.clone()).unwrap()
    };
    let mut sound = open();
    let mut astray = open();
    let mut chain = Chain::new();
    let mut alone = Bench::with(config(2));
    let mut others = Vec::new();
    for at in 1..=20 {
        let requests = |value: u64| {
            let put = format!("put k{} {value}", at % 3);
            vec![request(1, at, &[&put]), request(2, at, &[&format!("take k{}", (at + 1) % 3)])]
        };
        let right = sound.execute(&chain.block(requests(at))).unwrap();
        let block = alone.chain.block(requests(if at == 7 { 0 } else { at }));
        let wrong = astray.execute(&block).unwrap();
        assert_eq!(wrong, alone.executor.execute(&block).unwrap(), "block {at}");
        assert_eq!(wrong.state_root != right.state_root, at > 7 && at % 2 == 0, "block {at}");
        if wrong.results[1] != right.results[1] {
            assert_eq!(wrong.results[1].leaf.request, right.results[1].leaf.request);
            others.push(at);
        }
    }
    assert_eq!(others, [9], "the key was taken then");
}
