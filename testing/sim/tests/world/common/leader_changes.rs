//! Scenarios in which an honest leader must stay, and in which a faulty one must go (V23 to V26).
//! Those that return a failure also catch injected bugs.

use super::{SECOND, has_no_violation, id, suspected, top_view, with};
use outvote_adversary::Behaviour;
use outvote_replica::{Note, Suspicion};
use outvote_sim::machine::Machine;
use outvote_sim::{Fault, Kind, Plan, RuleEffect, World};
use outvote_types::Mode;
use std::collections::BTreeMap;

pub const MILLISECOND: u64 = 1_000;

/// Starts a cluster in which `clients` clients each send ten requests a second. Client 0 is idle.
pub fn working(plan: Plan, clients: usize) -> World {
    working_with(plan, clients, |_| ())
}

fn working_with(mut plan: Plan, clients: usize, prepare: impl FnMut(&mut Machine)) -> World {
    plan.think_us = 100 * MILLISECOND;
    plan.tunables.lease_slots = 256;
    let mut world = World::prepared(plan, prepare);
    world.add_client(0);
    for _ in 0..clients {
        world.add_client(u64::MAX / 2);
    }
    world.run_for(SECOND + 200 * MILLISECOND);
    world
}

/// Counts the suspicions of all replicas by reason.
pub fn suspicions(world: &World) -> BTreeMap<Suspicion, usize> {
    let mut counts = BTreeMap::new();
    for (.., note) in &world.notes {
        if let Note::Suspected { reason, .. } = note {
            *counts.entry(*reason).or_default() += 1;
        }
    }
    counts
}

/// Describes the suspicions, if there were any.
fn any_suspicion(world: &World) -> Option<String> {
    has_no_violation(world);
    let counts = suspicions(world);
    (!counts.is_empty()).then(|| format!("view {} after {counts:?}", top_view(world)))
}

/// Stops these replicas for `us` microseconds.
pub fn pause(world: &mut World, replicas: &[usize], us: u64) {
    replicas.iter().for_each(|index| world.inject_fault(&Fault::Pause(id(*index))));
    world.run_for(us);
    replicas.iter().for_each(|index| world.inject_fault(&Fault::Resume(id(*index))));
}

/// Each follower in turn stands still for `pause_us`.
pub fn followers_pause_in_turn(trust: Mode, replicas: usize, pause_us: u64) -> Option<String> {
    let mut world = working(Plan { trust, ..Plan::quiet(23, replicas) }, 10);
    // The first event after a pause depends on when the pause begins, so the gaps vary.
    for gap_ms in [100, 113, 131, 157] {
        for follower in 1..replicas {
            pause(&mut world, &[follower], pause_us);
            world.run_for(gap_ms * MILLISECOND);
        }
    }
    any_suspicion(&world)
}

/// A censor that can also halt its followers, so that they run only once every 400 ms.
pub fn a_censor_that_halts_its_followers() -> Option<String> {
    let mut world = working(with_lying_leader(23), 0);
    censor(&mut world);
    // Release 79c5a023 replaced this leader after three halts, and one more is excused.
    for _ in 0..4 {
        world.run_for(3 * MILLISECOND);
        pause(&mut world, &[1, 2, 3], 400 * MILLISECOND);
    }
    world.run_for(3 * MILLISECOND);
    (top_view(&world) == 0).then(|| "the censor stays".into())
}

/// Slows all disks down to `disk_us` gradually, so that the limit for a commit (V3) keeps up.
pub fn slow_disks_down(world: &mut World, disk_us: u64) {
    let steps = disk_us.div_ceil(50 * MILLISECOND);
    for step in 1..=steps {
        for index in 0..4 {
            world.inject_fault(&Fault::Disk(id(index), disk_us * step / steps));
        }
        world.run_for(SECOND);
    }
}

/// Runs a saturated cluster for a while, and describes its suspicions.
fn any_suspicion_under_load(mut world: World) -> Option<String> {
    let before = world.checkers.committed_operations();
    world.run_for(8 * SECOND);
    assert!(world.checkers.committed_operations() > before, "the cluster works");
    any_suspicion(&world)
}

/// Commits take longer than a view timeout, and the leader's pipeline of two blocks is always full.
/// The followers see that only if their own limit, `in_flight_max`, is the same.
pub fn a_leader_with_a_full_pipeline(in_flight_max: u64) -> Option<String> {
    let mut world = working_with(Plan::quiet(24, 4), 4, |machine| {
        machine.tunables.in_flight_max = if machine.id == id(0) { 2 } else { in_flight_max };
    });
    slow_disks_down(&mut world, 600 * MILLISECOND);
    any_suspicion_under_load(world)
}

