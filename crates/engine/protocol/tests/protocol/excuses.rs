//! Tests the delays that are not held against a leader, and that a liar cannot hide behind them.

use crate::cluster::{Cluster, EPOCH_US, block, propose, request};
use crate::rule_abiding_liars::led_by_the_test;
use crate::suspicions::settled;
use outvote_protocol::{Suspicion, Tunables};
use outvote_types::{Message, Pace};

/// Lets time pass in which no replica takes a step.
const fn pause_all(cluster: &mut Cluster, ms: u64) {
    cluster.now += ms * 1_000;
}

/// Gives replica 2 a request, and runs until it has just been relayed.
fn relay(cluster: &mut Cluster, nonce: u64) {
    let relays = |cluster: &Cluster| {
        cluster.nodes[2].sent.iter().filter(|message| matches!(message, Message::Relay(_))).count()
    };
    let before = relays(cluster);
    cluster.request(2, request(9, nonce, b"x"));
    while relays(cluster) == before {
        cluster.run_us(100);
    }
}

/// Makes replica 2 deaf to the leader.
fn silence_leader(cluster: &mut Cluster) {
    cluster.loses = Box::new(|from, to, _| (from, to) == (0, 2));
}

// V23: however long the pause was, the leader gets only half a view timeout afterwards.
#[test]
fn a_silent_leader_is_suspected_soon_after_a_long_pause() {
    let mut cluster = settled();
    silence_leader(&mut cluster);
    // A heartbeat is still on its way.
    cluster.run_ms(1);
    pause_all(&mut cluster, 60_000);
    cluster.run_ms(249);
    assert_eq!(cluster.all_suspicions(), []);
    cluster.run_ms(2);
    assert_eq!(cluster.all_suspicions(), [Suspicion::LeaderSilent]);
}

// V23: a flooded replica is busy, but it takes its steps in time.
#[test]
fn a_flood_of_messages_is_not_a_pause() {
    let mut cluster = settled();
    silence_leader(&mut cluster);
    // Each message takes 40 ms, and the replica gets no tick in between.
    for _ in 0..13 {
        pause_all(&mut cluster, 40);
        cluster.give(3, 2, Message::Pace(Pace::Normal));
    }
    assert_eq!(cluster.suspicions(2), [Suspicion::LeaderSilent]);
}

/// Pauses the cluster whenever a request has just been relayed, and lets it run for `run_ms`.
fn suspicions_after_pauses(run_ms: u64) -> Vec<Suspicion> {
    let mut cluster = settled();
    for nonce in 1..=12 {
        relay(&mut cluster, nonce);
        pause_all(&mut cluster, 400);
        cluster.run_ms(run_ms);
    }
    cluster.suspicions(2)
}

// V23, P10: a leader that can cause a pause in every round is still found slow.
// Faults: F-L16
#[test]
fn only_one_pause_a_second_is_left_out_of_the_leaders_speed() {
    assert_eq!(suspicions_after_pauses(1_100), []);
    assert!(suspicions_after_pauses(5).contains(&Suspicion::LeaderSlow));
}

// V24: each proposal could have contained the request, so the blocked times do not add up.
// Faults: F-L05
#[test]
fn a_pipeline_full_of_empty_blocks_does_not_excuse_a_censor() {
    let mut cluster = led_by_the_test(Tunables { in_flight_max: 1, ..Tunables::default() });
    cluster.hop_us = 10_000;
    relay(&mut cluster, 1);
    let status = cluster.replica(2).status();
    let mut parent = status.committed_id;
    // Each block arrives just as the previous one is committed. They span 540 ms.
    for sequence in (status.committed.0 + 1..).take(27) {
        let (header, batches) = block(0, 0, sequence, parent, EPOCH_US + cluster.now, &[]);
        (1..4).for_each(|to| cluster.give(0, to, propose(&header, &batches)));
        parent = header.body.id();
        cluster.run_ms(20);
    }
    assert_eq!(cluster.committed(2), status.committed.0 + 27);
    assert_eq!(cluster.suspicions(2), [Suspicion::RequestBypassed]);
}

// V26: with one replica down, the leader's own SUSPECT is needed, and it comes without delay.
#[test]
fn a_leader_whose_suspicion_completes_the_quorum_does_not_wait() {
    let mut cluster = settled();
    cluster.kill(3);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Commit(_)));
    cluster.request(0, request(9, 1, b"stays open"));
    cluster.run_ms(505);
    assert_eq!((cluster.suspicions(0), cluster.view(0)), (vec![Suspicion::BlockStuck], 1));
}
