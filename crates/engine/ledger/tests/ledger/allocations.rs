//! Tests that a replica allocates memory for each request, but not for each of its operations, and
//! that no part of a block keeps the rest in memory.

use crate::common::{Chain, config, request};
use allocation_counter::measure;
use outvote_ledger::archive::bundles;
use outvote_ledger::{
    Answer, Application, ArchivedBlock, Context, Executor, Logic, MemoryBackend, StateReader, StateWriter,
};
use outvote_types::client::Bundle;
use outvote_types::limits::{MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST};
use outvote_types::{Block, OrderedBlock, Request, decode, encode};
use std::hint::black_box;
use std::sync::Arc;

const REQUESTS: u8 = 8;

/// Gives every operation the same result. It allocates nothing if that result is short.
struct Constant(Answer);

impl Application for Constant {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        self.0.clone()
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        self.0.clone()
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

/// Counts the allocations for one block, from its encoding to the results that a client decodes.
fn allocations(operations_per_request: usize, result_bytes: usize) -> u64 {
    let operations = vec!["x".repeat(128); operations_per_request];
    let block = Chain::new().block((0..REQUESTS).map(|client| request(client, 1, &operations)).collect());
    let bytes = encode(&block);
    let application = Box::new(Constant(Answer::done(vec![7; result_bytes])));
    let mut executor = Executor::open(Box::new(MemoryBackend::new()), application, config(1_000)).unwrap();
    let positions: Vec<usize> = (0..block.operations()).collect();
    let counts = measure(|| {
        let block: Block = decode(&bytes).unwrap();
        assert!(block.is_consistent());
        let result = executor.execute(&block).unwrap();
        let ordered = OrderedBlock { id: result.id, block: block.into(), certificate: None };
        let archived = ArchivedBlock::new(Arc::new(ordered), result);
        assert!(archived.results.iter().all(|result| result.answer.length() == result_bytes));
        black_box(encode(&archived));
        for bundle in bundles(&archived, &positions) {
            black_box(decode::<Bundle>(&encode(&bundle)).unwrap());
        }
    });
    counts.count_total
}

/// Returns the allocations that a further operation in a request causes.
fn allocations_per_operation(result_bytes: usize) -> f64 {
    let further = allocations(1_000, result_bytes) - allocations(500, result_bytes);
    further as f64 / (500.0 * f64::from(REQUESTS))
}

#[test]
fn an_operation_with_a_short_result_needs_no_allocation() {
    // A few vectors grow once more.
    let count = allocations_per_operation(15);
    assert!(count < 0.02, "{count} allocations for each operation");
}

#[test]
fn a_long_result_is_allocated_by_the_application_for_the_reply_and_by_the_client() {
    let count = allocations_per_operation(100);
    assert!(count < 3.02, "{count} allocations for each operation");
}

/// Returns the bytes that stay allocated if only the value that `keep` takes from a block is kept.
fn retained_bytes<T>(requests: Vec<Request>, keep: impl FnOnce(&[Request]) -> T) -> usize {
    let bytes = encode(&Chain::new().block(requests));
    let mut kept = None;
    let counts = measure(|| kept = Some(keep(&decode::<Block>(&bytes).unwrap().batches[0].requests)));
    usize::try_from(counts.bytes_current).unwrap()
}

// B1
#[test]
fn a_payload_or_a_request_that_outlives_its_block_keeps_only_its_own_bytes() {
    let short = "x".repeat(100);
    let long = "x".repeat(MAX_OPERATION_BYTES);
    let requests = || vec![request(1, 1, &[&short, &long]), request(2, 1, &[&short, &short])];
    let payload = retained_bytes(requests(), |requests| requests[0].body.operations[0].payload.clone());
    assert_eq!(payload, short.len());
    let small = retained_bytes(requests(), |requests| requests[1].clone());
    assert!(small < 1024, "{small} bytes are kept");
}

// B1
#[test]
fn a_request_keeps_no_room_that_was_reserved_for_longer_operations() {
    let mut operations = vec![String::new(); 100];
    operations[..3].fill("x".repeat(MAX_OPERATION_BYTES));
    let kept = retained_bytes(vec![request(1, 1, &operations)], |requests| requests[0].clone());
    assert!(kept < 3 * MAX_OPERATION_BYTES + 8192, "{kept} bytes are kept");
}

// M1
#[test]
fn false_lengths_in_a_request_reserve_little_memory() {
    let mut operations = vec![String::new(); MAX_OPERATIONS_PER_REQUEST];
    operations[0] = "x".repeat(MAX_OPERATION_BYTES);
    let bytes = encode(&request(1, 1, &operations));
    let counts = measure(|| assert!(decode::<Request>(&bytes[..100]).is_err()));
    assert!(counts.bytes_max < 48 << 10, "{} bytes were reserved", counts.bytes_max);
}
