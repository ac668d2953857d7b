//! Tests which blocks and votes are kept near the committed block, and for how long.

use crate::certificates::{certificate, opening_on, timeout};
use crate::cluster::{Cluster, EPOCH_US, block, chain, propose, request, vote};
use crate::missing::alone;
use outvote_protocol::{Input, Record, Tunables, VotingState};
use outvote_types::{
    BoundedVec, CheckpointCertificate, Data, Digest, Epoch, FromLedger, Message, Phase, Rank, Sequence, View,
};
use std::iter::repeat_n;

/// Whether a replica keeps a COMMIT for a slot for which nobody has voted yet.
pub(crate) fn is_vote_kept(cluster: &mut Cluster, at: usize, view: u64, sequence: u64) -> bool {
    let before = cluster.replica(at).sizes().slots;
    let (header, _) = block(0, view, sequence, Digest::ZERO, 0, &[]);
    cluster.give(0, at, Message::Commit(vote(Phase::Commit, &header.body, 0)));
    cluster.replica(at).sizes().slots > before
}

// B2: late votes complete certificates and expose liars, and early votes may overtake their blocks.
// No other votes are kept.
#[test]
fn votes_are_kept_only_near_the_committed_block() {
    let mut cluster = Cluster::started(4);
    assert!(!is_vote_kept(&mut cluster, 2, 0, 0), "nobody votes for genesis");
    cluster.run_ms(20);
    cluster.request_every_ms(1, 0, 1..=70);
    assert_eq!((cluster.committed(2), cluster.replica(2).sizes().slots), (71, 64));
    let mut slots = vec![(0, 327), (0, 328), (1, 7), (1, 8), (1, 327), (1, 328)];
    slots.retain(|(view, sequence)| is_vote_kept(&mut cluster, 2, *view, *sequence));
    assert_eq!(slots, [(0, 327), (1, 8), (1, 327)], "by view and sequence");
}

// B1: the IDs of 8,192 committed blocks are remembered. For slightly lagging peers, 64 blocks or 4
// MiB are kept.
#[test]
fn data_kept_for_committed_blocks_is_bounded() {
    let tunables = Tunables { execution_lag_max: 10_000, ..Tunables::default() };
    let mut cluster = Cluster::with(4, 1024, tunables);
    let full = |payload: &[u8]| block(0, 0, 0, Digest::ZERO, 0, &[request(9, 1, payload)]);
    // 64 of them fill the room to the last byte.
    let payload = vec![0; 65_536 - full(&[]).1[0].encoded_bytes()];
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let blocks = repeat_n(empty, 8_136).chain(repeat_n(full(&payload), 64));
    let blocks = chain(cluster.committee.genesis_id(), blocks);
    let last = certificate(Phase::Commit, &blocks[8_199].header.body, &[0, 1, 2]);
    let records = blocks.into_iter().map(Record::Block);
    cluster.nodes[3].disk = records.chain([Record::Certificate(last)]).collect();
    cluster.start(3, false);
    let sizes = cluster.replica(3).sizes();
    assert_eq!((cluster.committed(3), sizes.uncommitted), (8_200, 0));
    assert_eq!((sizes.committed_ids, sizes.cached_blocks, sizes.cached_bytes), (8_192, 64, 4 << 20));
}

// E10, B1: stalled execution is given at most 96 MiB of blocks, however few they are. The rest
// follows when execution resumes.
#[test]
fn blocks_that_wait_for_execution_are_bounded_by_their_bytes() {
    let mut cluster = Cluster::new(4);
    let payload = vec![0; 65_536];
    let requests: Vec<_> = (1..=60).map(|client| request(client, 1, &payload)).collect();
    let full = block(0, 0, 0, Digest::ZERO, 0, &requests);
    let bytes = full.1[0].encoded_bytes() as u64;
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(full, 30));
    let last = certificate(Phase::Commit, &blocks[29].header.body, &[0, 1, 2]);
    let records = blocks.into_iter().map(Record::Block);
    cluster.nodes[3].disk = records.chain([Record::Certificate(last)]).collect();
    cluster.nodes[3].executes = false;
    cluster.start(3, false);
    let handed = (96u64 << 20).div_ceil(bytes);
    assert_eq!(cluster.committed(3), handed);
    for executed in 1..=30 {
        cluster.input(
            3,
            Input::Ledger(FromLedger::Executed {
                epoch: Epoch(0),
                sequence: Sequence(executed),
                state_root: None,
            }),
        );
        assert!(cluster.committed(3) - executed <= handed, "{executed} are executed");
    }
    assert_eq!(cluster.committed(3), 30);
}

// E10: each delivery scans all waiting blocks. When thousands wait, as after a restart, many are
// delivered at once.
#[test]
fn many_blocks_that_wait_for_execution_are_delivered_together() {
    let mut cluster = Cluster::new(4);
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(empty, 2_000));
    let last = certificate(Phase::Commit, &blocks[1_999].header.body, &[0, 1, 2]);
    let records = blocks.into_iter().map(Record::Block);
    cluster.nodes[3].disk = records.chain([Record::Certificate(last)]).collect();
    cluster.nodes[3].executes = false;
    cluster.start(3, false);
    let mut times = 0;
    for executed in 1..=2_000 {
        let before = cluster.committed(3);
        cluster.input(
            3,
            Input::Ledger(FromLedger::Executed {
                epoch: Epoch(0),
                sequence: Sequence(executed),
                state_root: None,
            }),
        );
        times += u64::from(cluster.committed(3) > before);
    }
    assert_eq!(cluster.committed(3), 2_000);
    assert!(times < 120, "{times} times");
}

