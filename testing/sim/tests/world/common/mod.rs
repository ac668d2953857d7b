//! Helpers for writing scripted scenarios.
#![allow(dead_code, unreachable_pub, reason = "each test file uses a part of it")]

pub mod budgets;
pub mod busy_leaders;
pub mod checkpoint_requests;
pub mod delegation;
pub mod forgetting;
pub mod leader_changes;
pub mod quiet;
pub mod stalls;
pub mod timers;
pub mod upgrades;

use outvote_adversary::Behaviour;
use outvote_replica::{Action, Note, Recipients, Status, Suspicion};
use outvote_sim::plan::START_US;
use outvote_sim::{Fault, Kind, Plan, RuleEffect, World};
use outvote_types::{Message, ReplicaId, Sequence, decode, encode};
use std::sync::Arc;

pub const SECOND: u64 = 1_000_000;

pub fn id(index: usize) -> ReplicaId {
    ReplicaId(u16::try_from(index).expect("a small index"))
}

/// Starts a fault-free cluster with one idle client.
pub fn cluster(replicas: usize) -> World {
    with(Plan::quiet(1, replicas))
}

pub fn with(plan: Plan) -> World {
    let mut world = World::new(plan);
    world.add_client(0);
    world.run_for(50_000);
    world
}

/// Returns a plan in which two clients are active for 1.5 s, during which a test can inject faults.
pub fn busy(seed: u64) -> Plan {
    let mut plan = Plan::quiet(seed, 4);
    plan.clients = 2;
    plan.requests_per_client = 15;
    plan.think_us = 2_000;
    plan.heal_us = START_US + 1_500_000;
    plan
}

/// Starts a cluster with the given liars.
pub fn with_liars(replicas: usize, liars: &[(usize, Behaviour)]) -> World {
    let mut plan = Plan::quiet(1, replicas);
    plan.liars = liars.iter().map(|(index, behaviour)| (id(*index), *behaviour)).collect();
    with(plan)
}

/// Decodes the message that an action sends.
pub fn read(action: &Action) -> Option<Message> {
    match action {
        Action::Send { frame, .. } => decode(frame).ok(),
        _ => None,
    }
}

pub fn to_all(message: &Message) -> Action {
    Action::Send { to: Recipients::Others, urgent: true, frame: Arc::from(encode(message)) }
}

pub fn status(world: &World, index: usize) -> Status {
    world.status(index).expect("it runs")
}

/// Asserts that no invariant was violated.
pub fn has_no_violation(world: &World) {
    assert!(world.checkers.found().is_empty(), "{:?}", world.checkers.found());
    for machine in &world.machines {
        if let Some(replica) = &machine.replica {
            replica.assert_invariants();
        }
    }
}

/// Submits `requests` requests, and asserts that all complete within `us` microseconds.
pub fn commits_within(world: &mut World, requests: u64, us: u64) {
    world.add_requests(0, requests);
    let done = world.run_until(us, |world| world.clients[0].is_done());
    assert!(done, "not done: {:?}", (0..world.machines.len()).map(|i| world.status(i)).collect::<Vec<_>>());
    has_no_violation(world);
}

pub fn commits(world: &mut World, requests: u64) {
    commits_within(world, requests, 30 * SECOND);
}

/// Asserts that all running correct replicas reach the same height.
pub fn converges(world: &mut World) {
    let height = world.checkers.height();
    let is_there = |world: &World| {
        world.correct().all(|index| world.status(index).is_none_or(|status| status.executed.0 >= height))
    };
    assert!(world.run_until(30 * SECOND, is_there), "{:?}", world.status(0));
    has_no_violation(world);
}

pub fn views(world: &World) -> Vec<u64> {
    (0..world.machines.len()).filter_map(|index| world.status(index)).map(|status| status.view.0).collect()
}

pub fn top_view(world: &World) -> u64 {
    views(world).into_iter().max().unwrap_or_default()
}

/// Returns whether a replica suspected the leader for this reason.
pub fn suspected(world: &World, index: usize, why: Suspicion) -> bool {
    world.notes.iter().any(|(_, at, note)| {
        *at == id(index) && matches!(note, Note::Suspected { reason, .. } if *reason == why)
    })
}

pub fn crash(world: &mut World, index: usize) {
    world.crash(id(index));
}

pub fn restart(world: &mut World, index: usize) {
    world.restart(id(index));
}

/// Runs a whole plan, and asserts that all requests complete after the faults are healed.
pub fn assert_plan_passes(plan: Plan) -> outvote_sim::Outcome {
    let outcome = outvote_sim::run_plan(plan, false);
    assert!(outcome.passed(), "{:?} {:?}", outcome.violations, outcome.stall);
    outcome
}

