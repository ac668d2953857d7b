//! Tests which checkpoint requests make a checkpoint due (C25, C26), and what it discards (C28).

use crate::common::{Bench, request};
use crate::epoch_changes::first_committee;
use outvote_ledger::state::MAX_SNAPSHOTS;
use outvote_types::checkpoint::FIRST_CHECKPOINT_REQUEST_NONCE;
use outvote_types::{Blob, Request, ResultKind, Sequence};

/// The client whose key is the voting key in `first_committee`.
pub(crate) const MEMBER: u8 = 1;
const SECOND_US: u64 = 1_000_000;

pub(crate) fn checkpoint_request(sender: u8) -> Request {
    request(sender, FIRST_CHECKPOINT_REQUEST_NONCE.0, &[""])
}

fn is_granted(bench: &mut Bench, request: Request) -> bool {
    bench.executor.set_committees(vec![(Sequence(0), first_committee())]);
    bench.run(vec![request]).state_root.is_some()
}

// C25
#[test]
fn only_a_members_request_causes_a_checkpoint() {
    let mut bench = Bench::new();
    assert!(!is_granted(&mut bench, checkpoint_request(9)));
    let plain_tick = request(MEMBER, FIRST_CHECKPOINT_REQUEST_NONCE.0 - 1, &[""]);
    assert!(!is_granted(&mut bench, plain_tick));
    assert!(is_granted(&mut bench, checkpoint_request(MEMBER)));
    assert_eq!(bench.executor.snapshots().last().unwrap().sequence(), Sequence(3));
}

// C25
#[test]
fn a_request_changes_neither_the_state_nor_the_results() {
    let mut granting = Bench::new();
    granting.executor.set_committees(vec![(Sequence(0), first_committee())]);
    // Without a committee, an executor ignores the request as an older release does.
    let mut ignoring = Bench::new();
    let before = ignoring.executor.state_digest();
    let granted = granting.run(vec![checkpoint_request(MEMBER)]);
    let ignored = ignoring.run(vec![checkpoint_request(MEMBER)]);
    assert_eq!((granted.state_root, ignored.state_root), (Some(before), None));
    assert_eq!(granted.result_root, ignored.result_root);
    assert_eq!(granted.results[0].leaf.kind, ResultKind::TooFar);
}

// C26
#[test]
fn a_second_has_at_most_one_requested_checkpoint_even_across_restarts() {
    let mut bench = Bench::new();
    for _ in 0..3 {
        assert!(is_granted(&mut bench, checkpoint_request(MEMBER)));
        for _ in 0..3 {
            bench.restart();
            assert!(!is_granted(&mut bench, checkpoint_request(MEMBER)));
        }
        bench.chain.time = bench.chain.time.plus(SECOND_US);
        bench.run(Vec::new());
        bench.restart();
    }
}

// C28
#[test]
fn requested_checkpoints_leave_a_peer_a_minute_to_read_a_snapshot() {
    let mut bench = Bench::new();
    let mut lives = Vec::new();
    let mut read = (Sequence(1), 0);
    for second in 0..200 {
        assert!(is_granted(&mut bench, checkpoint_request(MEMBER)));
        bench.chain.time = bench.chain.time.plus(SECOND_US);
        let snapshots = bench.executor.snapshots();
        assert!(snapshots.len() <= MAX_SNAPSHOTS + 61, "{}", snapshots.len());
        // A liar reads every snapshot, so that the oldest ones have to go.
        for snapshot in snapshots {
            snapshot.chunk(0, &Blob::<1>::default()).unwrap();
        }
        if snapshots.iter().all(|snapshot| snapshot.sequence() != read.0) {
            lives.push(second - read.1);
            read = (bench.executor.executed(), second);
        }
    }
    assert_eq!(lives, [60, 60, 60]);
}