/// Each block takes longer than a view timeout to execute, and the leader must wait for that (E10).
pub fn a_leader_with_a_backlog() -> Option<String> {
    let mut plan = Plan::quiet(24, 4);
    plan.execute_us = 700 * MILLISECOND;
    plan.tunables.execution_lag_max = 1;
    any_suspicion_under_load(working(plan, 4))
}

/// A censor whose pipeline is always full, because it proposes the requests of other clients.
pub fn a_censor_with_a_full_pipeline() -> Option<String> {
    let mut plan = with_lying_leader(24);
    plan.tunables.in_flight_max = 1;
    plan.disk_us = 60 * MILLISECOND;
    let mut world = working(plan, 8);
    censor(&mut world);
    // Release 79c5a023 took 1,244 ms.
    let took_ms = replacement_ms(&mut world);
    took_ms.is_none_or(|ms| ms > 1_244).then(|| format!("the censor is replaced after {took_ms:?} ms"))
}

/// A commit takes two flushes of 175 ms. A liar always suspects the leader, and so does a follower
/// that does not get its heartbeats. The remaining follower only waits for each commit.
pub fn two_suspicions_and_slow_commits() -> Option<String> {
    let mut world = working(Plan { liars: vec![(id(3), Behaviour::Storm)], ..Plan::quiet(25, 4) }, 0);
    (0..4).for_each(|index| world.inject_fault(&Fault::Disk(id(index), 175 * MILLISECOND)));
    for nonce in 1..=16 {
        if nonce == 10 {
            world.rule(Some(0), Some(2), Some(Kind::Heartbeat), RuleEffect::Drop);
        }
        world.request(0, nonce, b"slow to commit", &[0, 1]);
        world.run_for(SECOND + nonce * 10 * MILLISECOND);
    }
    assert!(suspected(&world, 2, Suspicion::LeaderSilent));
    (top_view(&world) > 0).then(|| format!("the leader is replaced: {:?}", suspicions(&world)))
}

/// The followers commit a block in time, but the leader learns of that only after 700 ms.
pub fn a_commit_that_is_late_only_at_the_leader() -> Option<String> {
    let mut world = working(Plan::quiet(26, 4), 0);
    world.rule(None, Some(0), None, RuleEffect::Hold);
    world.request(0, 1, b"committed by the followers", &[0]);
    world.run_for(700 * MILLISECOND);
    world.clear_rules();
    world.run_for(SECOND);
    assert_eq!(world.clients[0].waiting(), 0);
    any_suspicion(&world)
}

/// Each follower in turn hears nothing from the leader for 0.6 s, and rightly suspects it.
pub fn unrelated_suspicions() -> Option<String> {
    let mut world = with(Plan::quiet(25, 4));
    world.run_for(SECOND);
    for follower in 1..4 {
        world.rule(Some(0), Some(follower), Some(Kind::Heartbeat), RuleEffect::Drop);
        world.run_for(600 * MILLISECOND);
        world.clear_rules();
        world.run_for(100 * MILLISECOND);
    }
    assert!(suspicions(&world).get(&Suspicion::LeaderSilent) >= Some(&3), "all had a reason");
    (top_view(&world) > 0).then(|| "suspicions that never coincided replace the leader".into())
}

/// Returns the milliseconds until the followers have left view 0, or `None` after 20 s.
pub fn replacement_ms(world: &mut World) -> Option<u64> {
    assert_eq!(top_view(world), 0, "the leader is still in office");
    let begun_us = world.now_us;
    let has_left = |world: &World, index: usize| world.status(index).is_some_and(|status| status.view.0 > 0);
    while !(1..world.machines.len()).all(|index| has_left(world, index)) {
        if world.now_us - begun_us > 20 * SECOND {
            return None;
        }
        world.run_for(MILLISECOND);
    }
    has_no_violation(world);
    Some((world.now_us - begun_us) / MILLISECOND)
}

/// Makes the leader ignore client 0, which then sends a request to all replicas.
pub fn censor(world: &mut World) {
    let victim = world.clients[0].key();
    world.machines[0].adversary.censor(victim);
    world.request(0, 1, b"censored", &[0, 1, 2, 3]);
}

/// A plan in which the leader may lie.
pub fn with_lying_leader(seed: u64) -> Plan {
    Plan { liars: vec![(id(0), Behaviour::Honest)], ..Plan::quiet(seed, 4) }
}
