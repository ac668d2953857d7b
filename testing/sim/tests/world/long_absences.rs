//! Tests a replica that returns after a long absence and is needed for a quorum, while a liar
//! withholds data from it.

use crate::common::*;
use outvote_adversary::Behaviour;
use outvote_sim::{Fault, Plan, RuleEffect, World};

/// More blocks than are kept in memory.
const MISSED: u64 = 110;

/// The correct replicas have restarted and lost the checkpoint's state, but still have the blocks.
/// A liar serves the manifest, sends none of the state, and claims that the blocks are gone. The
/// transfer fails, and the lagging replica, which the quorum needs, then catches up from blocks.
/// C11
// Faults: F-R32, F-R17
#[test]
fn a_replica_falls_back_to_blocks_when_a_liar_withholds_the_state() {
    let mut plan = Plan::with_checkpoints(33, 4, 4);
    plan.liars = vec![(id(0), Behaviour::Honest)];
    plan.flush_blocks = 1;
    plan.gives_up_blocks = false;
    let mut world = with(plan);
    commits(&mut world, 6);
    crash(&mut world, 3);
    // Stop between checkpoints, because a restart exactly at one would recreate it.
    while status(&world, 1).executed.0 < MISSED || status(&world, 1).executed.0 % 4 < 2 {
        commits(&mut world, 1);
    }
    (1..3).for_each(|index| crash(&mut world, index));
    world.machines[0].adversary.behave(Behaviour::Hoard);
    (1..4).for_each(|index| restart(&mut world, index));
    let is_half_way = |world: &World| world.machines[3].is_installing();
    assert!(world.run_until(10 * SECOND, is_half_way), "it fetches no state: {:?}", status(&world, 3));
    // Submit nothing meanwhile, because a later checkpoint would give the others a state to send.
    let is_given_up = |world: &World| world.faults.contains_key("state_restored");
    assert!(world.run_until(30 * SECOND, is_given_up), "{:?}", world.faults);
    commits_within(&mut world, 20, 60 * SECOND);
    converges(&mut world);
}

/// While one replica is away, the liar's vote is needed, and views fail without it. The others
/// forget the blocks for which only the liar has certificates. On its return, the absent replica is
/// first shown only those certificates, as many as it can fetch at once. It must still find the
/// block on which the view starts. Then the liar becomes leader and orders nothing. C9, V20, V2
// Faults: F-R32, F-R26
#[test]
fn certificates_of_abandoned_blocks_keep_no_replica_out_of_the_view() {
    let mut plan = Plan::quiet(34, 4);
    plan.liars = vec![(id(3), Behaviour::Honest)];
    let tunables = &mut plan.tunables;
    tunables.in_flight_max = 64;
    tunables.batch_count_max = 1;
    tunables.batch_growth = 1;
    let mut world = with(plan);
    commits(&mut world, 3);
    converges(&mut world);
    world.inject_fault(&Fault::Partition(vec![id(2)]));
    world.machines[3].adversary.behave(Behaviour::Hoard);
    let client = world.add_client(0);
    for nonce in 1..=60 {
        world.request(client, nonce, b"in a block that comes to nothing", &[0, 1, 3]);
    }
    // The liar's own view does not end, because that needs all three replicas.
    assert!(world.run_until(30 * SECOND, |world| status(world, 0).view.0 == 3), "{:?}", views(&world));
    world.run_for(SECOND / 2);
    for honest in [0, 1] {
        world.rule(Some(honest), Some(2), None, RuleEffect::Drop);
    }
    world.links.heal_links();
    let looked_for = |world: &World| {
        let replica = world.machines[2].replica.as_ref();
        replica.map_or(0, |replica| replica.sizes().rules.needs)
    };
    assert!(world.run_until(5 * SECOND, |world| looked_for(world) == 64), "{} blocks", looked_for(&world));
    world.links.rules.clear();
    let done = world.run_until(60 * SECOND, |world| world.clients[client].waiting() == 0);
    assert!(done, "not done: {:?}", (0..4).map(|index| world.status(index)).collect::<Vec<_>>());
    converges(&mut world);
}

/// Runs random seeds that contain these behaviours.
// Faults: F-R31, F-R32
#[test]
fn random_seeds_with_long_absences_pass() {
    for behaviour in [Behaviour::Hoard, Behaviour::Omit] {
        let is_drawn = |plan: &Plan| {
            let turns = |fault: &Fault| matches!(fault, Fault::Behave(_, other) if *other == behaviour);
            plan.faults.iter().any(|(_, fault)| turns(fault))
        };
        for plan in (0..).map(|seed| Plan::of(seed, 4)).filter(is_drawn).take(2) {
            assert_eq!(assert_plan_passes(plan).faults.get(behaviour.name()), Some(&1));
        }
    }
}
