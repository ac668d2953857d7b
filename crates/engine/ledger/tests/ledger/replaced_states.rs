//! Tests what happens to a replica's own state when a state transfer starts, finishes or is
//! abandoned (C4, C11).

use crate::common::{Bench, Words, config, open, request};
use crate::network::{INTERVAL, Network, agreed, assert_same, has_lost_it, honest, repair, transfer};
use outvote_ledger::{Backend, ExecutionError, Executor, MemoryBackend};
use outvote_types::{CheckpointCertificate, Sequence};

// Faults: F-P08
#[test]
fn a_diverged_replica_goes_back_to_the_checkpoint() {
    // C4: it executed other things, more of them, and has some of it only in memory.
    let (mut source, certificate) = honest(8);
    let mut astray = Bench::with(config(INTERVAL));
    for nonce in 1..=11 {
        let texts: Vec<String> = (0..100).map(|at| format!("put key-{nonce}-{} astray", at * 3)).collect();
        astray.run(vec![request(1, nonce, &texts)]);
    }
    assert!(astray.executor.unflushed_bytes() > 0);
    Network::new(&source.executor)
        .run(&mut repair(&astray.executor, &certificate), &mut astray.executor, usize::MAX)
        .unwrap();
    assert_eq!(astray.executor.executed(), Sequence(8));
    assert_same(&mut source, &astray.backend, &mut astray.executor);
}

// Faults: F-S08
#[test]
fn disk_corruption_is_repaired_even_if_the_stored_hashes_look_correct() {
    // C4
    let (mut source, certificate) = honest(8);
    let mut backend = MemoryBackend::new();
    let mut executor = open(&backend, config(INTERVAL));
    Network::new(&source.executor)
        .run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX)
        .unwrap();
    // A value changes, a key vanishes, a key appears; neither index nor sums know.
    let keys = agreed(&backend);
    let rot = [
        (keys[10].0.clone(), Some(b"rot"[..].into())),
        (keys[20].0.clone(), None),
        (b"\x02rot".to_vec(), Some(b"rot"[..].into())),
    ];
    backend.commit(rot.into_iter().collect()).unwrap();
    let mut executor = Executor::open(Box::new(backend.clone()), Box::new(Words), config(INTERVAL)).unwrap();
    assert_eq!(executor.state_digest(), certificate.state_root);
    Network::new(&source.executor)
        .run(&mut repair(&executor, &certificate), &mut executor, usize::MAX)
        .unwrap();
    assert_same(&mut source, &backend, &mut executor);
}

/// A replica with six blocks that is ten behind, and a transfer that has put some buckets in place
/// when all who could send the others lose them.
fn half_way() -> (Bench, Bench, CheckpointCertificate) {
    let (mut laggard, _) = honest(6);
    let (source, certificate) = honest(16);
    let mut network = Network::new(&source.executor);
    let begun = network.run(&mut transfer(&laggard.executor, &certificate), &mut laggard.executor, 100);
    assert!(begun.is_none() && laggard.executor.interrupted_transfer().is_some());
    (laggard, source, certificate)
}

#[test]
fn a_transfer_that_cannot_finish_is_aborted_and_the_previous_state_is_restored() {
    // C11: in the process that began it, and in the next one.
    for restarts in [false, true] {
        let (mut laggard, source, certificate) = half_way();
        let (mut plain, _) = honest(6);
        if restarts {
            laggard.executor = open(&laggard.backend, config(INTERVAL));
        }
        assert_eq!(laggard.executor.query(b"key-1-1"), Err(ExecutionError::Installing));
        let mut network = Network::new(&source.executor);
        for peer in 0..3 {
            network = network.with(peer, has_lost_it);
        }
        let mut again = transfer(&laggard.executor, &certificate);
        assert_eq!(network.run(&mut again, &mut laggard.executor, usize::MAX), None);
        assert!(laggard.executor.abort_transfer().unwrap());
        assert!(laggard.executor.interrupted_transfer().is_none());
        // E11: nothing that was executed before is lost, flushed or not, and nothing of the other
        // state is left.
        assert_eq!(laggard.executor.executed(), Sequence(6));
        plain.executor.flush().unwrap();
        assert_eq!(agreed(&laggard.backend), agreed(&plain.backend));
        assert_same(&mut plain, &laggard.backend, &mut laggard.executor);
        assert!(!laggard.executor.abort_transfer().unwrap(), "there is nothing to give up any more");
    }
}

// Faults: F-S23
#[test]
fn a_wrong_state_is_never_restored() {
    // C4, C11
    let (mut laggard, source, certificate) = half_way();
    let mut network = Network::new(&source.executor);
    let begun = network.run(&mut repair(&laggard.executor, &certificate), &mut laggard.executor, 100);
    assert_eq!(begun, None);
    assert!(!laggard.executor.abort_transfer().unwrap());
    laggard.executor = open(&laggard.backend, config(INTERVAL));
    assert!(!laggard.executor.abort_transfer().unwrap(), "after a restart neither");
    let mut last = transfer(&laggard.executor, &certificate);
    let mut network = Network::new(&source.executor);
    assert_eq!(network.run(&mut last, &mut laggard.executor, usize::MAX), Some(Sequence(16)));
}

#[test]
fn a_replica_that_caught_up_through_blocks_installs_no_older_state() {
    let (source, certificate) = honest(8);
    let (mut ahead, _) = honest(11);
    let mut needless = transfer(&ahead.executor, &certificate);
    let mut network = Network::new(&source.executor);
    assert_eq!(network.run(&mut needless, &mut ahead.executor, usize::MAX), None);
    assert!(ahead.executor.interrupted_transfer().is_none());
    assert_eq!(ahead.executor.executed(), Sequence(11));
}

// C4: code that stores results outside the state must know which of them may be wrong, even after a
// restart.
// Faults: F-P08
#[test]
fn the_height_of_a_replaced_wrong_state_is_remembered_until_the_next_flush() {
    let (source, certificate) = honest(8);
    let mut astray = Bench::with(config(INTERVAL));
    for nonce in 1..=3 {
        astray.run(vec![request(1, nonce, &["put key astray"])]);
    }
    let begun = Network::new(&source.executor).run(
        &mut repair(&astray.executor, &certificate),
        &mut astray.executor,
        20,
    );
    assert_eq!(begun, None);
    let mut executor = open(&astray.backend, config(INTERVAL));
    assert_eq!(executor.outvoted(), Some(Sequence(3)), "while it is replaced");
    // A process that was started again does not know why.
    Network::new(&source.executor)
        .run(&mut transfer(&executor, &certificate), &mut executor, usize::MAX)
        .unwrap();
    assert_eq!((executor.executed(), executor.outvoted()), (Sequence(8), Some(Sequence(3))));
    assert_eq!(open(&astray.backend, config(INTERVAL)).outvoted(), Some(Sequence(3)));

    let mut old = Bench::with(config(INTERVAL));
    old.run(vec![request(1, 1, &["put key old"])]);
    Network::new(&source.executor)
        .run(&mut transfer(&old.executor, &certificate), &mut old.executor, usize::MAX)
        .unwrap();
    assert_eq!((old.executor.executed(), old.executor.outvoted()), (Sequence(8), None));
    assert_eq!(open(&old.backend, config(INTERVAL)).outvoted(), None, "it was right as far as it went");
}
