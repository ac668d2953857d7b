//! Tests erasing the history by its age.

use crate::common::forgetting::*;
use crate::common::*;
use outvote_sim::{FORGETTING_SEEDS, Plan};
use outvote_types::{Mode, Sequence};

// C22, C23
#[test]
fn an_idle_cluster_forgets_and_an_absent_member_still_catches_up() {
    assert_eq!(idle_while_a_member_is_away(), None);
}

// C22
#[test]
fn blocks_stay_until_a_stable_checkpoint_covers_them() {
    assert_eq!(without_a_stable_checkpoint(), None);
}

// C23, C24
#[test]
fn forgetting_costs_one_checkpoint_and_then_adds_no_more_blocks_even_after_restarts() {
    for (trust, replicas) in [(Mode::Byzantine, 4), (Mode::Federated, 3), (Mode::Federated, 1)] {
        let mut world = with(Plan { trust, ..plan(replicas) });
        commits(&mut world, 3);
        let last = world.checkers.height();
        world.run_for(2 * AGE);
        assert!((0..replicas).all(|index| !remembers(&world, index, last)), "{trust:?} {replicas}");
        (0..replicas).for_each(|index| crash(&mut world, index));
        (0..replicas).for_each(|index| restart(&mut world, index));
        world.run_for(10 * SECOND);
        let height = world.checkers.height();
        let rounds = world.faults["history_forgotten"];
        world.run_for(2 * AGE);
        assert_eq!((world.checkers.height(), world.faults["history_forgotten"]), (height, rounds));
        assert!(height < 16, "{height}");
    }
}

#[test]
fn a_command_in_the_block_of_a_checkpoint_is_forgotten_too() {
    let mut world = with(plan(4));
    while world.checkers.height() < 16 {
        commits(&mut world, 1);
    }
    assert_eq!(world.checkers.height(), 16);
    crash(&mut world, 1);
    restart(&mut world, 1);
    world.run_for(AGE);
    assert!((0..4).all(|index| !remembers(&world, index, 16)));
}

#[test]
fn young_blocks_stay_even_on_a_replica_whose_clock_is_far_ahead() {
    let mut world = with(plan(4));
    world.machines[2].clock_us = 3_600_000_000;
    commits(&mut world, 20);
    let old = world.checkers.height();
    world.run_for(AGE / 2);
    assert!(world.machines.iter().all(|machine| machine.archive.oldest() == Sequence(1)));
    commits(&mut world, 1);
    let young = Sequence(world.checkers.height());
    world.run_for(AGE / 2);
    assert!(
        (0..4).all(|index| !remembers(&world, index, old) && world.machines[index].archive.oldest() <= young)
    );
}

#[test]
#[ignore = "slow"]
fn random_seeds_that_forget_pass() {
    let outcomes = FORGETTING_SEEDS.take(12).map(|seed| assert_plan_passes(Plan::of(seed, 4)));
    assert!(outcomes.filter(|outcome| outcome.faults.contains_key("history_forgotten")).count() >= 6);
}
