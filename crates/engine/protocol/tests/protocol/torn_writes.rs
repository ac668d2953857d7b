//! Tests the persisted voting state after a power failure has torn a write (D13).

use crate::cluster::{Cluster, promises, request, signed};
use outvote_protocol::{Record, Suspicion, Voting, VotingState};
use outvote_types::{
    BoundedVec, CheckpointCertificate, Digest, Message, Phase, Reminder, ReplicaId, Sequence, Suspect, View,
    Vote,
};

fn last_promise(disk: &[Record]) -> VotingState {
    promises(disk).next().unwrap()
}

/// The voting state before a torn write.
fn promise_before(disk: &[Record], torn: VotingState) -> VotingState {
    promises(disk).find(|promise| promise.counter != torn.counter).unwrap()
}

// D13, D23: a torn last write that kept only its voting state takes the lock back to the previous
// one. After a complete write, the lock stays as persisted, and only its certificate must be
// fetched.
// Faults: F-S06
#[test]
fn a_torn_voting_state_write_revives_no_lock_and_loses_no_vote() {
    let mut cluster = Cluster::started(4);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    cluster.request(0, request(9, 2, b"y"));
    cluster.run_ms(50);
    cluster.kill(3);
    let disk = cluster.nodes[3].disk.clone();
    let last = last_promise(&disk);
    let is_lock = |record: &Record| matches!(record, Record::Certificate(c) if (c.rank(), c.id) == (last.high_rank, last.high_id));
    let torn: Vec<Record> = disk.into_iter().filter(|record| !is_lock(record)).collect();
    let before = promise_before(&torn, last);
    for (voting, is_torn) in [(Voting::Allowed, false), (Voting::AllowedAfterGap { before }, true)] {
        cluster.nodes[3].disk.clone_from(&torn);
        cluster.start_as(3, false, voting);
        let status = cluster.replica(3).status();
        if is_torn {
            cluster.sync(3);
            // The gap is covered by the next write, which says so.
            let promised = last_promise(&cluster.nodes[3].disk);
            assert_eq!((promised.high_rank, promised.view), (status.high_rank, last.view));
            assert!(promised.counter > last.counter);
        }
        assert!(!status.observer, "{voting:?}");
        assert_eq!(status.high_rank < last.high_rank, is_torn, "{voting:?}");
        assert_eq!(status.view, last.view, "the view is never taken back");
        cluster.kill(3);
    }
}

// D13: one copy of the voting state may be all that remains of the last write, so it is written
// again before anything depends on it.
// Faults: F-S06, F-S11
#[test]
fn voting_state_is_persisted_again_before_anything_depends_on_it() {
    let mut cluster = Cluster::started(4);
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(50);
    cluster.kill(3);
    let found = last_promise(&cluster.nodes[3].disk);
    cluster.nodes[3].holds_disk = true;
    cluster.nodes[3].sent.clear();
    cluster.restart(3);
    cluster.kill(0);
    cluster.run_ms(1_500);
    let rests =
        |message: &Message| !matches!(message, Message::Status(_) | Message::Reminder(_) | Message::Fetch(_));
    assert!(!cluster.nodes[3].sent.iter().any(rests), "{:?}", cluster.nodes[3].sent);
    assert_eq!(cluster.view(1), 0, "the others wait for it");
    cluster.nodes[3].holds_disk = false;
    cluster.sync(3);
    let later = promises(&cluster.nodes[3].disk).filter(|promise| promise.counter > found.counter);
    let again = later.min_by_key(|promise| promise.counter).unwrap();
    assert_eq!(again, VotingState { counter: found.counter + 1, ..found });
    cluster.run_ms(1_500);
    assert_eq!(cluster.view(1), 1);
}

// D2, D13: peers show the replica what it sent before the restart, which does not allow it to send
// that again sooner.
// Faults: F-S06
#[test]
fn a_suspicion_from_before_a_restart_is_not_resent_before_the_first_write() {
    let mut cluster = Cluster::started(4);
    cluster.kill(3);
    cluster.nodes[3].holds_disk = true;
    cluster.nodes[3].sent.clear();
    cluster.restart(3);
    let suspect = Suspect { view: View(0), replica: ReplicaId(3) };
    cluster.give(1, 3, Message::Suspect(signed(suspect)));
    cluster.kill(0);
    cluster.run_ms(1_500);
    assert!(cluster.suspicions(3).contains(&Suspicion::LinkDown), "it wants to");
    assert!(!cluster.nodes[3].sent.iter().any(|message| matches!(message, Message::Suspect(_))));
}

