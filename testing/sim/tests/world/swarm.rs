//! Tests each kind of swarm fault on its own: unusual network topologies, paused processes, and
//! crashes at each protocol step.

use crate::common::*;
use outvote_sim::plan::START_US;
use outvote_sim::{Fault, Kind, Plan, RuleEffect, Step, Trap};

/// Returns a plan with active clients and these faults.
fn busy_with_faults(seed: u64, faults: Vec<(u64, Fault)>) -> Plan {
    let mut plan = busy(seed);
    plan.faults = faults.into_iter().map(|(after, fault)| (START_US + after, fault)).collect();
    plan
}

// Faults: F-P03
#[test]
fn a_leader_may_die_at_every_step_of_the_protocol() {
    let mut deaths = 0;
    for (number, step) in Step::ALL.into_iter().enumerate() {
        for is_done in [false, true] {
            let trap = Trap { leader_only: true, step, is_done, down_us: 300_000 };
            let seed = 900 + number as u64;
            let mut plan =
                busy_with_faults(seed, vec![(30_000, Fault::Trap(trap)), (200_000, Fault::Crash(id(2)))]);
            plan.faults.push((START_US + 700_000, Fault::Restart(id(2))));
            plan.parameters.checkpoint_interval = 4;
            let outcome = assert_plan_passes(plan);
            deaths += outcome.faults.get("killed_at_step").copied().unwrap_or_default();
        }
    }
    assert!(deaths >= 20, "only {deaths} deaths: the steps are not taken");
}

// Faults: F-P13, F-S22, F-S23
#[test]
fn any_replica_may_die_during_a_view_change_or_a_state_transfer() {
    let kinds = [Kind::Suspect, Kind::Timeout, Kind::ViewChange, Kind::NewView, Kind::Fetch, Kind::Data];
    let steps = kinds.map(Step::Sends).into_iter().chain([Step::FetchesState, Step::Serves, Step::Truncates]);
    let mut deaths = 0;
    for (number, step) in steps.enumerate() {
        for is_done in [false, true] {
            let trap = Trap { leader_only: false, step, is_done, down_us: 100_000 };
            let faults = vec![
                (20_000, Fault::Crash(id(3))),
                (150_000, Fault::Crash(id(0))),
                (151_000, Fault::Trap(trap)),
                (152_000, Fault::Trap(trap)),
                (400_000, Fault::Restart(id(3))),
                (500_000, Fault::Restart(id(0))),
            ];
            let mut plan = busy_with_faults(950 + number as u64, faults);
            plan.parameters.checkpoint_interval = 4;
            plan.flush_blocks = 1;
            deaths += assert_plan_passes(plan).faults.get("killed_at_step").copied().unwrap_or_default();
        }
    }
    assert!(deaths >= 12, "only {deaths} deaths: the steps are not taken");
}

// Faults: F-P14
#[test]
fn power_fails_again_and_again_during_recovery() {
    for seed in 0..4 {
        let nested = (0..5u64).flat_map(|round| {
            let at = 100_000 + round * 9_000;
            [(at, Fault::Crash(id(1))), (at + 4_000 + seed * 900, Fault::Restart(id(1)))]
        });
        let mut plan = busy_with_faults(970 + seed, nested.collect());
        plan.scattered_writes = true;
        assert_plan_passes(plan);
    }
}

// Faults: F-P05
#[test]
fn a_paused_leader_is_replaced_and_its_old_messages_do_no_harm() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    let leader = status(&world, 1).leader;
    world.inject_fault(&Fault::Pause(leader));
    let height = world.checkers.height();
    commits(&mut world, 5);
    assert!(world.checkers.height() > height && status(&world, 1).leader != leader);
    let views = top_view(&world);
    world.run_for(10 * SECOND);
    world.inject_fault(&Fault::Resume(leader));
    commits(&mut world, 5);
    converges(&mut world);
    assert!(top_view(&world) <= views + 1, "{:?}", crate::common::views(&world));
}

// Faults: F-P06, F-C04
#[test]
fn processes_that_are_all_suspended_resume_where_they_were() {
    for stopped in [2, 4] {
        let mut world = cluster(4);
        commits(&mut world, 3);
        let before = top_view(&world);
        (0..stopped).for_each(|index| world.inject_fault(&Fault::Pause(id(index))));
        let height = world.checkers.height();
        world.add_requests(0, 2);
        world.run_for(60 * SECOND);
        assert_eq!(world.checkers.height(), height, "without a quorum nothing is agreed");
        (0..stopped).for_each(|index| world.inject_fault(&Fault::Resume(id(index))));
        assert!(world.run_until(5 * SECOND, |world| world.clients[0].is_done()));
        converges(&mut world);
        if stopped == 4 {
            assert!(top_view(&world) <= before + 1, "{:?}", views(&world));
        }
    }
}

