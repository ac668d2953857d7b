//! Tests flushing checkpoints to disk: a checkpoint does not block later blocks, and the ledger
//! waits for one that may still become stable.

use crate::common::{Bench, config, open};
use crate::flushes::blocks;
use outvote_ledger::state::checkpoint::CheckpointState;
use outvote_ledger::{ExecutorConfig, MemoryBackend};
use outvote_types::{Blob, BoundedVec, CheckpointCertificate, Data, Digest, Sequence};

// C6: a checkpoint can be marked only until the next flush starts.
#[test]
fn a_checkpoint_that_may_still_become_stable_is_awaited_and_marked() {
    let blocks = blocks(7);
    let config = ExecutorConfig { restarts_at_checkpoint: true, ..config(4) };
    let backend = MemoryBackend::with_commit_delay(1);
    let mut executor = open(&backend, config);
    blocks[..4].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    let sequence = executor.executed();
    let id = executor.executed_id();
    let state_root = executor.state_digest();
    let certificate = CheckpointCertificate { sequence, id, state_root, votes: BoundedVec::default() };
    executor.execute(&blocks[4]).unwrap();
    assert!(executor.awaits_stability(), "a flush now would leave it behind");
    executor.on_stable(&certificate);
    assert!(!executor.awaits_stability());
    executor.execute(&blocks[5]).unwrap();
    executor.begin_flush().unwrap();
    assert_eq!(executor.restarts_at(), sequence);
    executor.flush().unwrap();
    assert_eq!(executor.flushed(), Sequence(6));
    drop(executor);
    let mut executor = open(&backend, config);
    assert_eq!(executor.executed(), sequence);
    executor.on_stable(&certificate);
    assert_eq!(executor.snapshots().len(), 1);
    // And once more.
    executor.execute(&blocks[4]).unwrap();
    executor.begin_flush().unwrap();
    drop(executor);
    backend.land();
    assert_eq!(open(&backend, config).executed(), sequence);
}

// C4: a checkpoint that a quorum contradicts is neither a restart point nor a reason to wait.
#[test]
fn a_contradicted_checkpoint_is_not_marked() {
    let blocks = blocks(5);
    let config = ExecutorConfig { restarts_at_checkpoint: true, ..config(4) };
    let mut executor = open(&MemoryBackend::new(), config);
    blocks.iter().for_each(|block| drop(executor.execute(block).unwrap()));
    let at = executor.snapshots()[0].sequence();
    let other = CheckpointCertificate {
        sequence: at,
        id: executor.executed_id(),
        state_root: Digest::ZERO,
        votes: BoundedVec::default(),
    };
    executor.on_stable(&other);
    assert!(!executor.awaits_stability());
    executor.flush().unwrap();
    assert_eq!(executor.restarts_at(), Sequence(5));
}

/// All pairs of a snapshot, bucket by bucket.
fn pairs(state: &CheckpointState) -> Vec<Data> {
    (0..=u8::MAX).map(|bucket| state.chunk(bucket, &Blob::<64>::default()).unwrap()).collect()
}

// D5, E11: the database writes the checkpoint while later blocks are executed, and the checkpoint
// contains none of their effects.
#[test]
fn a_checkpoint_delays_no_later_block_and_is_reported_once_durable() {
    let blocks = blocks(11);
    let mut straight = Bench::with(config(4));
    let roots: Vec<_> = blocks.iter().map(|one| straight.executor.execute(one).unwrap().state_root).collect();
    let told = |at: usize| (Sequence(at as u64), roots[at - 1].unwrap());
    assert_eq!(straight.executor.new_checkpoints(), [told(4), told(8)]);
    assert_eq!(straight.executor.new_checkpoints(), []);
    let backend = MemoryBackend::with_commit_delay(3);
    let mut executor = open(&backend, config(4));
    for (block, at) in blocks.iter().zip(1..) {
        assert_eq!(executor.execute(block).unwrap().state_root, roots[at - 1], "block {at}");
        // Asked for once by the checkpoint itself, and once by each block since.
        let (is_in_progress, expected) = match at {
            4..=6 | 8..=10 => (true, vec![]),
            7 => (false, vec![told(4)]),
            11 => (false, vec![told(8)]),
            _ => (false, vec![]),
        };
        assert_eq!(executor.is_checkpoint_flushing(), is_in_progress, "block {at}");
        assert_eq!(executor.new_checkpoints(), expected, "block {at}");
    }
    assert_eq!(executor.flushed(), Sequence(8));
    let found = executor.snapshots();
    let expected = straight.executor.snapshots();
    assert_eq!(found.len(), 2);
    for (found, expected) in found.iter().zip(expected) {
        assert_eq!(pairs(found), pairs(expected), "at {}", expected.sequence());
    }
}

// D5: there is one writer, so a checkpoint waits for the previous flush, and the next flush waits
// for the checkpoint.
#[test]
fn a_checkpoint_waits_for_the_flush_in_progress() {
    let blocks = blocks(8);
    let backend = MemoryBackend::with_commit_delay(100);
    let mut executor = open(&backend, config(4));
    blocks[..2].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    executor.begin_flush().unwrap();
    blocks[2..4].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    assert_eq!((executor.flushed(), executor.new_checkpoints().len()), (Sequence(2), 0));
    blocks[4..].iter().for_each(|block| drop(executor.execute(block).unwrap()));
    assert_eq!((executor.flushed(), executor.new_checkpoints().len()), (Sequence(4), 1));
    executor.flush().unwrap();
    assert_eq!((executor.flushed(), executor.new_checkpoints().len()), (Sequence(8), 1));
    drop(executor);
    assert_eq!(open(&backend, config(4)).executed(), Sequence(8));
}
