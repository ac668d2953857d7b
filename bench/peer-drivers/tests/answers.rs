//! Tests the generated writes, and parsing CometBFT's responses.

use outvote_peer_load::cometbft::{refused, transactions};
use outvote_peer_load::keys::Keys;
use outvote_peer_load::{Payload, rate_of_blocks};
use serde_json::json;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

fn batch() -> Vec<String> {
    vec!["a".to_owned(), "b".to_owned(), "c".to_owned()]
}

#[test]
fn transactions_are_resubmitted_to_a_full_mempool_unless_they_are_duplicates() {
    let full = json!({"id": 0, "error": {"data": "mempool is full"}});
    let known = json!({"id": 1, "error": {"data": "tx already exists in cache"}});
    let taken = json!({"id": 2, "result": {"code": 0}});
    assert_eq!(refused(&batch(), &json!([full, known, taken])), ["a"]);
}

#[test]
fn a_batch_of_one_may_get_a_single_response_object() {
    assert!(refused(&batch()[..1], &json!({"id": 0, "result": {"code": 0}})).is_empty());
}

#[test]
fn an_empty_block_is_counted_as_a_block() {
    let block = |transactions| json!({"result": {"block": {"data": {"txs": transactions}}}});
    assert_eq!(transactions(&block(json!(["eA=="]))), Some(vec!["eA=="]));
    assert_eq!(transactions(&block(json!(null))), Some(Vec::new()));
    assert_eq!(transactions(&json!({"error": {"code": -32603}})), None);
}

#[test]
fn the_rate_of_slow_blocks_does_not_depend_on_where_the_interval_starts() {
    let begun = Instant::now();
    let at = |ms: u64| begun + Duration::from_millis(ms);
    let blocks: Vec<_> = (0..8).map(|number| (at(number * 1250), 5000)).collect();
    for from in [100, 1200, 2400] {
        assert_eq!(rate_of_blocks(&blocks, at(from), at(from + 4000)), Some(4000.0));
    }
    assert_eq!(rate_of_blocks(&blocks, at(100), at(200)), Some(4000.0));
    assert_eq!(rate_of_blocks(&blocks, at(100), at(9000)), None);
}

#[test]
fn writes_are_distinct_and_use_as_many_keys_as_outvote_bench() {
    let payload = Payload::new(1, 256, Keys::Fixed);
    let writes = (0..2).flat_map(|client| (0..20_000).map(move |number| (client, number)));
    let (keys, values): (BTreeSet<_>, BTreeSet<_>) =
        writes.map(|(client, number)| payload.operation(client, number)).unzip();
    assert_eq!((keys.len(), values.len()), (16_384, 40_000));
    assert!(keys.iter().zip(&values).all(|(key, value)| key.len() + value.len() == 256));
}
