//! Tests each reason for suspecting the leader in isolation.

use crate::clocks::suspect_of;
use crate::cluster::{Cluster, EPOCH_US, block, propose, request};
use outvote_protocol::{Input, Note, Suspicion};
use outvote_types::{BoundedVec, Message, View};

/// Why a replica suspected in this view, in order.
pub(crate) fn reasons_in(cluster: &Cluster, i: usize, wanted: u64) -> Vec<Suspicion> {
    let notes = cluster.nodes[i].notes.iter();
    let reasons = notes.filter_map(|note| match note {
        Note::Suspected { view, reason } if view.0 == wanted => Some(*reason),
        _ => None,
    });
    reasons.collect()
}

/// A cluster that has been connected for longer than a window, so no clock waits for a quorum to
/// come within reach.
pub(crate) fn settled() -> Cluster {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(600);
    cluster
}

/// The leader works and hears nothing of a request that replica 2 holds.
fn work_waits_at_one() -> Cluster {
    let mut cluster = settled();
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Relay(_)));
    cluster.request(2, request(9, 1, b"waits"));
    cluster
}

// V8: f + 1 replicas suspect the leader and work has waited for T / 2. A replica without a reason
// of its own joins them, which ends the view.
#[test]
fn a_replica_with_waiting_work_joins_f_plus_1_suspicions_after_half_a_timeout() {
    let mut cluster = work_waits_at_one();
    cluster.give(1, 2, suspect_of(1));
    cluster.give(3, 2, suspect_of(3));
    cluster.run_ms(249);
    assert_eq!(cluster.suspicions(2), Vec::<Suspicion>::new(), "not before T / 2");
    assert_eq!(cluster.view(2), 0);
    cluster.run_ms(2);
    assert_eq!(cluster.suspicions(2), vec![Suspicion::OthersSuspect]);
    assert_eq!(cluster.view(2), 1, "its own suspicion is the last one that the certificate needed");
}

// V8: neither f suspicions nor an idle cluster is enough, and a leader never suspects itself for
// this reason.
// Faults: F-L20
#[test]
fn a_replica_does_not_join_f_suspicions_or_while_it_is_idle_or_leading() {
    let mut few = work_waits_at_one();
    few.give(1, 2, suspect_of(1));
    few.run_ms(480);
    assert_eq!(few.suspicions(2), Vec::<Suspicion>::new(), "one of them may be the liar");
    let mut idle = settled();
    idle.give(1, 2, suspect_of(1));
    idle.give(3, 2, suspect_of(3));
    idle.run_ms(5_000);
    assert_eq!(idle.suspicions(2), Vec::<Suspicion>::new(), "nothing waits");
    let mut leading = settled();
    leading.loses = Box::new(|_, _, message| matches!(message, Message::Prepare(_)));
    leading.request(0, request(9, 1, b"stays open"));
    leading.give(1, 0, suspect_of(1));
    leading.give(3, 0, suspect_of(3));
    leading.run_ms(450);
    assert_eq!(leading.suspicions(0), Vec::<Suspicion>::new(), "it is the leader itself");
}

// V8, P2: a liar sends the next leader a request that no other replica has. That does not make an
// idle cluster busy.
// Faults: F-L20
#[test]
fn a_liars_relay_to_the_next_leader_does_not_make_it_join_a_suspicion() {
    let mut cluster = settled();
    cluster.give(3, 1, Message::Relay(BoundedVec::truncated(vec![request(9, 1, b"x")])));
    cluster.give(2, 1, suspect_of(2));
    cluster.give(3, 1, suspect_of(3));
    cluster.run_ms(450);
    assert_eq!((cluster.suspicions(1), cluster.view(1)), (vec![], 0));
}

/// So many times running the leader hears 100 ms late of what these others are asked for.
fn serve_late(cluster: &mut Cluster, others: &[u8], times: u64) {
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Relay(_)));
    for nonce in 1..=times {
        let work: Vec<_> = others.iter().map(|i| request(10 + i, nonce, b"x")).collect();
        others.iter().zip(&work).for_each(|(i, request)| cluster.request(usize::from(*i), request.clone()));
        cluster.run_ms(100);
        cluster.requests(0, work);
        cluster.run_ms(20);
    }
}

