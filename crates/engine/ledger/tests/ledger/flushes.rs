//! Tests slow flushes: data that is being flushed stays readable, but does not count as durable
//! yet.

use crate::common::{Bench, Chain, Words, config, kinds, open, request};
use crate::failing_database::Failing;
use outvote_ledger::{Backend, BlockResult, ExecutionError, Executor, ExecutorConfig, MemoryBackend};
use outvote_types::{Block, ResultKind, Sequence};
use std::sync::Arc;

/// No checkpoint comes in between: it would flush by itself.
const NEVER: u64 = 1_000;

/// Blocks that put, overwrite, delete and list a few keys, and hold a request back for a block.
pub(crate) fn blocks(count: u64) -> Vec<Block> {
    let mut chain = Chain::new();
    let block = |at: u64| {
        let texts = [
            format!("put k{} {at}", at * 7 % 11),
            format!("del k{}", at * 5 % 11),
            format!("put k{} {}", at * 3 % 11, "v".repeat((at % 5) as usize * 40)),
            "list k".to_owned(),
        ];
        // The second client's nonces come in pairs, the later one first: it is held until the next
        // block.
        let nonce = if at % 2 == 1 { at + 1 } else { at - 1 };
        vec![request(1, at, &texts), request(2, nonce, &["list k"])]
    };
    (1..=count).map(|at| chain.block(block(at))).collect()
}

fn answers(result: &BlockResult) -> Vec<(ResultKind, outvote_types::Answer)> {
    kinds(result).into_iter().zip(result.results.iter().map(|one| one.answer.clone())).collect()
}

// B1: a block may delete thousands of long values. Memory need not keep them while the database
// still does, and the hash sums are unaffected.
#[test]
fn deleted_values_are_freed_from_memory_immediately() {
    let mut often = Bench::with(config(NEVER));
    let mut never = Bench::with(config(NEVER));
    for (text, nonce) in ["longest-value", "heap big", "del big", "heap big", "put big 1"].iter().zip(1..) {
        let stored = often.backend.get(b"\x02big").unwrap();
        let holders = stored.as_ref().map(Arc::strong_count);
        often.run(vec![request(1, nonce, &[text])]);
        if *text == "del big" {
            assert_eq!(stored.as_ref().map(Arc::strong_count), holders);
        }
        never.run(vec![request(1, nonce, &[text])]);
        assert_eq!(often.executor.state_digest(), never.executor.state_digest(), "after {text}");
        often.restart();
    }
}

// B1: a block may delete 65,536 values, so a few KiB each add up to hundreds of megabytes.
#[test]
fn short_deleted_values_are_also_freed_from_memory() {
    let mut bench = Bench::with(config(NEVER));
    bench.run(vec![request(1, 1, &[format!("put k {}", "v".repeat(2_000))])]);
    bench.restart();
    let stored = bench.backend.get(b"\x02k").unwrap().unwrap();
    let holders = Arc::strong_count(&stored);
    bench.run(vec![request(1, 2, &["del k"])]);
    assert_eq!(Arc::strong_count(&stored), holders);
}

// E11: a flush is one database commit. Until it completes, a restart recovers from the log.
#[test]
fn an_unfinished_flush_does_not_count_as_durable() {
    let blocks = blocks(8);
    let backend = MemoryBackend::with_commit_delay(2);
    let mut executor = open(&backend, config(NEVER));
    blocks[..3].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    executor.begin_flush().unwrap();
    assert_eq!((executor.flushed(), executor.restarts_at()), (Sequence(0), Sequence(0)));
    // The process dies; the log must still have everything.
    drop(executor);
    let mut executor = open(&backend, config(NEVER));
    assert_eq!(executor.executed(), Sequence(0));
    blocks[..3].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    executor.begin_flush().unwrap();
    assert!(!executor.is_flush_done().unwrap());
    executor.execute(&blocks[3]).unwrap();
    assert_eq!(executor.flushed(), Sequence(0));
    executor.execute(&blocks[4]).unwrap();
    assert_eq!((executor.flushed(), executor.restarts_at()), (Sequence(3), Sequence(3)));
    drop(executor);
    let mut executor = open(&backend, config(NEVER));
    assert_eq!(executor.executed(), Sequence(3));
    blocks[3..].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    let mut straight = Bench::with(config(NEVER));
    blocks.iter().for_each(|block| drop(straight.executor.execute(block).unwrap()));
    assert_eq!(executor.state_digest(), straight.executor.state_digest());
}

