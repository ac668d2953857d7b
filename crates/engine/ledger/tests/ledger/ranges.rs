//! Tests range reads over recently deleted keys: results are correct, and the deleted keys are not
//! scanned again by every query.

use crate::common::{Chain, Words, config, request};
use crate::hindered_transfers::{Seen, Watched};
use outvote_ledger::{
    Answer, Application, Context, Executor, Logic, MemoryBackend, StateReader, StateWriter,
};
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

// E12: a query is charged only for what it finds. A client that deleted many keys and then queried
// the rest a thousand times could otherwise keep all replicas busy for minutes.
// Faults: F-K09
#[test]
fn deleted_keys_are_scanned_once_instead_of_by_each_query() {
    let seen = Arc::new(Mutex::new(Seen::default()));
    let watched = Watched(MemoryBackend::new(), Arc::clone(&seen));
    let mut executor = Executor::open(Box::new(watched), Box::new(Words), config(1_000)).unwrap();
    let mut chain = Chain::new();
    let all = |word: &str| (0..1_000).map(|at| format!("{word} k{at:03} 1")).collect::<Vec<_>>();
    let last = "put last 1".to_owned();
    executor.execute(&chain.block(vec![request(1, 1, &[all("put"), vec![last]].concat())])).unwrap();
    executor.flush().unwrap();
    executor.execute(&chain.block(vec![request(1, 2, &all("del"))])).unwrap();
    let before = seen.lock().unwrap().read;
    // A part of what is gone, and what is left.
    let queries: Vec<String> =
        (0..250).flat_map(|at| [format!("get k{}*", at % 10), "get *".into()]).collect();
    let result = executor.execute(&chain.block(vec![request(1, 3, &queries)])).unwrap();
    for results in result.results.chunks(2) {
        let answers = [&results[0].answer, &results[1].answer];
        assert_eq!(answers, [&Answer::done(b"0".to_vec()), &Answer::done(b"1".to_vec())]);
    }
    let read = seen.lock().unwrap().read - before;
    assert!(read < 5_000, "{read} pairs were read for 250 answers of one");
}

/// Puts a key, and says how many lie between two.
struct Between;

