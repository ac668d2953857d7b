//! Tests crash-tolerant ("federated") mode with one to seven replicas.

use crate::common::*;
use outvote_sim::{Kind, Mode, Plan, RuleEffect, Run, World};
use outvote_types::Mode as Trust;

/// Starts a fault-free federated cluster with one idle client.
fn federated_cluster(replicas: usize) -> World {
    with(Plan { trust: Trust::Federated, ..Plan::quiet(1, replicas) })
}

// Faults: F-T08
#[test]
fn a_majority_is_enough_and_less_is_not() {
    for replicas in 1..=7 {
        let mut world = federated_cluster(replicas);
        commits(&mut world, 3);
        let away = (replicas - 1) / 2;
        (0..away).for_each(|index| crash(&mut world, index));
        commits(&mut world, 3);
        crash(&mut world, away);
        let height = world.checkers.height();
        world.add_requests(0, 2);
        world.run_for(10 * SECOND);
        assert_eq!(world.checkers.height(), height, "{replicas} replicas");
        restart(&mut world, away);
        commits(&mut world, 1);
        (0..away).for_each(|index| restart(&mut world, index));
        converges(&mut world);
    }
}

/// A follower needs only its disk to resume voting in the same view.
// Faults: F-T01
#[test]
fn a_returning_replica_causes_no_leader_change() {
    for replicas in [2, 3, 5] {
        let mut world = federated_cluster(replicas);
        commits(&mut world, 3);
        for index in 1..replicas {
            crash(&mut world, index);
            restart(&mut world, index);
            commits(&mut world, 2);
            world.run_for(3 * SECOND);
        }
        converges(&mut world);
        assert_eq!(top_view(&world), 0, "{replicas} replicas");
    }
}

/// N18: committing a proposal takes two message delays and one write.
#[test]
fn only_the_leader_sends_prepare_votes() {
    let mut world = federated_cluster(3);
    world.rule(None, None, Some(Kind::Prepare), RuleEffect::Drop);
    commits(&mut world, 5);
    assert_eq!(top_view(&world), 0);
}

/// A replica that missed blocks which the others have pruned fetches a state, and continues from
/// there.
// Faults: F-T09
#[test]
fn a_laggard_fetches_a_state_and_has_no_gap() {
    let mut plan = Plan::with_checkpoints(11, 3, 8);
    plan.trust = Trust::Federated;
    plan.flush_blocks = 1;
    let mut world = with(plan);
    commits(&mut world, 3);
    crash(&mut world, 2);
    (0..60).for_each(|_| commits(&mut world, 1));
    restart(&mut world, 2);
    commits(&mut world, 5);
    converges(&mut world);
    assert!(world.faults.contains_key("state_transfer"), "{:?}", world.faults);
    crash(&mut world, 0);
    commits(&mut world, 5);
}

// Faults: F-T10
#[test]
#[ignore = "slow"]
fn a_short_campaign_with_one_to_seven_replicas_finds_nothing() {
    for seed in 0..84 {
        let run = Run::of(seed, Mode::WithinBound, Some(Trust::Federated), None);
        let outcome = run.simulate(false);
        assert!(outcome.passed(), "{}: {:?} {:?}", outcome.command(), outcome.violations, outcome.stall);
    }
}