// Execution waits while a flush computes hash sums. Some are therefore computed between blocks,
// with the same result.
#[test]
fn hashing_done_before_a_flush_is_not_repeated_by_it() {
    let mut sooner = Bench::with(config(NEVER));
    let mut later = Bench::with(config(NEVER));
    let mut parts = 0;
    for at in 1..=60 {
        // Most keys are new, and some are written again and again.
        let texts: Vec<String> = (0..200).map(|key| format!("put {}-{key} {at}", at.min(key * 2))).collect();
        sooner.run(vec![request(1, at, &texts)]);
        later.run(vec![request(1, at, &texts)]);
        if at == 25 {
            assert!(sooner.executor.hash_ahead(), "few keys wait yet");
        }
    }
    while !sooner.executor.hash_ahead() {
        parts += 1;
    }
    assert!(parts > 0, "one at a time");
    sooner.executor.flush().unwrap();
    assert_eq!(sooner.executor.state_digest(), later.executor.state_digest());
    crate::common::assert_index_is_exact(&sooner.backend);
}

// The end of a flush does not hash all intervening writes at once, although it frees the data that
// the database now has.
#[test]
fn pending_hashing_stays_pending_when_a_flush_ends() {
    let backend = MemoryBackend::with_commit_delay(1_000);
    let mut executor = open(&backend, config(NEVER));
    let mut straight = Bench::with(config(NEVER));
    for at in 1..=24u64 {
        let texts: Vec<String> = if at == 1 {
            // More than stays in memory.
            vec!["heap a b c d e f g h i".to_owned(), "heap j k l m n o p q r".to_owned()]
        } else {
            (0..500).map(|key| format!("put {at}-{key} {at}")).collect()
        };
        let block = straight.chain.block(vec![request(1, at, &texts)]);
        straight.executor.execute(&block).unwrap();
        executor.execute(&block).unwrap();
        if at == 1 {
            executor.begin_flush().unwrap();
        }
    }
    executor.wait_for_flush().unwrap();
    assert_eq!(executor.flushed(), Sequence(1));
    assert!(!executor.hash_ahead(), "all of it was summed up at once");
    assert_eq!(executor.state_digest(), straight.executor.state_digest());
    executor.flush().unwrap();
    crate::common::assert_index_is_exact(&backend);
    assert_eq!(open(&backend, config(NEVER)).state_digest(), straight.executor.state_digest());
}

// E11: the database also commits other data. That changes nothing here, and earlier and later
// flushes count as usual.
#[test]
fn an_unrelated_database_commit_does_not_count_as_a_flush() {
    let blocks = blocks(10);
    let backend = MemoryBackend::with_commit_delay(100);
    let mut executor = open(&backend, config(4));
    let mut straight = Bench::with(config(4));
    for (block, at) in blocks.iter().zip(1..) {
        let expected = straight.executor.execute(block).unwrap();
        assert_eq!(answers(&executor.execute(block).unwrap()), answers(&expected), "block {at}");
        executor.begin_side_commit().unwrap();
        assert_eq!(executor.flushed(), Sequence(at / 4 * 4), "only checkpoints were flushed");
    }
    drop(executor);
    let mut executor = open(&backend, config(4));
    assert_eq!(executor.executed(), Sequence(8));
    blocks[8..].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    assert_eq!(executor.state_digest(), straight.executor.state_digest());
}

#[test]
fn data_is_readable_while_it_is_being_flushed() {
    let blocks = blocks(40);
    for (lasts, every) in [(0, 1), (1, 1), (3, 2), (5, 3), (100, 7)] {
        let backend = MemoryBackend::with_commit_delay(lasts);
        let mut executor = open(&backend, config(NEVER));
        let mut straight = Bench::with(config(NEVER));
        for (block, at) in blocks.iter().zip(1..) {
            let expected = straight.executor.execute(block).unwrap();
            let found = executor.execute(block).unwrap();
            assert_eq!(answers(&found), answers(&expected), "block {at}, flushes last {lasts}");
            for key in 0..11 {
                let query = format!("get k{key}");
                let asked = |executor: &Executor| executor.query(query.as_bytes()).unwrap();
                assert_eq!(asked(&executor), asked(&straight.executor), "k{key} after block {at}");
            }
            if at % every == 0 {
                executor.begin_flush().unwrap();
            }
            assert_eq!(executor.state_digest(), straight.executor.state_digest(), "after block {at}");
        }
        executor.flush().unwrap();
        assert_eq!(executor.flushed(), Sequence(40));
        crate::common::assert_index_is_exact(&backend);
        let mut again = open(&backend, config(NEVER));
        assert_eq!(again.state_digest(), straight.executor.state_digest());
    }
}