/// In view 0, only one replica locks a long chain. In view 1, the others lock a short chain, and
/// one of them commits it. The two that did not commit must then start view 2 with the one that has
/// the long chain.
pub fn long_against_short() -> World {
    let mut world = cluster(4);
    let extra = world.add_client(0);
    let common = status(&world, 0).committed;
    // PREPAREs reach only replica 3, and its own messages are dropped.
    world.rule(Some(3), None, None, RuleEffect::Drop);
    for to in [0, 1, 2] {
        world.rule(None, Some(to), Some(Kind::Prepare), RuleEffect::Drop);
    }
    for nonce in 1..=6 {
        world.request(extra, nonce, b"in the long chain", &[0, 1, 2]);
        world.run_for(10_000);
    }
    let long = status(&world, 3).high_rank;
    world.inject_fault(&Fault::Partition(vec![id(3)]));
    // No other replica saw a certificate in view 0, so view 1 starts without the long chain.
    // COMMITs reach only replica 0.
    let is_in = |world: &World, view: u64| (1..3).all(|index| status(world, index).view.0 == view);
    let mut is_set = world.run_until(5 * SECOND, |world| is_in(world, 1));
    world.links.rules.clear();
    for to in [1, 2] {
        for kind in [Kind::Commit, Kind::Certificate, Kind::Data] {
            world.rule(None, Some(to), Some(kind), RuleEffect::Drop);
        }
    }
    is_set &= world.run_until(5 * SECOND, |world| status(world, 0).committed > common);
    let short = status(&world, 0).committed;
    // End view 1, and keep replica 2 from starting view 2 until replica 3 is back.
    for kind in [Kind::Prepare, Kind::Commit, Kind::ViewChange] {
        world.rule(None, None, Some(kind), RuleEffect::Drop);
    }
    is_set &= world.run_until(20 * SECOND, |world| is_in(world, 2));
    crash(&mut world, 0);
    is_set &= (1..4).all(|index| status(&world, index).committed == common) && long.sequence > short;
    assert!(
        is_set,
        "the stage is not set: {long:?}, {:?}",
        (1..4).map(|i| world.status(i)).collect::<Vec<_>>()
    );
    world.links.rules.clear();
    world.links.heal_links();
    world
}

/// A replica loses its state but not its log, and fetches a checkpoint below its lock.
pub fn a_state_below_the_lock() -> World {
    let mut world = with(Plan::with_checkpoints(3, 4, 4));
    try_commits(&mut world, 62);
    // Its lock is the last block's PREPARE certificate. It never learns that the block was
    // committed.
    for kind in [Kind::Commit, Kind::Certificate, Kind::Data] {
        world.rule(None, Some(3), Some(kind), RuleEffect::Drop);
    }
    try_commits(&mut world, 1);
    crash(&mut world, 3);
    world.links.rules.clear();
    world.rule(None, Some(3), Some(Kind::Certificate), RuleEffect::Drop);
    world.machines[3].wipe_state();
    restart(&mut world, 3);
    let _ = world.run_until(10 * SECOND, |world| world.faults.contains_key("state_transfer"));
    world.links.rules.clear();
    world
}

/// A lagging replica has installed part of a checkpoint when all others restart and lose that
/// checkpoint. One of them stays down, so the next checkpoint needs the lagging replica.
pub fn a_transfer_that_nobody_can_finish() -> World {
    let mut plan = Plan::with_checkpoints(5, 4, 4);
    plan.flush_blocks = 1;
    plan.gives_up_blocks = false;
    let mut world = with(plan);
    try_commits(&mut world, 6);
    crash(&mut world, 3);
    // Advance beyond the blocks kept for lagging replicas. Stop between checkpoints, because a
    // restart exactly at one would recreate it.
    while status(&world, 0).executed.0 < 30 || status(&world, 0).executed.0.is_multiple_of(4) {
        try_commits(&mut world, 1);
    }
    // Hide the archived blocks for now, or the replica would catch up from them before the transfer
    // starts.
    (0..3).for_each(|index| world.machines[index].hide_archive());
    restart(&mut world, 3);
    let is_half_way = |world: &World| world.machines[3].is_installing();
    assert!(world.run_until(10 * SECOND, is_half_way), "it fetches no state: {:?}", status(&world, 3));
    (0..3).for_each(|index| crash(&mut world, index));
    restart(&mut world, 1);
    restart(&mut world, 2);
    world
}

/// Returns whether a checkpoint above `last` becomes stable. New blocks alone prove little, because
/// each view can commit one however full the window is (V6).
pub fn has_checkpoint_above(world: &mut World, last: Sequence) -> bool {
    world.run_until(60 * SECOND, |world| status(world, 1).stable > last)
}

/// All replicas except a lagging one restart above the last stable checkpoint, with older blocks
/// pruned, and one stays down. Nothing can commit until the lagging replica has fetched that
/// checkpoint.
pub fn all_who_have_the_state_restart() -> World {
    let mut plan = Plan::with_checkpoints(11, 4, 8);
    plan.flush_blocks = 1;
    plan.gives_up_blocks = true;
    let mut world = with(plan);
    try_commits(&mut world, 3);
    crash(&mut world, 3);
    while status(&world, 1).executed.0 < 30 || status(&world, 1).executed.0.is_multiple_of(8) {
        try_commits(&mut world, 1);
    }
    for index in 0..3 {
        crash(&mut world, index);
    }
    for index in 1..4 {
        restart(&mut world, index);
    }
    world
}

/// Like [`commits`], but without assertions, because an injected bug may already have caused a
/// violation.
fn try_commits(world: &mut World, requests: u64) {
    world.add_requests(0, requests);
    world.run_until(30 * SECOND, |world| world.clients[0].is_done());
}
