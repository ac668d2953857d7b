//! Runs one seed and reports its outcome: builds the plan, injects the faults, repairs them, and
//! waits for all requests to complete.
//!
//! A request that was executed may stay pending if too few replicas still know its result, for
//! example because the others fetched a later state. Such requests are counted as
//! `outcomes_untold`.

use crate::campaign::cluster_mode_for_seed;
use crate::checkers::Violation;
use crate::colluders;
use crate::coverage::Coverage;
use crate::panics::caught;
use crate::plan::{Plan, START_US};
use crate::shrink::Reduction;
use crate::trusted_liar;
use crate::world::World;
use outvote_replica::Note;
use outvote_types::{Digest, Mode as Trust};
use std::collections::BTreeMap;

/// All requests must finish within this time after the faults are repaired, or the run has stalled.
pub const TIMEOUT_US: u64 = 60_000_000;
/// Then all correct replicas must have caught up within this time.
const CATCH_UP_US: u64 = 15_000_000;
/// The message budget: the maximum frames per committed block and per simulated second, times n
/// squared.
const FRAMES_PER_UNIT: u64 = 60;
/// How long to wait for progress when the damage exceeds the tolerated limit.
const HALT_US: u64 = 30_000_000;

/// The kind of faults that a run injects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// Only faults that the protocol claims to tolerate.
    #[default]
    WithinBound,
    /// More disk damage than is tolerated. Replicas must either recover, or stop and report what is
    /// missing.
    BeyondBound,
    /// `f + 1` to `2f` colluding liars cause a fork. An audit must identify enough of them.
    LiarsBeyond,
    /// The leader of three replicas lies in crash-tolerant mode. An audit must identify it.
    TrustedLiar,
}

impl Mode {
    /// Whether the honest members are meant to fork.
    #[must_use]
    pub const fn forks(self) -> bool {
        matches!(self, Self::LiarsBeyond | Self::TrustedLiar)
    }
}

/// The parameters of one simulation run.
#[derive(Clone, Debug)]
pub struct Run {
    /// The seed.
    pub seed: u64,
    /// The fault tolerance mode. Only [`Mode::WithinBound`] uses it.
    pub trust: Trust,
    /// Replicas.
    pub replicas: usize,
    /// The kind of faults to inject.
    pub mode: Mode,
    /// The parts of the plan that shrinking has removed.
    pub reduction: Reduction,
}

impl Run {
    /// Creates the unshrunk run of a seed. The seed chooses the values that are `None`.
    #[must_use]
    pub fn of(seed: u64, mode: Mode, trust: Option<Trust>, replicas: Option<usize>) -> Self {
        // The other kinds of run always use Byzantine mode here.
        let trust = if mode == Mode::WithinBound { trust } else { Some(Trust::Byzantine) };
        let (trust, replicas) = cluster_mode_for_seed(seed, trust, replicas);
        Self { seed, trust, replicas, mode, reduction: Reduction::default() }
    }

    /// Returns the seed's plan, with the reduction applied.
    #[must_use]
    pub fn plan(&self) -> Plan {
        let plan = match self.mode {
            Mode::BeyondBound => Plan::beyond_bound(self.seed, self.replicas),
            _ => Plan::among(self.trust, self.seed, self.replicas).with_delegation_of_seed(),
        };
        self.reduction.apply(plan)
    }

    /// Runs the simulation.
    #[must_use]
    pub fn simulate(&self, keep_text: bool) -> Outcome {
        let mut outcome = match self.mode {
            Mode::LiarsBeyond => colluders::simulate(self.seed, self.replicas, keep_text),
            Mode::TrustedLiar => trusted_liar::simulate(self.seed, keep_text),
            _ => run_plan(self.plan(), keep_text),
        };
        outcome.trust = self.trust;
        outcome.mode = self.mode;
        outcome.reduction = self.reduction.clone();
        outcome
    }

    /// Returns the command that replays this run.
    #[must_use]
    pub fn command(&self) -> String {
        let mode = match self.mode {
            Mode::WithinBound if self.trust == Trust::Federated => " --mode federated",
            Mode::WithinBound => "",
            Mode::BeyondBound => " --beyond-bound",
            Mode::LiarsBeyond => " --liars-beyond",
            // This mode always has three replicas.
            Mode::TrustedLiar => return format!("outvote sim --seed {} --trusted-liar", self.seed),
        };
        let rest = self.reduction.arguments();
        format!("outvote sim --seed {} --replicas {}{mode}{rest}", self.seed, self.replicas)
    }
}

