//! Simulates more liars than the protocol tolerates: `f + 1` to `2f` colluding members make each
//! half of the honest replicas commit a different chain.
//!
//! Each liar runs two honest instances with the same key (twins), and the two halves of the honest
//! replicas cannot reach each other. The two sides are therefore simulated as two worlds with the
//! same committee, identical until the split. Each side has a quorum, so both keep committing,
//! which causes a fork. An [audit](crate::audit) of the honest replicas' combined logs must then
//! identify `f + 1` of the liars, and no honest replica.

use crate::audit::{SignedRecords, culprits};
use crate::checkers::Violation;
use crate::fault::{Fault, Step, Trap};
use crate::keys;
use crate::network::Kind;
use crate::outcome::Outcome;
use crate::plan::{Network, Plan, START_US};
use crate::random::Random;
use crate::world::World;
use outvote_crypto::Keyring;
use outvote_types::{Digest, Mode, Quorum, ReplicaId};
use std::collections::BTreeSet;

/// How long the two sides run after the split, in microseconds.
const PARTITIONED_US: u64 = 4_000_000;
/// Makes this test's random numbers independent of other uses of the same seed.
const SALT: u64 = 0x636f_6c6c_7564_6572;

/// The honest replicas of each side, and the liars, which take part in both.
struct Partition {
    first: Vec<ReplicaId>,
    second: Vec<ReplicaId>,
    liars: BTreeSet<ReplicaId>,
}

/// Draws liars and sides such that each side has a quorum with the liars.
fn sides(quorum: Quorum, random: &mut Random) -> Partition {
    let mut everybody: Vec<ReplicaId> = quorum.members().collect();
    let mut take = |count: usize| -> Vec<ReplicaId> {
        (0..count).map(|_| everybody.remove(random.below(everybody.len() as u64) as usize)).collect()
    };
    let f = quorum.f();
    // With fewer, one side would lack a quorum when the honest members are halved.
    let lying = (f + 1..=2 * f).filter(|lying| (quorum.n() - lying) / 2 + lying >= quorum.quorum());
    let lying: Vec<usize> = lying.collect();
    let lying = lying.get(quorum.n() % lying.len().max(1)).copied().unwrap_or(2 * f);
    let liars = take(lying).into_iter().collect();
    let first = take((quorum.n() - lying) / 2);
    let second = take(quorum.n() - lying - first.len());
    Partition { first, second, liars }
}

/// Runs one side's world, in which the other side is cut off at `apart_us`.
fn side(plan: &Plan, apart_us: u64, others: &[ReplicaId], keep_text: bool) -> World {
    let mut plan = plan.clone();
    plan.faults.push((apart_us, Fault::Partition(others.to_vec())));
    plan.faults.sort_by_key(|(at, _)| *at);
    let mut world = World::new(plan);
    if keep_text {
        world.trace.keep_text();
    }
    world.run_for(apart_us - START_US + PARTITIONED_US);
    world
}

fn plan(seed: u64, replicas: usize, random: &mut Random) -> Plan {
    let mut plan = Plan::quiet(seed, replicas);
    plan.clients = 2;
    plan.requests_per_client = 60;
    plan.think_us = random.between(10_000, 40_000);
    plan.tunables.batch_count_max = *random.pick(&[1, 2, 5, 50]);
    plan.tunables.in_flight_max = *random.pick(&[1, 2, 4, 8]);
    plan.network = Network {
        delay_max_us: random.between(1_000, 20_000),
        loss: *random.pick(&[0, 0, 10_000]),
        reordering: random.chance(500_000),
        ..Network::calm()
    };
    // Kill some leaders, so that forks occur both within one view and across views.
    for _ in 0..random.below(4) {
        let step = Step::Sends(*random.pick(&[Kind::Propose, Kind::Commit, Kind::NewView]));
        let is_done = random.chance(500_000);
        let down_us = random.between(10_000, 500_000);
        let trap = Trap { leader_only: true, step, is_done, down_us };
        plan.faults.push((START_US + random.between(10_000, PARTITIONED_US / 2), Fault::Trap(trap)));
    }
    plan
}

/// Runs one seed. It fails if the audit names an honest replica, or too few liars after a fork.
pub(crate) fn simulate(seed: u64, replicas: usize, keep_text: bool) -> Outcome {
    let mut random = Random::new(seed ^ SALT);
    let mut outcome = Outcome::blank(seed, replicas);
    let Ok(quorum) = Quorum::of(Mode::Byzantine, replicas) else { return outcome };
    let sides = sides(quorum, &mut random);
    let plan = plan(seed, replicas, &mut random);
    let apart_us = START_US + random.between(20_000, 400_000);
    let first = side(&plan, apart_us, &sides.second, keep_text);
    let second = side(&plan, apart_us, &sides.first, keep_text);
    for world in [&first, &second] {
        // On its own, each side is a cluster within its fault tolerance, so all checks must pass.
        outcome.violations.extend(world.checkers.found().iter().cloned());
        outcome.committed_ops += world.checkers.committed_operations();
        outcome.simulated_us += world.now_us - START_US;
        outcome.coverage.merge(&world.coverage);
    }
    let is_forked = is_forked(&first, &sides.first, &second, &sides.second);
    let mut held = SignedRecords::default();
    for (world, honest) in [(&first, &sides.first), (&second, &sides.second)] {
        honest.iter().for_each(|id| held.add(&world.machines[id.index()].disk.records()));
    }
    check_outcome(&mut outcome, &first, &held, &sides.liars, is_forked);
    let (a, text) = first.trace.finish();
    let (b, more) = second.trace.finish();
    outcome.trace_hash = Digest::of_parts(&[&a.0, &b.0]);
    outcome.trace = text.zip(more).map(|(text, more)| text + "the other side\n" + &more);
    outcome
}

/// Audits the honest replicas' records. After a fork they must identify more than `f` liars, and
/// they must never implicate an honest replica.
pub(crate) fn check_outcome(
    outcome: &mut Outcome,
    world: &World,
    held: &SignedRecords,
    liars: &BTreeSet<ReplicaId>,
    is_forked: bool,
) {
    let scheme = keys::scheme(world.plan.seed, 0, world.plan.real_signatures);
    let named = culprits(&Keyring::new(world.committee.clone()), &*scheme, held);
    let mut report = |name, detail| outcome.violations.push(Violation { at_us: world.now_us, name, detail });
    if let Some(honest) = named.keys().find(|id| !liars.contains(id)) {
        report("honest-accused", format!("the audit names {honest}, which is correct: {:?}", named[honest]));
    }
    let is_enough = named.len() > world.quorum.f();
    if is_forked && !is_enough {
        let names: Vec<&ReplicaId> = named.keys().collect();
        report("unaccountable", format!("a fork by {liars:?} of which {names:?} are named"));
    }
    *outcome.faults.entry("fork").or_default() += u64::from(is_forked);
    *outcome.faults.entry("fork_with_enough_named").or_default() += u64::from(is_forked && is_enough);
}

/// Returns true if the two sides committed different blocks at the same sequence number.
fn is_forked(first: &World, of_first: &[ReplicaId], second: &World, of_second: &[ReplicaId]) -> bool {
    let height = |world: &World, honest: &[ReplicaId]| {
        let committed =
            honest.iter().filter_map(|id| world.status(id.index())).map(|status| status.committed);
        committed.max().unwrap_or_default()
    };
    let common = height(first, of_first).min(height(second, of_second));
    let theirs = second.checkers.committed();
    first
        .checkers
        .committed()
        .range(..=common)
        .any(|(at, id)| theirs.get(at).is_some_and(|other| other != id))
}
