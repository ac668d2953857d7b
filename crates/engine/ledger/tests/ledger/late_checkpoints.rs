//! Tests state transfer when a checkpoint becomes stable after its snapshot was discarded.

use crate::common::{Bench, Chain, config, open, request};
use crate::network::{INTERVAL, ME, Network, certificate, has_lost_it, honest, repair, transfer};
use crate::savepoints::pruning;
use outvote_ledger::MemoryBackend;
use outvote_ledger::state::MAX_SNAPSHOTS;
use outvote_types::{CheckpointCertificate, Data, Digest, Fetch, Sequence};

/// The last checkpoint that becomes stable in time.
const TIMELY: u64 = 2 * INTERVAL;
/// More responses than any transfer in these tests needs.
const STEPS_MAX: usize = 5_000;

/// Executes this many checkpoint intervals, and returns their certificates without announcing them.
fn withhold(source: &mut Bench, checkpoints: usize) -> Vec<CheckpointCertificate> {
    let one = |_| {
        for _ in 0..INTERVAL {
            source.run(vec![request(1, source.executor.executed().0 + 1, &["put later 1"])]);
        }
        certificate(source.executor.snapshots().last().unwrap(), source.executor.executed_id())
    };
    (0..checkpoints).map(one).collect()
}

fn manifest(source: &Bench) -> Data {
    source.executor.serve(&Fetch::Manifest { replica: ME }, Sequence(1)).unwrap()
}

fn served(source: &Bench) -> Option<Sequence> {
    let Data::Manifest(manifest) = manifest(source) else { return None };
    Some(manifest.certificate.sequence)
}

/// Returns a replica that serves `TIMELY`, and the later stable checkpoint that it cannot serve.
fn overtaken() -> (Bench, CheckpointCertificate) {
    let (mut source, _) = honest(TIMELY);
    let late = withhold(&mut source, 2 * MAX_SNAPSHOTS).swap_remove(3);
    source.executor.on_stable(&late);
    (source, late)
}

// C13
#[test]
fn a_checkpoint_is_served_until_a_later_one_is_stable_in_time() {
    let (mut source, _) = honest(TIMELY);
    for _ in 0..3 {
        let late = withhold(&mut source, MAX_SNAPSHOTS + 1).swap_remove(0);
        source.executor.on_stable(&late);
        assert_eq!(served(&source), Some(Sequence(TIMELY)));
        assert!(source.executor.snapshots().len() <= MAX_SNAPSHOTS);
    }
    let timely = withhold(&mut source, 1).swap_remove(0);
    source.executor.on_stable(&timely);
    assert_eq!(served(&source), Some(timely.sequence));
    withhold(&mut source, 1);
    assert_eq!(source.executor.snapshots()[0].sequence(), timely.sequence, "the old snapshot is freed");
}

// C16
#[test]
fn any_checkpoint_can_be_served_as_the_first_stable_one() {
    let count = 2 * MAX_SNAPSHOTS;
    for chosen in 0..count {
        let mut source = Bench::with(pruning());
        let late = withhold(&mut source, count).swap_remove(chosen);
        source.executor.on_stable(&late);
        assert_eq!(served(&source), Some(late.sequence));
        withhold(&mut source, 1);
        assert!(source.executor.snapshots().len() <= MAX_SNAPSHOTS);
        assert_eq!(served(&source), Some(late.sequence));
    }
}

// C16: peers can execute the blocks instead.
#[test]
fn a_replica_with_all_blocks_keeps_few_snapshots() {
    let mut source = Bench::with(config(INTERVAL));
    withhold(&mut source, 2 * MAX_SNAPSHOTS);
    assert!(source.executor.snapshots().len() <= MAX_SNAPSHOTS);
}

// C17
#[test]
fn a_gossiped_checkpoint_is_served_until_consensus_has_a_stable_one() {
    let mut source = Bench::with(pruning());
    let certificates = withhold(&mut source, 3);
    let offer = |source: &Bench, gossiped: &CheckpointCertificate| match source.executor.serve_copy(
        &Fetch::Manifest { replica: ME },
        Sequence(1),
        Some(gossiped),
    ) {
        Ok(Data::Manifest(manifest)) => Some(manifest.certificate),
        _ => None,
    };
    assert_eq!(offer(&source, &certificates[1]).as_ref(), Some(&certificates[1]));
    let other_state = CheckpointCertificate { state_root: Digest::ZERO, ..certificates[1].clone() };
    assert_eq!(offer(&source, &other_state), None);
    source.executor.on_stable(&certificates[0]);
    assert_eq!(offer(&source, &certificates[1]).as_ref(), Some(&certificates[0]));
}

// C15, C16: the votes from before a restart can still complete a certificate.
#[test]
fn a_restart_recreates_the_snapshots_of_unstable_checkpoints() {
    let mut source = Bench::with(pruning());
    let late = withhold(&mut source, 2 * MAX_SNAPSHOTS).swap_remove(3);
    source.executor = open(&source.backend, pruning());
    // Replay the same blocks.
    source.chain = Chain::new();
    for nonce in 1..=source.executor.executed().0 {
        source.chain.block(vec![request(1, nonce, &["put later 1"])]);
    }
    withhold(&mut source, 2 * MAX_SNAPSHOTS - 1);
    source.executor.on_stable(&late);
    assert_eq!(served(&source), Some(late.sequence));
}

// C14: the liar stays silent, has nothing, offers a still older state, or offers the required state
// without ever sending it.
#[test]
fn the_latest_older_state_is_fetched_whatever_a_liar_offers() {
    let (source, late) = overtaken();
    let (mut keeper, _) = honest(TIMELY);
    assert_eq!(withhold(&mut keeper, 4).last(), Some(&late));
    keeper.executor.on_stable(&late);
    let gone = Data::Gone { oldest: Sequence(1) };
    for offer in [None, Some(gone), Some(manifest(&honest(INTERVAL).0)), Some(manifest(&keeper))] {
        let liar = move |fetch: &Fetch, _| offer.clone().filter(|_| matches!(fetch, Fetch::Manifest { .. }));
        let mut network = Network::new(&source.executor).with(0, liar).with(1, has_lost_it);
        let mut executor = open(&MemoryBackend::new(), config(INTERVAL));
        let installed = network.run(&mut transfer(&executor, &late), &mut executor, STEPS_MAX);
        assert_eq!(installed, Some(Sequence(TIMELY)));
        assert!(network.blamed.is_empty());
    }
}

// C14, C4
#[test]
fn only_a_wrong_state_is_replaced_by_one_that_is_no_newer() {
    let (source, late) = overtaken();
    let (mut laggard, _) = honest(TIMELY + 1);
    let mut waiting = transfer(&laggard.executor, &late);
    assert_eq!(Network::new(&source.executor).run(&mut waiting, &mut laggard.executor, 30), None);
    assert_eq!((waiting.checkpoint(), laggard.executor.interrupted_transfer()), (late.sequence, None));
    let mut repairing = repair(&laggard.executor, &late);
    let installed = Network::new(&source.executor).run(&mut repairing, &mut laggard.executor, STEPS_MAX);
    assert_eq!(installed, Some(Sequence(TIMELY)));
}
