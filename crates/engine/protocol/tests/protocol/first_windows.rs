//! Tests the timeout within which a new leader must first show progress.

use crate::cluster::{Cluster, request};
use crate::suspicions::{reasons_in, settled};
use outvote_protocol::Suspicion;

// T2: one of four replicas has long been dead, another has just started, and the dead one leads
// next. All the others must then suspect it.
#[test]
fn a_freshly_started_replica_waits_no_longer_for_a_dead_leader_than_others() {
    let mut cluster = settled();
    cluster.kill(1);
    cluster.run_ms(3_000);
    cluster.kill(3);
    cluster.restart(3);
    cluster.request(0, request(9, 1, b"stays open, since one is dead and one sits out"));
    while cluster.view(0) == 0 {
        cluster.run_ms(1);
    }
    let entered = cluster.now;
    while cluster.view(0) == 1 {
        cluster.run_ms(1);
    }
    let stay_ms = (cluster.now - entered) / 1_000;
    assert!(stay_ms < 110, "it got {stay_ms} ms");
}

/// How long view 1 lasts, in milliseconds, and why it ends at replica 2, when its leader has been
/// silent for so long before the view begins. Its links stay up.
fn stay_with_a_leader_that_was_silent_for(ms: u64) -> (u64, Vec<Suspicion>) {
    let mut cluster = Cluster::started(7);
    cluster.run_ms(3_000 - ms);
    cluster.loses = Box::new(|from, _, _| from == 1);
    cluster.run_ms(ms);
    cluster.kill(0);
    while cluster.view(2) == 0 {
        cluster.run_ms(1);
    }
    let entered = cluster.now;
    while cluster.view(2) == 1 {
        cluster.run_ms(1);
    }
    ((cluster.now - entered) / 1_000, reasons_in(&cluster, 2, 1))
}

// T2: a leader that has been silent for two seconds gets 100 ms, and any other leader gets a full
// view timeout.
#[test]
fn a_leader_that_was_silent_for_two_seconds_gets_100_ms() {
    let (stay_ms, why) = stay_with_a_leader_that_was_silent_for(2_200);
    assert_eq!(why, vec![Suspicion::LeaderSilent]);
    assert!((99..110).contains(&stay_ms), "it got {stay_ms} ms");
    let (stay_ms, why) = stay_with_a_leader_that_was_silent_for(1_000);
    assert_eq!(why, vec![Suspicion::LeaderSilent]);
    assert!((499..510).contains(&stay_ms), "it got {stay_ms} ms");
}
