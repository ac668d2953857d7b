//! Tests that a read view shows exactly the state after its block, whatever happens later.

use crate::common::{Bench, Chain, Words, config, request};
use outvote_ledger::{
    Answer, Application, Context, Executor, Logic, MemoryBackend, Reading, StateReader, StateWriter,
};
use outvote_types::Digest;
use std::sync::Arc;

const KEYS: u64 = 701;

/// Responds with a digest of everything that a query can read.
struct Everything;

impl Application for Everything {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Words.apply(context, operation, state)
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        let values: Vec<_> = (0..KEYS).map(|key| state.get(format!("k{key}").as_bytes())).collect();
        let ranges = [("k", "", 999), ("k2", "k55", 999), ("k31", "k6", 70), ("k5", "k4", 9)].map(
            |(from, to, limit)| {
                let from = from.as_bytes();
                let to = to.as_bytes();
                (state.range(from, to, limit), state.range_rev(from, to, limit))
            },
        );
        let all = format!("{:?}", (values, ranges, state.time(), state.caller()));
        Answer::done(Digest::of(all.as_bytes()).0.to_vec())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

// R7
#[test]
fn a_view_keeps_its_state_across_later_blocks_flushes_and_evictions() {
    let backend = Box::new(MemoryBackend::with_commit_delay(2));
    let mut executor = Executor::open(backend, Box::new(Everything), config(7)).unwrap();
    let mut chain = Chain::new();
    let mut views = Vec::new();
    let reading = Reading::Watched(Some(Default::default()));
    for block in 1..=50 {
        let verbs = ["put", "del", "put", "refuse", "put"].into_iter().cycle();
        let write = |(at, verb): (u64, &str)| format!("{verb} k{} {block}", (block * 131 + at * at) % KEYS);
        let mut operations: Vec<String> = (0..150u64).zip(verbs).map(write).collect();
        if block == 19 {
            // The next flush evicts the overlay, because it is now too large.
            operations.extend((0..17).map(|at| format!("heap a{at}")));
        }
        executor.execute(&chain.block(vec![request(1, block, &operations)])).unwrap();
        // During this gap, the writes outnumber the keys, so the copy of the overlay is discarded.
        if !(33..43).contains(&block) {
            views.push((
                block,
                executor.read_view(&reading).unwrap(),
                executor.answer(&[], &reading).unwrap(),
            ));
        }
    }
    for (block, view, expected) in views {
        assert_eq!(view.sequence().0, block);
        assert_eq!(view.answer(&Everything, &[], &reading).unwrap(), Some(expected), "block {block}");
    }
}

#[test]
fn queries_share_a_view_until_it_is_closed() {
    let mut bench = Bench::new();
    let reading = Reading::Anonymous;
    bench.run(vec![request(1, 1, &["put key 1"])]);
    let mut view = || bench.executor.read_view(&reading).unwrap();
    let first = view();
    assert!(Arc::ptr_eq(&first, &view()));
    first.close();
    assert_eq!(first.answer(&Words, b"get key", &reading).unwrap(), None);
    assert_eq!(
        view().answer(&Words, b"get key", &reading).unwrap(),
        Some((Answer::done(b"1".to_vec()), None))
    );
}