// V10, P11: two replicas had reason to suspect the leader. Once nothing has waited for it for
// seconds they do so no more, and the third one does not join them.
#[test]
fn a_leader_that_was_late_for_a_while_is_forgiven() {
    let mut cluster = settled();
    serve_late(&mut cluster, &[1, 2], 25);
    assert_eq!(
        (cluster.suspicions(1), cluster.suspicions(2)),
        (vec![Suspicion::LeaderSlow], vec![Suspicion::LeaderSlow])
    );
    cluster.run_ms(15_000);
    assert_eq!((cluster.suspicions(3), cluster.view(3)), (vec![], 0));
}

// V10, P11: with two of seven down, the suspecting replicas are too few to end the view, even after
// the last one joins. They stop when their reason has passed.
#[test]
fn replicas_do_not_keep_suspecting_only_because_others_do() {
    let mut cluster = Cluster::started(7);
    cluster.run_ms(600);
    cluster.kill(5);
    cluster.kill(6);
    serve_late(&mut cluster, &[1, 2, 3], 220);
    assert_eq!((cluster.suspicions(4), cluster.view(4)), (vec![Suspicion::LeaderSlow], 0));
    let said = |cluster: &Cluster| {
        let sent = cluster.nodes.iter().flat_map(|node| &node.sent);
        sent.filter(|message| matches!(message, Message::Suspect(_))).count()
    };
    cluster.run_ms(10_000);
    let before = said(&cluster);
    cluster.run_ms(5_000);
    assert_eq!((said(&cluster), cluster.view(4)), (before, 0));
}

// V8: a commit in between restarts the wait of half a view timeout.
#[test]
fn a_commit_restarts_the_half_timeout() {
    let mut cluster = work_waits_at_one();
    cluster.give(1, 2, suspect_of(1));
    cluster.give(3, 2, suspect_of(3));
    cluster.run_ms(200);
    let committed = cluster.committed(2);
    cluster.request(0, request(8, 1, b"goes through"));
    cluster.run_ms(100);
    assert_eq!(cluster.committed(2), committed + 1);
    assert_eq!(cluster.suspicions(2), Vec::<Suspicion>::new());
    cluster.run_ms(155);
    assert_eq!(cluster.suspicions(2), vec![Suspicion::OthersSuspect]);
}

// V8: a replica that no longer suspects stops sending suspicions, and makes no other replica join
// a view timeout later (V25).
#[test]
fn withdrawn_suspicions_make_no_replica_join() {
    let mut cluster = settled();
    cluster.give(1, 2, suspect_of(1));
    cluster.give(3, 2, suspect_of(3));
    cluster.run_ms(501);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Relay(_)));
    cluster.request(2, request(9, 1, b"waits"));
    cluster.run_ms(450);
    assert_eq!(cluster.suspicions(2), Vec::<Suspicion>::new());
    // A replica that repeats it within a view timeout counts.
    cluster.give(1, 2, suspect_of(1));
    cluster.give(3, 2, suspect_of(3));
    cluster.run_ms(2);
    assert_eq!(cluster.suspicions(2), vec![Suspicion::OthersSuspect]);
}

// V11, V25: three replicas that suspect the leader one after another do not replace it, but three
// at once do. The member of a quorum with the longest view timeout hears all others twice in that
// time, so it misses no ongoing suspicion.
#[test]
fn withdrawn_suspicions_cause_no_leader_change() {
    let mut cluster = settled();
    for sender in [1, 2, 3] {
        cluster.give(sender, 0, suspect_of(sender as u16));
        cluster.run_ms(251);
    }
    assert_eq!(cluster.view(0), 0, "the first had expired when the last one came");
    cluster.run_ms(251);
    for sender in [1, 2, 3] {
        assert_eq!(cluster.view(0), 0);
        cluster.give(sender, 0, suspect_of(sender as u16));
        cluster.run_ms(249);
    }
    assert_eq!(cluster.view(0), 1, "all of them were sent within one view timeout");
}