/// The result of one run.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The fault tolerance mode.
    pub trust: Trust,
    /// Replicas.
    pub replicas: usize,
    /// The violated invariants. A stall is reported separately.
    pub violations: Vec<Violation>,
    /// A description of the stall, if the requests did not finish in time.
    pub stall: Option<String>,
    /// Operations executed.
    pub committed_ops: u64,
    /// Blocks executed.
    pub blocks: u64,
    /// Views entered, by all replicas together.
    pub view_changes: u64,
    /// Client signatures that the running replicas accepted through an endorsement (C20).
    pub signatures_endorsed: u64,
    /// Endorsements for which the running replicas waited in vain (C21).
    pub endorsements_missed: u64,
    /// How long it took in the simulation.
    pub simulated_us: u64,
    /// The number of injected faults of each kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// The kind of faults that were injected.
    pub mode: Mode,
    /// The parts of the plan that shrinking had removed.
    pub reduction: Reduction,
    /// The combinations of message, replica state and fault that occurred.
    pub coverage: Coverage,
    /// The hash over everything that happened.
    pub trace_hash: Digest,
    /// The trace as text, if it was requested.
    pub trace: Option<String>,
}

impl Outcome {
    /// Returns true if the run neither violated an invariant nor stalled.
    #[must_use]
    pub const fn passed(&self) -> bool {
        self.violations.is_empty() && self.stall.is_none()
    }

    /// Returns the parameters of the run.
    #[must_use]
    pub fn run(&self) -> Run {
        let Self { seed, trust, replicas, mode, .. } = *self;
        Run { seed, trust, replicas, mode, reduction: self.reduction.clone() }
    }

    /// The one command that replays this seed.
    #[must_use]
    pub fn command(&self) -> String {
        self.run().command()
    }

    /// Returns the name of the first failure, so that two failures can be compared.
    #[must_use]
    pub fn failure(&self) -> Option<&'static str> {
        let violation = self.violations.first().map(|violation| violation.name);
        violation.or_else(|| self.stall.as_ref().map(|_| "stall"))
    }

    /// Creates an empty outcome.
    pub(crate) fn blank(seed: u64, replicas: usize) -> Self {
        Self {
            seed,
            trust: Trust::Byzantine,
            replicas,
            violations: Vec::new(),
            stall: None,
            committed_ops: 0,
            blocks: 0,
            view_changes: 0,
            signatures_endorsed: 0,
            endorsements_missed: 0,
            simulated_us: 0,
            faults: BTreeMap::new(),
            mode: Mode::default(),
            reduction: Reduction::default(),
            coverage: Coverage::default(),
            trace_hash: Digest::ZERO,
            trace: None,
        }
    }
}

/// Runs one seed again and keeps the text of what happened.
#[must_use]
pub fn replay(seed: u64, replicas: Option<usize>) -> Outcome {
    Run::of(seed, Mode::default(), None, replicas).simulate(true)
}

/// Runs one seed in Byzantine mode.
#[must_use]
pub fn run(seed: u64, replicas: usize, keep_text: bool) -> Outcome {
    Run::of(seed, Mode::default(), Some(Trust::Byzantine), Some(replicas)).simulate(keep_text)
}

/// Runs one plan: the faults, the healing, and the wait for all work to be done.
#[must_use]
pub fn run_plan(plan: Plan, keep_text: bool) -> Outcome {
    let seed = plan.seed;
    let replicas = plan.replicas;
    let mut world = None;
    let result = caught(|| {
        let world = world.insert(World::new(plan));
        if keep_text {
            world.trace.keep_text();
        }
        run_and_check_liveness(world)
    });
    let mut outcome = Outcome::blank(seed, replicas);
    let mut at_us = 0;
    if let Some(mut world) = world {
        at_us = world.now_us;
        outcome.violations = world.checkers.found().to_vec();
        outcome.committed_ops = world.checkers.committed_operations();
        outcome.blocks = world.checkers.height();
        outcome.signatures_endorsed = world.total(|counters| counters.signatures_endorsed);
        outcome.endorsements_missed = world.total(|counters| counters.endorsements_missed);
        outcome.simulated_us = world.now_us - START_US;
        outcome.view_changes = world.faults.remove("view_changes").unwrap_or(0);
        outcome.faults = std::mem::take(&mut world.faults);
        outcome.coverage = std::mem::take(&mut world.coverage);
        for session in &world.sessions {
            *outcome.faults.entry("asked_again").or_default() += session.asked_again;
        }
        // These counters are reported even when they are zero.
        for word in ["crash", "equivocation"] {
            outcome.faults.entry(word).or_default();
        }
        outcome.faults.insert("loss", world.links.lost);
        outcome.faults.insert("duplication", world.links.doubled);
        (outcome.trace_hash, outcome.trace) = std::mem::take(&mut world.trace).finish();
    }
    match result {
        Ok(stall) => outcome.stall = stall,
        Err(detail) => outcome.violations.push(Violation { at_us, name: "panic", detail }),
    }
    outcome
}