// C4, C7, X5: if checkpoints are far apart, a wrong state may be replaced by one that is older than
// the remembered blocks. The blocks since then are committed again, which is not a fork.
#[test]
fn blocks_above_a_much_older_state_are_committed_again() {
    let tunables = Tunables { execution_lag_max: 10_000, ..Tunables::default() };
    let mut cluster = Cluster::with(4, 16_384, tunables);
    let empty = block(0, 0, 0, Digest::ZERO, 0, &[]);
    let blocks = chain(cluster.committee.genesis_id(), repeat_n(empty, 8_400));
    let agreed = |sequence: usize| certificate(Phase::Commit, &blocks[sequence - 1].header.body, &[0, 1, 2]);
    let records = blocks.iter().cloned().map(Record::Block);
    cluster.nodes[3].disk = records.chain([Record::Certificate(agreed(8_400))]).collect();
    cluster.start(3, false);
    assert_eq!(cluster.committed(3), 8_400);
    let header = blocks[0].header.clone();
    let id = header.body.id();
    let votes = agreed(1).votes;
    let checkpoint = CheckpointCertificate { sequence: Sequence(1), id, state_root: Digest::ZERO, votes };
    cluster.input(
        3,
        Input::Ledger(FromLedger::StateInstalled { certificate: checkpoint, header: header.into() }),
    );
    for (first, last) in [(2, 65), (66, 129)] {
        let missed = blocks[first - 1..last].iter().map(|block| (**block).clone());
        let blocks = BoundedVec::truncated(missed.collect());
        let range = Message::Data(Data::Range { blocks, certificate: agreed(last) });
        // One of them was asked.
        (0..3).for_each(|from| cluster.give(from, 3, range.clone()));
    }
    assert_eq!((cluster.committed(3), cluster.replica(3).status().observer), (129, false));
}

// B2, N15, C9: the next leader may send a block for each slot long before its view. None is written
// to disk before it is voted for.
// Faults: F-R25
#[test]
fn blocks_of_the_next_view_are_written_when_they_are_voted_for() {
    let mut cluster = alone();
    let genesis = cluster.committee.genesis_id();
    let (header, batches) = block(1, 1, 1, genesis, EPOCH_US, &[request(9, 1, b"x")]);
    cluster.give(1, 3, propose(&header, &batches));
    let written = |cluster: &Cluster| {
        cluster.nodes[3].disk.iter().filter(|record| matches!(record, Record::Block(_))).count()
    };
    assert_eq!((cluster.replica(3).sizes().uncommitted, written(&cluster)), (1, 0));
    cluster.give(1, 3, opening_on(0, genesis, None));
    assert_eq!((cluster.prepares(3).len(), written(&cluster)), (1, 1));
}

// B2: other replicas may be locked on a proposal that failed here, and report it in the next view.
#[test]
fn a_proposal_is_dropped_when_the_following_view_has_ended() {
    let mut cluster = Cluster::new(4);
    cluster.start(3, true);
    let (header, _) = block(0, 0, 2, Digest::of(b"a block that never came"), 0, &[]);
    cluster.give(0, 3, propose(&header, &[]));
    for (ended, kept) in [(0, 1), (1, 0)] {
        cluster.give(0, 3, Message::Timeout(timeout(ended)));
        assert_eq!(cluster.replica(3).sizes().uncommitted, kept, "view {ended} has ended");
    }
}

// B2, D23: blocks that a restart found in its log are evicted if they take all the space, except
// those that the lock may depend on. If the log has a gap below the lock, nothing refers to them,
// and there may be no other copy.
#[test]
fn only_logged_blocks_above_the_lock_are_evicted() {
    let requests: Vec<_> = (1..=8).map(|nonce| request(1, nonce, &[0; 64 * 1024])).collect();
    let half_a_mebibyte = block(0, 0, 0, Digest::ZERO, 0, &requests);
    for (locked, kept) in [(0, 0), (200, 130)] {
        let mut cluster = Cluster::new(4);
        let promise = VotingState {
            counter: 1,
            epoch: cluster.committee.epoch(),
            view: View(0),
            lease: Sequence(0),
            high_rank: Rank { view: View(0), sequence: Sequence(locked) },
            high_id: Digest::of(b"a block that the log has lost"),
        };
        let blocks = chain(cluster.committee.genesis_id(), repeat_n(half_a_mebibyte.clone(), 130));
        let records = blocks.into_iter().map(Record::Block);
        cluster.nodes[3].disk = records.chain([Record::Promise(promise)]).collect();
        cluster.start(3, false);
        cluster.give(0, 3, Message::Timeout(timeout(1)));
        assert_eq!(cluster.view(3), 2);
        assert_eq!(cluster.replica(3).sizes().uncommitted, kept, "locked on slot {locked}");
    }
}

// N7, B2: while no COMMIT arrives, each view leaves one more certified block. Only the next block
// commits them all, so its votes are kept however far above the committed block it lies.
#[test]
fn a_view_may_begin_at_any_distance_from_the_committed_block() {
    let tunables = Tunables { timeout_base_us: 10_000, timeout_max_us: 10_000, ..Tunables::default() };
    let mut cluster = Cluster::running_with(4, 1024, tunables);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_) | Message::Certificate(_)));
    cluster.request(0, request(9, 1, b"x"));
    while cluster.view(1) < 300 {
        cluster.run_ms(100);
    }
    let locked = cluster.replica(1).status().high_rank.sequence.0;
    let committed = cluster.committed(1);
    assert!(locked > committed + 256, "{locked} is certified, and {committed} agreed on");
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(1_000);
    (0..4).for_each(|i| assert!(cluster.committed(i) >= locked, "replica {i}"));
}