// V10, V11: a replica's own reason counts while it holds, and again when it returns, without any
// message from a peer.
#[test]
fn a_replicas_own_suspicion_counts_while_its_reason_holds() {
    let mut cluster = settled();
    // The leader falls silent for one of them, and is heard again.
    cluster.loses = Box::new(|from, to, _| (from, to) == (0, 2));
    cluster.run_ms(700);
    assert_eq!(cluster.suspicions(2), vec![Suspicion::LeaderSilent]);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(300);
    cluster.loses = Box::new(|from, to, _| (from, to) == (0, 2));
    cluster.run_ms(200);
    cluster.give(1, 2, suspect_of(1));
    cluster.give(3, 2, suspect_of(3));
    assert_eq!(cluster.view(2), 0, "its own is given up");
    cluster.run_ms(400);
    assert_eq!(cluster.view(2), 1, "and counts again");
}

// V4, V10: evidence that arrives during a temporary suspicion of the leader is not withdrawn along
// with that suspicion.
#[test]
fn evidence_against_a_leader_outlasts_an_earlier_temporary_suspicion() {
    let mut cluster = settled();
    // Nobody hears from replica 2 of its work, nor of the proof.
    cluster.loses = Box::new(|from, _, message| from == 2 && !matches!(message, Message::Fetch(_)));
    cluster.request(2, request(9, 1, b"waits"));
    cluster.run_ms(1_500);
    assert_eq!(cluster.suspicions(2), vec![Suspicion::RequestBypassed]);
    let parent = cluster.replica(2).status().committed_id;
    let next = cluster.committed(2) + 1;
    let now = EPOCH_US + cluster.now;
    for payload in [b"pay Ann", b"pay Bob"] {
        let (header, batches) = block(0, 0, next, parent, now, &[request(1, 1, payload)]);
        cluster.give(0, 2, propose(&header, &batches));
    }
    // What it waited and voted for is decided, so no doubt is left but the proof.
    cluster.request(0, request(9, 1, b"waits"));
    cluster.run_ms(2_500);
    assert!(cluster.committed(2) >= next);
    assert_eq!(cluster.view(2), 0);
    cluster.give(1, 2, suspect_of(1));
    cluster.give(3, 2, suspect_of(3));
    assert_eq!(cluster.view(2), 1, "it goes on suspecting, and two more are enough");
}

// V2, D8: the view continues without an abstaining replica until its leader stops ordering. A
// quorum may then need that replica too.
// Faults: F-L05
#[test]
fn an_abstaining_replica_suspects_a_leader_that_has_stopped_ordering() {
    let mut cluster = settled();
    cluster.kill(3);
    cluster.restart(3);
    cluster.run_ms(20);
    cluster.request(0, request(8, 1, b"goes through"));
    cluster.run_ms(20);
    assert_eq!((cluster.ordered(3), cluster.replica(3).status().sitting_out), (vec![(8, 1)], true));
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Relay(_)));
    cluster.request(3, request(9, 1, b"waits"));
    cluster.run_ms(2_500);
    assert_eq!((cluster.suspicions(3), cluster.view(3)), (vec![Suspicion::RequestBypassed], 0));
}

// V7: two of four replicas abstain after a restart, so this view has no quorum that prepares. The
// leader never restarted.
#[test]
fn too_many_abstaining_replicas_cause_immediate_suspicion() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(100);
    // Each for itself: a suspicion of the leader would be a reason for the others (V4).
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Suspect(_)));
    cluster.kill(3);
    cluster.restart(3);
    cluster.run_ms(400);
    assert!(cluster.replica(3).status().sitting_out);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new(), "one can be spared");
    cluster.kill(2);
    cluster.restart(2);
    cluster.run_ms(5);
    for i in 0..4 {
        assert_eq!(cluster.suspicions(i), vec![Suspicion::TooManyAbstain], "replica {i}");
        assert_eq!(cluster.view(i), 0, "replica {i}");
    }
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(300);
    cluster.request(1, request(9, 1, b"x"));
    cluster.run_ms(20);
    for i in 0..4 {
        assert_eq!((cluster.view(i), cluster.ordered(i)), (1, vec![(9, 1)]), "replica {i}");
    }
}