// Faults: F-N06
#[test]
fn the_cluster_survives_ring_and_bridge_partitions() {
    for shape in [Fault::Ring, Fault::Bridge(id(1))] {
        for replicas in [4, 7] {
            let mut world = cluster(replicas);
            commits(&mut world, 3);
            world.inject_fault(&shape);
            // With four replicas, a bridge connects each half to three of them. In a ring of seven,
            // no replica reaches a quorum.
            world.add_requests(0, 3);
            world.run_for(3 * SECOND);
            world.inject_fault(&Fault::Mend);
            assert!(world.run_until(30 * SECOND, |world| world.clients[0].is_done()));
            converges(&mut world);
        }
    }
}

// Faults: F-N07
#[test]
fn requests_reach_a_leader_that_no_client_reaches() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    let view = top_view(&world);
    world.inject_fault(&Fault::ClientsLoseLeader);
    commits_within(&mut world, 10, 5 * SECOND);
    assert_eq!(top_view(&world), view, "others relay what it cannot hear");
}

// Faults: F-N08, F-N09
#[test]
fn clogged_links_keep_few_messages_and_recover_in_any_order() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    let links: Vec<_> =
        (0..4).flat_map(|a| (0..4).filter(move |b| *b != a).map(move |b| (id(a), id(b)))).collect();
    for (from, to) in &links {
        world.inject_fault(&Fault::Clog(*from, *to));
        world.run_for(20_000);
    }
    world.add_requests(0, 5);
    world.run_for(5 * SECOND);
    let lost = world.links.lost;
    assert!(lost > 0, "queues of {} messages overflow in five seconds", world.plan.clog_max);
    for (from, to) in links.iter().rev().step_by(2).chain(links.iter().step_by(2)) {
        world.inject_fault(&Fault::Unclog(*from, *to));
        world.run_for(30_000);
    }
    assert!(world.run_until(10 * SECOND, |world| world.clients[0].is_done()));
    converges(&mut world);
}

/// A real node queues messages for an absent member, so the restarted process may receive those
/// first.
// Faults: F-P01
#[test]
fn a_restarted_replica_may_receive_messages_queued_while_it_was_down() {
    for waits_for_absent in [false, true] {
        let mut world = with(Plan { waits_for_absent, clog_max: 256, ..Plan::quiet(1, 4) });
        commits(&mut world, 3);
        converges(&mut world);
        // Let everything reach its disk.
        world.run_for(10_000);
        let before = status(&world, 3).committed;
        crash(&mut world, 3);
        commits(&mut world, 3);
        // Drop all new messages to it.
        world.rule(None, Some(3), None, RuleEffect::Drop);
        restart(&mut world, 3);
        world.run_for(20_000);
        assert_eq!(status(&world, 3).committed > before, waits_for_absent);
        world.links.rules.clear();
        converges(&mut world);
    }
}

// Faults: F-N19
#[test]
fn the_cluster_recovers_promptly_after_all_links_stall() {
    let mut world = cluster(4);
    commits(&mut world, 5);
    world.inject_fault(&Fault::Blip);
    world.run_for(SECOND);
    world.inject_fault(&Fault::BlipOver);
    world.add_requests(0, 1);
    assert!(world.run_until(3 * SECOND, |world| world.clients[0].is_done()), "a hangover");
    converges(&mut world);
}

// Faults: F-N20
#[test]
fn wide_area_delays_cause_no_view_change() {
    let mut plan = Plan::quiet(5, 4);
    plan.zones = vec![0, 1, 2, 3];
    let mut world = with(plan);
    commits(&mut world, 20);
    world.run_for(5 * SECOND);
    commits(&mut world, 20);
    assert_eq!(top_view(&world), 0, "{:?}", views(&world));
}

// Faults: F-N18
#[test]
fn commits_resume_soon_after_a_period_of_asynchrony() {
    let mut plan = Plan::quiet(6, 4);
    plan.network.delay_max_us = 4 * SECOND;
    plan.network.reordering = true;
    let mut world = with(plan);
    world.add_requests(0, 5);
    world.run_for(60 * SECOND);
    world.heal();
    let window =
        (0..4).filter_map(|index| world.status(index)).map(|status| status.timeout_us).max().unwrap();
    assert!(
        world.run_until(3 * window, |world| world.clients[0].is_done()),
        "longer than 3 windows of {window}"
    );
    converges(&mut world);
}

/// Faults late in a run should also hit active clients.
#[test]
fn in_some_seeds_the_workload_lasts_as_long_as_the_faults() {
    let lasts = |plan: &Plan| (plan.think_us + 10) * plan.requests_per_client >= plan.heal_us - START_US;
    let count = (0..400).map(|seed| Plan::of(seed, 4)).filter(lasts).count();
    // One in six would by chance.
    assert!(count > 85, "{count} of 400");
}

// Faults: F-R21
#[test]
#[ignore = "slow"]
fn larger_clusters_pass_their_seeds() {
    for (seed, replicas) in [(21, 10), (85, 13)] {
        let outcome = outvote_sim::run(seed, replicas, false);
        assert!(outcome.passed(), "{:?} {:?}", outcome.violations, outcome.stall);
    }
}
