//! Simulates one liar among three replicas in crash-tolerant mode. A simple majority decides in
//! that mode, so a leader that sends a different block to each follower gets a majority for both
//! blocks.
//!
//! No other fault is injected. The two honest replicas fork, and an audit of their combined logs
//! must identify the liar, and only the liar, by its two conflicting votes.

use crate::audit::SignedRecords;
use crate::colluders;
use crate::outcome::Outcome;
use crate::plan::{Fault, Plan, START_US};
use crate::random::Random;
use crate::world::World;
use outvote_adversary::Behaviour;
use outvote_types::{Mode, ReplicaId};
use std::collections::BTreeSet;

/// With four replicas a majority is three votes, which one liar could get on only one side.
const REPLICAS: usize = 3;
/// The liar is the first leader.
const LIAR: ReplicaId = ReplicaId(0);
/// The time after which no fork is expected any more.
const TIMEOUT_US: u64 = 2_000_000;
/// How long the run continues after the fork, so that the honest replicas can compare blocks.
const AFTER_US: u64 = 50_000;
/// Makes this test's random numbers independent of other uses of the same seed.
const SALT: u64 = 0x7472_7573_7465_6421;

fn plan(seed: u64) -> Plan {
    let mut random = Random::new(seed ^ SALT);
    let mut plan = Plan::quiet(seed, REPLICAS);
    plan.trust = Mode::Federated;
    plan.clients = 1;
    plan.requests_per_client = 50;
    plan.think_us = random.between(10_000, 40_000);
    plan.disk_us = *random.pick(&[50, 500]);
    // The liar behaves honestly until the fault below.
    plan.liars.push((LIAR, Behaviour::Honest));
    let at_us = START_US + random.between(20_000, 200_000);
    plan.faults.push((at_us, Fault::Behave(LIAR, Behaviour::Equivocate)));
    plan
}

/// Returns true if the honest replicas committed different blocks at the same sequence number.
fn is_forked(world: &World) -> bool {
    world.checkers.found().iter().any(|found| found.name == "agreement")
}

/// Runs one seed. It fails if the audit names an honest replica, or misses the liar after a fork.
pub(crate) fn simulate(seed: u64, keep_text: bool) -> Outcome {
    let mut outcome = Outcome::blank(seed, REPLICAS);
    let mut world = World::new(plan(seed));
    if keep_text {
        world.trace.keep_text();
    }
    let end_us = START_US + TIMEOUT_US;
    while !is_forked(&world) && world.now_us < end_us && world.step() {}
    let is_forked = is_forked(&world);
    outcome.committed_ops = world.checkers.committed_operations();
    outcome.blocks = world.checkers.height();
    world.run_for(AFTER_US);
    // One liar exceeds this mode's tolerance, so only the check for false accusations still
    // applies.
    let accused = world.checkers.found().iter().filter(|found| found.name == "honest-accused");
    outcome.violations.extend(accused.cloned());
    let mut held = SignedRecords::default();
    world.correct().for_each(|index| held.add(&world.machines[index].disk.records()));
    colluders::check_outcome(&mut outcome, &world, &held, &BTreeSet::from([LIAR]), is_forked);
    outcome.simulated_us = world.now_us - START_US;
    outcome.coverage = std::mem::take(&mut world.coverage);
    (outcome.trace_hash, outcome.trace) = world.trace.finish();
    outcome
}
