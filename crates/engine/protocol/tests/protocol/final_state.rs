//! Tests that the final block of an epoch names a state root, which its voters have checked.

use crate::cluster::{Cluster, EPOCH_US, propose, request, signed};
use crate::epoch_changes::{proof, replacing, settled, show};
use outvote_protocol::{Input, Output};
use outvote_types::{Digest, FromLedger, Header, PlannedBlock, SignedChange, WallTime};

const ROOT: Digest = Digest([1; 32]);
/// The sequence number of the block after those of [`settled`].
const NEXT: u64 = 3;

fn version_2(cluster: &Cluster) -> SignedChange {
    let control = replacing(cluster, 9);
    SignedChange { change: control.change.certifying_state(), ..control }
}

fn previews(cluster: &Cluster, i: usize) -> Vec<PlannedBlock> {
    let asked = |output: &Output| if let Output::Preview(block) = output { Some(*block) } else { None };
    cluster.nodes[i].others.iter().filter_map(asked).collect()
}

/// Answers the only request for a preview that this replica has made.
fn answer(cluster: &mut Cluster, i: usize, state_root: Digest) {
    let [block] = previews(cluster, i)[..] else { panic!("replica {i} must ask exactly once") };
    cluster.input(i, Input::Ledger(FromLedger::Previewed { block, state_root }));
    cluster.run_ms(10);
}

fn has_prepared(cluster: &Cluster, i: usize, sequence: u64) -> bool {
    cluster.prepares(i).iter().any(|(_, prepared, _)| *prepared == sequence)
}

// H41
#[test]
fn a_final_block_needs_a_quorum_that_computes_its_state_root() {
    let mut cluster = settled(false);
    let control = version_2(&cluster);
    show(&mut cluster, &control, 0..1);
    cluster.request(0, request(1, 2, b"after"));
    cluster.run_ms(10);
    assert!(!has_prepared(&cluster, 0, NEXT), "the leader proposes nothing until it has the root");
    answer(&mut cluster, 0, ROOT);
    answer(&mut cluster, 1, ROOT);
    answer(&mut cluster, 2, Digest::ZERO);
    assert_eq!([0, 1, 2, 3].map(|i| has_prepared(&cluster, i, NEXT)), [true, true, false, false]);
    answer(&mut cluster, 3, ROOT);
    for i in 0..4 {
        assert_eq!(proof(&cluster, i).unwrap().certified_state_root(), Some(ROOT));
        assert_eq!((cluster.ordered(i), cluster.accusations(i)), (vec![(1, 1)], vec![]));
    }
}

// H41
#[test]
fn a_vote_for_a_state_root_waits_until_the_log_is_durable() {
    let mut cluster = settled(false);
    cluster.nodes[1].holds_disk = true;
    let control = version_2(&cluster);
    show(&mut cluster, &control, 0..1);
    (0..2).for_each(|i| answer(&mut cluster, i, ROOT));
    assert!(!has_prepared(&cluster, 1, NEXT));
    cluster.sync(1);
    assert!(has_prepared(&cluster, 1, NEXT));
}

// H41
#[test]
fn no_preview_starts_before_the_parent_is_executed() {
    for lagging in [0, 1] {
        let mut cluster = settled(false);
        cluster.nodes[lagging].executes = false;
        cluster.request(0, request(1, 2, b"unexecuted"));
        cluster.run_ms(50);
        let control = version_2(&cluster);
        show(&mut cluster, &control, 0..1);
        if lagging > 0 {
            answer(&mut cluster, 0, ROOT);
            assert_eq!(previews(&cluster, 2).len(), 1);
        }
        assert_eq!((cluster.committed(lagging), previews(&cluster, lagging)), (NEXT, vec![]));
    }
}

// H41, T1
#[test]
fn the_view_timeout_grows_until_slow_previews_fit_into_it() {
    let mut cluster = settled(false);
    let control = version_2(&cluster);
    show(&mut cluster, &control, 0..4);
    // Each preview takes 1.2 s, which is more than the initial limits of both W2 and V3.
    let mut running: Vec<(u64, usize, PlannedBlock)> = Vec::new();
    while proof(&cluster, 0).is_none() {
        assert!(cluster.view(0) < 8, "the timeout must have grown by now");
        cluster.run_ms(100);
        for i in 0..4 {
            running
                .extend(previews(&cluster, i).into_iter().map(|block| (cluster.now + 1_200_000, i, block)));
            cluster.nodes[i].others.retain(|output| !matches!(output, Output::Preview(_)));
        }
        let now = cluster.now;
        for (_, i, block) in running.extract_if(.., |(due, ..)| *due <= now) {
            cluster.input(i, Input::Ledger(FromLedger::Previewed { block, state_root: ROOT }));
        }
    }
    assert!(cluster.view(0) > 0);
}

// H2, H41
#[test]
fn a_version_2_change_gets_no_vote_after_its_deadline() {
    let mut cluster = settled(false);
    let mut control = version_2(&cluster);
    let now = WallTime(EPOCH_US + cluster.now);
    control.change.expires = now;
    control.change = control.change.certifying_state();
    let parent = cluster.nodes[0].executed_header.clone().unwrap().body;
    for (i, time, is_checked) in [(1, now, true), (2, now.next(), false)] {
        let header = Header {
            sequence: parent.sequence.next(),
            parent: parent.id(),
            time,
            batches: Default::default(),
            payload_root: outvote_types::merkle::root(&[]),
            new_view_digest: Some(ROOT),
            control: control.to_blob(),
            ..parent.clone()
        };
        cluster.give(0, i, propose(&signed(header), &[]));
        assert_eq!(previews(&cluster, i).len(), usize::from(is_checked));
    }
}