// The data that stays in memory after a flush is bounded. The rest is read from the database, and
// is overwritten and counted as usual.
#[test]
fn data_evicted_by_a_flush_is_read_from_the_database() {
    let backend = MemoryBackend::with_commit_delay(1);
    let mut executor = open(&backend, config(NEVER));
    // It never flushes, so it has everything in memory.
    let mut straight = Bench::with(config(NEVER));
    for round in 1..=7 {
        // Five MiB, of which the next round overwrites a quarter.
        let long = "v".repeat(65_000 + round);
        let mut texts: Vec<String> = (0..80).map(|at| format!("put k{} {long}", round * 60 + at)).collect();
        texts.extend([format!("del k{}", round * 30), format!("put s{round} {round}"), "list s".to_owned()]);
        let block = straight.chain.block(vec![request(1, round as u64, &texts)]);
        let expected = straight.executor.execute(&block).unwrap();
        assert_eq!(answers(&executor.execute(&block).unwrap()), answers(&expected), "round {round}");
        executor.begin_flush().unwrap();
        for key in (0..round * 60 + 80).step_by(15) {
            let asked = |executor: &Executor| executor.query(format!("get k{key}").as_bytes()).unwrap();
            assert!(asked(&executor) == asked(&straight.executor), "k{key} after round {round}");
        }
    }
    executor.flush().unwrap();
    assert_eq!(executor.state_digest(), straight.executor.state_digest());
    crate::common::assert_index_is_exact(&backend);
}

// E11: the power may fail just after the commit became durable, before its completion is reported.
#[test]
fn a_restart_continues_from_a_flush_whose_completion_was_not_observed() {
    let blocks = blocks(12);
    for restarts_at_checkpoint in [false, true] {
        let config = ExecutorConfig { restarts_at_checkpoint, ..config(4) };
        let mut straight = Bench::with(config);
        blocks.iter().for_each(|block| drop(straight.executor.execute(block).unwrap()));
        for stop in 1..12 {
            let backend = MemoryBackend::with_commit_delay(100);
            let mut executor = open(&backend, config);
            blocks[..stop].iter().for_each(|block| drop(executor.execute(block).unwrap()));
            executor.begin_flush().unwrap();
            let log_begins_at = executor.restarts_at();
            drop(executor);
            backend.land();
            let mut executor = open(&backend, config);
            let came_to = executor.executed();
            assert!(log_begins_at <= came_to, "the log has what follows {came_to:?}");
            assert!(came_to == Sequence(stop as u64) || restarts_at_checkpoint, "{came_to:?} of {stop}");
            let done = usize::try_from(came_to.0).unwrap();
            blocks[done..].iter().for_each(|block| drop(executor.execute(block).unwrap()));
            assert_eq!(executor.state_digest(), straight.executor.state_digest(), "stopped after {stop}");
        }
    }
}

// D20: this also holds if the failure occurs while later blocks are executing.
#[test]
fn a_flush_that_fails_later_stops_the_executor() {
    let blocks = blocks(3);
    type Ask = fn(&mut Executor, &Block) -> Result<(), ExecutionError>;
    let ways: [Ask; 4] = [
        |executor, block| executor.execute(block).map(drop),
        |executor, _| executor.flush(),
        |executor, _| executor.begin_flush(),
        |executor, _| executor.is_flush_done().map(drop),
    ];
    for way in ways {
        let inner = MemoryBackend::new();
        let backend = Failing::after_a_flush_begins(inner.clone());
        let mut executor = Executor::open(Box::new(backend), Box::new(Words), config(NEVER)).unwrap();
        executor.execute(&blocks[0]).unwrap();
        executor.begin_flush().unwrap();
        let error = way(&mut executor, &blocks[1]).unwrap_err();
        assert!(matches!(error, ExecutionError::Backend(_)), "{error}");
        assert_eq!(executor.flushed(), Sequence(0));
        assert_eq!(executor.execute(&blocks[1]).unwrap_err(), ExecutionError::Stopped);
        assert_eq!(open(&inner, config(NEVER)).executed(), Sequence(0));
    }
}