// V7, D10: one of four replicas abstains, and another is told to stop. The view ends before that
// one is gone, instead of after work has waited.
#[test]
fn a_view_that_needs_a_stopping_replica_ends_before_it_stops() {
    let mut cluster = settled();
    cluster.kill(3);
    cluster.restart(3);
    cluster.run_ms(20);
    cluster.input(2, Input::Stopping);
    cluster.run_ms(5);
    cluster.kill(2);
    cluster.request(1, request(9, 1, b"x"));
    cluster.run_ms(20);
    for i in [0, 1, 3] {
        assert_eq!((cluster.view(i), cluster.ordered(i)), (1, vec![(9, 1)]), "replica {i}");
    }
}

// V3: a slot lacks only COMMITs when the cluster splits in half for a minute. That does not extend
// the timeout for the next open slot.
#[test]
fn time_without_a_quorum_does_not_count_as_commit_latency() {
    let mut cluster = settled();
    let join = |cluster: &mut Cluster, up: bool| {
        for (a, b) in [(0, 2), (0, 3), (1, 2), (1, 3)] {
            cluster.link(a, b, up);
            cluster.link(b, a, up);
        }
    };
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    cluster.request(0, request(9, 1, b"certified"));
    cluster.run_ms(5);
    cluster.loses = Box::new(|from, to, _| (from < 2) != (to < 2));
    join(&mut cluster, false);
    cluster.run_ms(60_000);
    cluster.loses = Box::new(|_, _, _| false);
    join(&mut cluster, true);
    cluster.run_ms(700);
    assert_eq!(cluster.ordered(0), vec![(9, 1)]);
    let view = cluster.view(0);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    cluster.request(usize::try_from(view % 4).unwrap(), request(9, 2, b"stays open"));
    cluster.run_ms(600);
    assert_eq!(cluster.view(0), view + 1, "after a window");
}

// V6: the leader of the new view is connected and heard all the time, but its NEWVIEW reaches no
// replica.
#[test]
fn a_view_without_a_commit_within_the_timeout_causes_suspicion() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(100);
    cluster.loses =
        Box::new(|_, _, message| matches!(message, Message::NewView(n) if n.signed.body.view == View(1)));
    cluster.kill(0);
    while cluster.view(1) < 1 || cluster.view(2) < 1 || cluster.view(3) < 1 {
        cluster.run_ms(1);
    }
    let heartbeats = |cluster: &Cluster| {
        let sent = cluster.nodes[1].sent.iter();
        sent.filter(|m| matches!(m, Message::Heartbeat(beat) if beat.body.view == View(1))).count()
    };
    cluster.run_ms(490);
    assert!(heartbeats(&cluster) >= 4, "the leader is heard");
    for i in 1..4 {
        assert_eq!(reasons_in(&cluster, i, 1), Vec::<Suspicion>::new(), "replica {i}: not before T");
    }
    // What one of them says is no reason for another yet.
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::NewView(_) | Message::Suspect(_)));
    cluster.run_ms(20);
    for i in 2..4 {
        assert_eq!(reasons_in(&cluster, i, 1), vec![Suspicion::ViewStuck], "replica {i}");
    }
    // V26: the leader has heard no suspicion, so it waits for another view timeout.
    cluster.run_ms(480);
    assert_eq!(reasons_in(&cluster, 1, 1), Vec::<Suspicion>::new());
    cluster.run_ms(20);
    assert_eq!(reasons_in(&cluster, 1, 1), vec![Suspicion::ViewStuck]);
}

// V9
#[test]
fn a_lost_connection_to_a_distant_leader_is_tolerated_for_three_round_trips() {
    let mut cluster = settled();
    cluster.hop_us = 30_000;
    cluster.request_every_ms(100, 0, 1..=50);
    cluster.link(2, 0, false);
    cluster.run_ms(179);
    assert_eq!(cluster.suspicions(2), []);
    cluster.run_ms(2);
    assert_eq!(cluster.suspicions(2), [Suspicion::LinkDown]);
}