// D13, E11: the state is lost too, and the log starts above the next block to execute. The lock
// falls back to the previous one instead of to none.
// Faults: F-S06, F-S08
#[test]
fn a_torn_write_with_a_lost_state_does_not_reset_the_lock() {
    let mut cluster = three_blocks();
    let disk = cluster.nodes[3].disk.clone();
    let last = last_promise(&disk);
    let is_gone = |record: &Record| match record {
        Record::Certificate(c) => (c.rank(), c.id) == (last.high_rank, last.high_id),
        // Truncated; the state that stood for it is lost.
        Record::Block(block) => block.header.body.sequence.0 == 1,
        _ => false,
    };
    cluster.nodes[3].disk = disk.into_iter().filter(|record| !is_gone(record)).collect();
    cluster.nodes[3].executed = (outvote_types::Sequence(0), cluster.committee.genesis_id());
    cluster.nodes[3].executed_header = None;
    let before = promise_before(&cluster.nodes[3].disk, last);
    cluster.start_as(3, false, Voting::AllowedAfterGap { before });
    let status = cluster.replica(3).status();
    assert_eq!(status.high_rank.sequence.0 + 1, last.high_rank.sequence.0, "{status:?}");
}

/// Starts a replica from a log whose last write kept only its voting state and whose blocks up to
/// `stable` were pruned, and without a state.
fn start_from_torn_log_without_state(
    cluster: &mut Cluster,
    i: usize,
    stable: u64,
    is_kept: impl Fn(&Record) -> bool,
) -> VotingState {
    let disk = cluster.nodes[i].disk.clone();
    let last = last_promise(&disk);
    let mut disk: Vec<Record> = disk
        .into_iter()
        .filter(|record| match record {
            Record::Certificate(c) => (c.rank(), c.id) != (last.high_rank, last.high_id),
            Record::Block(block) => block.header.body.sequence.0 > stable,
            _ => true,
        })
        .filter(is_kept)
        .collect();
    disk.insert(
        0,
        Record::Stable(CheckpointCertificate {
            sequence: Sequence(stable),
            id: Digest::of(b"block"),
            state_root: Digest::of(b"state"),
            votes: BoundedVec::default(),
        }),
    );
    cluster.nodes[i].disk = disk;
    cluster.nodes[i].executed = (Sequence(0), cluster.committee.genesis_id());
    cluster.nodes[i].executed_header = None;
    let before = promise_before(&cluster.nodes[i].disk, last);
    cluster.start_as(i, false, Voting::AllowedAfterGap { before });
    last
}

fn three_blocks() -> Cluster {
    let mut cluster = Cluster::started(4);
    cluster.request_every_ms(50, 0, 1..=3);
    cluster.kill(3);
    cluster.loses = Box::new(|_, to, _| to == 3);
    cluster
}

// D13, C2: this also holds if the lock's own block was pruned because a stable checkpoint covers
// it.
// Faults: F-S06, F-S08
#[test]
fn a_torn_write_with_a_lost_state_keeps_a_lock_below_the_stable_checkpoint() {
    let mut cluster = three_blocks();
    let last = start_from_torn_log_without_state(&mut cluster, 3, 3, |_| true);
    let status = cluster.replica(3).status();
    assert_eq!(
        (status.high_rank.sequence, last.high_rank.sequence),
        (Sequence(3), Sequence(4)),
        "{status:?}"
    );
}

// D13, D18, D23: if its certificate is lost as well, the lock stays, and the replica's own COMMITs
// up to it prove nothing. A COMMIT above it was sent under the voting state after the gap, so that
// write had completed and its contents are lost.
// Faults: F-S06, F-S08, F-S14
#[test]
fn own_commits_above_a_rolled_back_lock_silence_a_replica() {
    let mut cluster = three_blocks();
    let is_no_proof = |record: &Record| !matches!(record, Record::Certificate(_));
    let last = start_from_torn_log_without_state(&mut cluster, 3, 3, is_no_proof);
    assert_eq!(last.high_rank.sequence, Sequence(4));
    assert_eq!(cluster.replica(3).status().high_rank.sequence, Sequence(3));
    let mut show = |sequence| {
        let body = Vote {
            phase: Phase::Commit,
            view: View(0),
            sequence: Sequence(sequence),
            id: Digest::of(b"block"),
            replica: ReplicaId(3),
        };
        let reminder = Reminder { commit: Some(crate::cluster::signed(body)), ..Reminder::default() };
        cluster.give(1, 3, Message::Reminder(Box::new(reminder)));
        cluster.replica(3).status().observer
    };
    assert!(!show(3));
    assert!(show(4), "nothing is sent under a promise whose write was never finished, so this one was");
}
