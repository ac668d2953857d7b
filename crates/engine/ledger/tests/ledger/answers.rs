//! Tests the per-block limits on the size of query responses and on the data that queries read.

use crate::common::{Bench, Words, code, request};
use crate::hindered_transfers::{Seen, Watched};
use outvote_ledger::{BlockResult, ExecutedOperation, Executor};
use outvote_types::limits::{MAX_ANSWER_BYTES, MAX_OPERATIONS_PER_REQUEST};
use std::sync::{Arc, Mutex};

/// Bytes of a long value.
const LONG: usize = 60_000;

/// A state with a long and a short value.
fn bench() -> Bench {
    let mut bench = Bench::new();
    bench.run(vec![request(1, 1, &[format!("put long {}", "x".repeat(LONG)), "put short 1".to_owned()])]);
    bench
}

fn codes(results: &[ExecutedOperation]) -> Vec<&str> {
    results.iter().map(|result| code(&result.answer)).collect()
}

fn answer_bytes(result: &BlockResult) -> usize {
    result.results.iter().map(|result| result.answer.length()).sum()
}

// E12: many clients that request as much as possible still produce a bounded block, and the last
// client gets its own share.
// Faults: F-K09
#[test]
fn the_results_of_a_block_are_bounded_and_every_client_gets_its_share() {
    let mut bench = bench();
    let mut requests: Vec<_> = (2..=40).map(|client| request(client, 1, &["get long"; 20])).collect();
    let mut modest = vec!["get short"; MAX_OPERATIONS_PER_REQUEST];
    modest[0] = "get long";
    requests.push(request(41, 1, &modest));
    let result = bench.run(requests);
    assert!(answer_bytes(&result) <= 17 << 20, "{} bytes", answer_bytes(&result));
    let (crowd, modest) = result.results.split_at(39 * 20);
    assert!(codes(crowd).contains(&"no-room-for-answer"));
    assert!(codes(modest).iter().all(|code| *code == "done"));
    // There is room again in the next one.
    let again = bench.run(vec![request(40, 2, &["get long"])]);
    assert_eq!(codes(&again.results), ["done"]);
}

// E12, E7: an operation whose result does not fit has no effect, and later operations still run.
#[test]
fn an_operation_whose_result_does_not_fit_changes_nothing() {
    let mut bench = bench();
    let fitting = MAX_ANSWER_BYTES / LONG;
    let mut operations = vec!["get long"; fitting];
    operations.extend(["take long", "take short"]);
    let result = bench.run(vec![request(2, 1, &operations)]);
    let mut expected = vec!["done"; fitting + 2];
    expected[fitting] = "answers-too-long";
    assert_eq!(codes(&result.results), expected);
    assert_eq!((bench.get("long").map(|value| value.len()), bench.get("short")), (Some(LONG), None));
    let alone = bench.run(vec![request(2, 2, &["take long"])]);
    assert_eq!((codes(&alone.results), bench.get("long")), (vec!["done"], None));
}

// E12: each of a thousand small queries could make every replica read as much as a long response
// holds.
// Faults: F-K09
#[test]
fn ordered_queries_share_one_read_limit() {
    let mut bench = Bench::new();
    let puts: Vec<String> = (0..1_000).map(|at| format!("put k{at} 1")).collect();
    bench.run(vec![request(1, 1, &puts)]);
    let mut queries = vec!["get k*"; 100];
    queries.push("get k7");
    let result = bench.run(vec![request(2, 1, &queries), request(3, 1, &["get k*"])]);
    let codes = codes(&result.results);
    assert_eq!(codes[..4], ["done"; 4]);
    assert!(codes[4..100].iter().all(|code| *code == "reads-too-much"), "{codes:?}");
    assert_eq!(codes[100..], ["done"; 2], "little is always read, and nobody else goes short");
}

// E12: a few long values cost as much to read as thousands of short ones.
// Faults: F-K09
#[test]
fn long_values_count_towards_the_read_limit_by_size() {
    let mut bench = Bench::new();
    let mut puts: Vec<String> = (0..16).map(|at| format!("put long{at} {}", "x".repeat(LONG))).collect();
    puts.push("put short 1".to_owned());
    bench.run(vec![request(1, 1, &puts)]);
    // Each reads a megabyte, and says a number.
    let mut queries = vec!["get long*"; 100];
    queries.push("get short");
    let result = bench.run(vec![request(2, 1, &queries), request(3, 1, &["get long*"])]);
    let codes = codes(&result.results);
    let answered = codes[..100].iter().take_while(|code| **code == "done").count();
    assert!((10..=20).contains(&answered), "{answered} megabytes");
    assert!(codes[answered..100].iter().all(|code| *code == "reads-too-much"), "{codes:?}");
    assert_eq!(codes[100..], ["done"; 2], "little is always read, and nobody else goes short");
}

// E12: a query that is rejected because of a long value has still read it. Otherwise, one client
// could make every replica read a gigabyte with each request.
// Faults: F-K09
#[test]
fn reads_of_rejected_queries_count_towards_the_limit() {
    let mut bench = Bench::new();
    bench.run(vec![request(1, 1, &["longest-value", "put short 1"])]);
    bench.executor.flush().unwrap();
    // What a new process has in its database alone.
    let seen = Arc::new(Mutex::new(Seen::default()));
    let watched = Watched(bench.backend.clone(), Arc::clone(&seen));
    bench.executor = Executor::open(Box::new(watched), Box::new(Words), bench.config).unwrap();
    let mut queries = vec!["get big"; 1_000];
    queries.push("get short");
    let result = bench.run(vec![request(2, 1, &queries), request(3, 1, &["get short", "get big"])]);
    let codes = codes(&result.results);
    assert_eq!(codes[0], "done");
    assert!(codes[1..1_001].iter().all(|code| *code == "reads-too-much"), "{codes:?}");
    assert_eq!(codes[1_001..], ["done"; 2], "nobody else goes short");
    let got = seen.lock().unwrap().got;
    assert!(got < 30, "{got} values were read");
}

// E12: a newer program looks up how to respond and an older one does not, but both must give the
// same response.
#[test]
fn reading_the_rules_version_does_not_count_towards_the_limit() {
    let mut bench = Bench::new();
    bench.run(vec![request(1, 1, &["longest-value", "put rules 2"])]);
    let mut queries = vec!["get big"; 100];
    queries.extend(["get rules", "get =rules"]);
    let result = bench.run(vec![request(2, 1, &queries)]);
    assert_eq!(codes(&result.results)[100..], ["reads-too-much", "done"]);
}
