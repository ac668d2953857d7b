//! Tests changing the application's logic.

use crate::common::upgrades::*;
use crate::common::*;
use outvote_adversary::Behaviour;
use outvote_sim::{Plan, UPGRADE_SEEDS};
use outvote_types::Mode;

// E23, E24
#[test]
fn replicas_are_upgraded_one_at_a_time_while_a_client_writes() {
    assert_eq!(a_rolling_upgrade(), None);
    for (replicas, order) in [(3, &[0, 2, 1][..]), (1, &[0])] {
        let mut world = founded(Plan { trust: Mode::Federated, ..plan(replicas) });
        roll(&mut world, order);
        assert_eq!(ends_upgraded(world), None, "{replicas} replicas");
    }
}

// E26
#[test]
fn three_replicas_complete_an_upgrade_without_the_fourth() {
    assert_eq!(a_rolling_upgrade_without_the_last_replica(), None);
}

// E27
#[test]
fn all_replicas_can_stop_at_once_under_load_and_start_the_new_program() {
    assert_eq!(all_stop_at_once(), None);
}

// E24
#[test]
fn one_liar_can_neither_force_a_switch_nor_prevent_one() {
    assert_eq!(one_replica_declares_another_logic(), None);
    assert_eq!(a_leader_skips_the_last_declaration(), None);
}

// E25
#[test]
fn upgraded_replicas_commit_no_request_that_they_cannot_execute() {
    assert_eq!(three_return_to_a_busy_old_leader(), None);
}

// E25
#[test]
fn a_paused_cluster_keeps_its_leader_and_resumes_when_one_operator_goes_back() {
    let mut world = founded(plan(4));
    roll(&mut world, &[3, 2]);
    world.add_requests(0, 1);
    world.run_for(10 * SECOND);
    let before = (world.checkers.height(), top_view(&world));
    world.run_for(300 * SECOND);
    assert!(!world.clients[0].is_done());
    assert_eq!((world.checkers.height(), top_view(&world)), before);
    world.install(&[id(2)], OLD);
    assert_eq!(completes(&mut world, 1), None);
    assert_eq!(world.logic_position(2).unwrap().active, Some(OLD.name()));
}

// E23
#[test]
fn after_a_power_cut_the_new_program_waits_until_two_replicas_have_run_the_old_one() {
    let mut world = after_a_power_cut();
    world.add_requests(0, 1);
    world.run_for(20 * SECOND);
    assert!(!world.clients[0].is_done());
    assert!((0..4).all(|index| world.logic_position(index).unwrap().skips_after.is_some()));
    // The two operators act days apart.
    for index in [0, 1] {
        world.install(&[id(index)], OLD);
        world.run_for(SECOND);
        world.install(&[id(index)], NEW);
        world.run_for(100 * SECOND);
    }
    assert_eq!(ends_upgraded(world), None);
}

// E26
#[test]
fn a_replica_that_slept_through_the_upgrade_or_lost_its_state_copies_the_state() {
    let mut world = founded(plan(4));
    crash(&mut world, 3);
    roll(&mut world, &[2, 1, 0]);
    assert_eq!(completes(&mut world, 5), None);
    world.install(&[id(3)], NEW);
    assert!(world.run_until(10 * SECOND, |world| world.all_run(NEW)));
    world.inject_fault(&outvote_sim::Fault::LoseState(id(1)));
    restart(&mut world, 1);
    assert_eq!(ends_upgraded(world), None);
}

// E28
#[test]
fn a_cluster_without_a_name_adopts_the_first_that_a_quorum_runs() {
    assert_eq!(two_programs_start_a_cluster_without_a_name(), None);
    // One replica is gone for good, and the others start days apart.
    let mut world = founded(Plan { first_edition: None, liars: vec![(id(3), Behaviour::Honest)], ..plan(4) });
    world.stop_cleanly(&[id(0), id(1), id(2), id(3)]);
    for index in 0..3 {
        // This edition computes the same as the program without a name.
        world.install(&[id(index)], OLD);
        world.run_for(100 * SECOND);
    }
    assert!(world.all_run(OLD));
    roll(&mut world, &[0, 1, 2]);
    assert_eq!(ends_upgraded(world), None);
}

// E28
#[test]
fn a_running_cluster_adopts_a_name_in_a_rolling_upgrade() {
    for (trust, replicas) in [(Mode::Byzantine, 4), (Mode::Federated, 3), (Mode::Federated, 1)] {
        let mut world = founded(Plan { trust, first_edition: None, ..plan(replicas) });
        for index in 0..replicas {
            world.add_requests(0, 200);
            world.run_for(SECOND / 100);
            world.install(&[id(index)], OLD);
            world.run_for(SECOND);
        }
        assert_eq!(completes(&mut world, 5), None);
        assert!(world.run_until(70 * SECOND, |world| world.all_run(OLD)));
    }
}

/// `outvote sim` runs more of these seeds.
#[test]
#[ignore = "slow"]
fn random_seeds_with_upgrades_crashes_and_liars_pass() {
    let failures: Vec<_> = UPGRADE_SEEDS
        .take(8)
        .map(|seed| outvote_sim::Run::of(seed, outvote_sim::Mode::default(), None, None).simulate(false))
        .filter(|outcome| !outcome.passed())
        .map(|outcome| format!("{}: {:?} {:?}", outcome.command(), outcome.violations.first(), outcome.stall))
        .collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