impl Application for Between {
    fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        state.put(operation, b"");
        Answer::done(Vec::new())
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        let (from, to) = std::str::from_utf8(query).unwrap().split_once(' ').unwrap();
        let found = state.range(from.as_bytes(), to.as_bytes(), 9);
        Answer::done(found.len().to_string().into_bytes())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

#[test]
fn descending_reads_skip_deleted_keys_after_the_first_read() {
    let seen = Arc::new(Mutex::new(Seen::default()));
    let watched = Watched(MemoryBackend::new(), Arc::clone(&seen));
    let mut executor = Executor::open(Box::new(watched), Box::new(Bytes), config(1_000)).unwrap();
    let mut chain = Chain::new();
    let writes = |keys: std::ops::Range<u8>, value| {
        [String::from_utf8(keys.flat_map(|key| [key, value]).collect()).unwrap()]
    };
    executor.execute(&chain.block(vec![request(1, 1, &writes(0..100, 1))])).unwrap();
    executor.flush().unwrap();
    executor.execute(&chain.block(vec![request(1, 2, &writes(1..100, 0))])).unwrap();
    let before = seen.lock().unwrap().read;
    for _ in 0..100 {
        assert_eq!(executor.query(&[0, 200, 1, 1]).unwrap(), Answer::done(vec![0, 1]));
    }
    let read = seen.lock().unwrap().read - before;
    assert!(read <= 200, "{read} pairs were read for 100 responses of one pair");
}

// B1: the bounds of an empty range are cached, and a client may send bounds that are longer than
// any key.
#[test]
fn range_bounds_are_limited_to_the_maximum_key_length() {
    let seen = Arc::new(Mutex::new(Seen::default()));
    let watched = Watched(MemoryBackend::new(), Arc::clone(&seen));
    let mut executor = Executor::open(Box::new(watched), Box::new(Between), config(1_000)).unwrap();
    let longest = "k".repeat(1_023);
    let keys = [longest[1..].to_owned(), longest.clone(), format!("{}l", &longest[1..])];
    executor.execute(&Chain::new().block(vec![request(1, 1, &keys)])).unwrap();
    // It lies between the last two.
    let beyond: &str = &longest.repeat(60);
    for (from, to, expected) in [("k", beyond, "2"), (beyond, "l", "1"), (beyond, beyond, "0")] {
        let answer = executor.query(format!("{from} {to}").as_bytes()).unwrap();
        assert_eq!(answer, Answer::done(expected.as_bytes().to_vec()));
    }
    assert_eq!(seen.lock().unwrap().longest, 1 + 1_023 + 1);
}

/// Each two bytes of an operation are a key and its value, or 0 to delete it; one more refuses all
/// of it.
struct Bytes;

impl Application for Bytes {
    fn apply(&self, _: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let (writes, rest) = operation.as_chunks::<2>();
        for [key, value] in writes {
            match value {
                0 => state.delete(&[*key]),
                value => state.put(&[*key], &[*value]),
            }
            // What is found between two writes must not be believed after them, nor once they are
            // taken back.
            let _ = state.range(&[key.saturating_sub(9)], &[], 2);
            let _ = state.range_rev(&[], &[key + 9], 2);
        }
        if rest.is_empty() { Answer::done(Vec::new()) } else { Answer::refused("no", "because") }
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        let read = if query.len() > 3 { StateReader::range_rev } else { StateReader::range };
        let pairs = read(state, &query[..1], &query[1..2], usize::from(query[2]));
        Answer::done(pairs.into_iter().flat_map(|(key, value)| [key, value].concat()).collect())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

const KEYS: u8 = 60;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn ranges_find_the_remaining_keys_after_any_deletions(
        steps in prop::collection::vec(
            (
                prop::collection::vec((0..KEYS, prop_oneof![4 => Just(0u8), 1 => 1..100u8]), 0..12),
                0..4u8,
                0..6u8,
                (0..KEYS, 1..=KEYS, 0..5u8),
            ),
            1..60,
        ),
    ) {
        let backend = MemoryBackend::with_commit_delay(2);
        let mut executor = Executor::open(Box::new(backend), Box::new(Bytes), config(1_000)).unwrap();
        let mut chain = Chain::new();
        let mut model = BTreeMap::new();
        let all: Vec<(u8, u8)> = (0..KEYS).map(|key| (key, 1)).collect();
        let steps = [(all, 1, 0, (0, KEYS, 4))].into_iter().chain(steps);
        for (nonce, (writes, refusal, flush, (from, to, limit))) in (1..).zip(steps) {
            let mut operation: Vec<u8> = writes.iter().flat_map(|(key, value)| [*key, *value]).collect();
            if refusal == 0 {
                operation.push(0);
            } else {
                model.extend(writes);
            }
            let text = String::from_utf8(operation).unwrap();
            executor.execute(&chain.block(vec![request(1, nonce, &[text])])).unwrap();
            match flush {
                0 => executor.flush().unwrap(),
                1 => executor.begin_flush().unwrap(),
                _ => {}
            }
            let found = model.iter().filter(|(key, value)| (from..to).contains(*key) && **value > 0);
            let last = found.clone().rev().take(usize::from(limit));
            let expected = last.flat_map(|(key, value)| [*key, *value]).collect();
            prop_assert_eq!(executor.query(&[from, to, limit, 1]).unwrap(), Answer::done(expected));
            let expected = found.take(usize::from(limit)).flat_map(|(key, value)| [*key, *value]).collect();
            prop_assert_eq!(executor.query(&[from, to, limit]).unwrap(), Answer::done(expected));
        }
    }
}