/// Runs the phase with faults, and then [`heal_and_check_liveness`]. Returns any stall.
fn run_and_check_liveness(world: &mut World) -> Option<String> {
    while world.now_us < world.plan.heal_us && world.checkers.found().is_empty() {
        let next = (world.plan.heal_us - world.now_us).min(100_000);
        world.run_for(next);
        world.upgrade_on_time();
    }
    heal_and_check_liveness(world)
}

/// Repairs all faults and checks that all requests finish. Returns a description of any stall.
pub fn heal_and_check_liveness(world: &mut World) -> Option<String> {
    world.heal();
    if let Some(stall) = world.finish_planned_upgrades() {
        return Some(stall);
    }
    ask_for_more(world);
    if world.plan.beyond_bound {
        return check_repaired_or_reported(world);
    }
    let done =
        world.run_until(TIMEOUT_US, |world| !world.checkers.found().is_empty() || world.all_clients_done());
    if !world.checkers.found().is_empty() {
        return None;
    }
    if !done {
        let untold = world.unreported_outcomes();
        if untold < world.requests_waiting() {
            return Some(describe(world, "clients wait"));
        }
        *world.faults.entry("outcomes_untold").or_default() += untold as u64;
    }
    let height = world.checkers.height();
    let caught_up = world.run_until(CATCH_UP_US, |world| {
        !world.checkers.found().is_empty()
            || world
                .correct()
                .all(|index| world.status(index).is_some_and(|status| status.executed.0 >= height))
    });
    for machine in &world.machines {
        if let Some(replica) = &machine.replica {
            replica.assert_invariants();
        }
    }
    world.check_end();
    world.checkers.on_end();
    let n = world.plan.replicas as u64;
    let seconds = (world.now_us - START_US) / 1_000_000 + 1;
    let budget = n * n * FRAMES_PER_UNIT * (world.checkers.height() + seconds);
    if world.frames > budget {
        let frames = world.frames;
        world.checkers.report("message-budget", format!("{frames} frames, {budget} allowed"));
    }
    (!caught_up).then(|| describe(world, "a replica lags"))
}

/// Submits one more request if all have already finished, because an idle cluster looks healthy
/// even when it is stuck.
fn ask_for_more(world: &mut World) {
    if !world.all_clients_done() {
        return;
    }
    if let Some(client) = world.clients.first_mut() {
        client.add_requests(1);
        world.wake(0);
    } else if let Some(session) = world.sessions.first_mut() {
        session.add_requests(1);
        world.on_session(0);
    }
}

/// Checks a run with excessive damage: either all requests finish, or a replica reports what is
/// missing.
fn check_repaired_or_reported(world: &mut World) -> Option<String> {
    let done =
        world.run_until(HALT_US, |world| !world.checkers.found().is_empty() || world.all_clients_done());
    world.check_end();
    let names = |note: &Note| matches!(note, Note::BlockMissing { .. } | Note::Observer { .. });
    // A replica that has lost its voting state detects that at startup, and reports it (D14, D17).
    let observes = world.correct().any(|index| world.status(index).is_some_and(|status| status.observer));
    let is_named = observes || world.notes.iter().any(|(_, _, note)| names(note));
    let word = match (done, is_named) {
        (true, _) => "repaired",
        (false, true) => "halted_and_named",
        (false, false) => return Some(describe(world, "a halt that nobody explains")),
    };
    *world.faults.entry(word).or_default() += 1;
    None
}

pub(crate) fn describe(world: &World, what: &str) -> String {
    let waiting = world.requests_waiting();
    let statuses: Vec<String> = (0..world.machines.len())
        .map(|index| {
            let lies = if world.plan.lies(outvote_types::ReplicaId(index as u16)) { " (liar)" } else { "" };
            format!("{index}{lies}: {}{:?}", world.machines[index].describe_state(), world.status(index))
        })
        .collect();
    format!("{what}: {waiting} requests open; {}", statuses.join("; "))
}
