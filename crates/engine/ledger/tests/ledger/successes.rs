//! Tests how a replica knows that an author has had a successful command (P25, P26).

use crate::common::{Bench, client, request};

const ADA: u8 = 1;
const STRANGER: u8 = 2;
const READER: u8 = 3;

fn has_succeeded(bench: &Bench, name: u8) -> bool {
    bench.executor.has_succeeded(&client(name)).unwrap()
}

fn is_recognised(bench: &Bench, name: u8, nonce: u64, command: &str) -> bool {
    bench.executor.standing(&request(name, nonce, &[command]), false).unwrap().has_passed_trial
}

fn passes_trial(bench: &mut Bench, name: u8, nonce: u64, command: &str) -> bool {
    bench.executor.try_command(&request(name, nonce, &[command]).body).unwrap();
    is_recognised(bench, name, nonce, command)
}

// P25
#[test]
fn a_success_is_remembered_after_later_rejections_and_a_restart() {
    let mut bench = Bench::new();
    bench.run(vec![request(ADA, 1, &["put key value"])]);
    bench.run(vec![
        request(ADA, 2, &["junk"]),
        request(STRANGER, 1, &["junk"]),
        request(READER, 1, &["get key"]),
    ]);
    for _ in 0..2 {
        assert_eq!([ADA, STRANGER, READER].map(|name| has_succeeded(&bench, name)), [true, false, false]);
        bench.restart();
    }
}

// P26
#[test]
fn a_trial_recognises_an_author_and_changes_no_state() {
    let mut bench = Bench::new();
    bench.run(vec![request(ADA, 1, &["junk"])]);
    let before = bench.executor.state_digest();
    assert!(passes_trial(&mut bench, ADA, 2, "put key value"));
    assert!(!is_recognised(&bench, ADA, 2, "junk"), "a trial covers only its own request");
    assert_eq!((bench.executor.state_digest(), bench.get("key")), (before, None));
    bench.run(Vec::new());
    bench.restart();
    assert_eq!((bench.executor.state_digest(), bench.get("key")), (before, None));
    assert!(!has_succeeded(&bench, ADA), "only a committed success is stored");
}

// P26
#[test]
fn each_executed_request_earns_one_trial() {
    let mut bench = Bench::new();
    assert!(!passes_trial(&mut bench, STRANGER, 1, "put key value"));
    bench.run(vec![request(STRANGER, 1, &["junk"])]);
    assert!(!passes_trial(&mut bench, STRANGER, 3, "put key value"));
    assert!(!passes_trial(&mut bench, STRANGER, 2, "panic"));
    assert!(!passes_trial(&mut bench, STRANGER, 2, "put key value"));
    bench.run(vec![request(STRANGER, 2, &["junk"])]);
    assert!(passes_trial(&mut bench, STRANGER, 3, "put key value"));
}
