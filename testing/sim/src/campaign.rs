//! Runs the simulation for many seeds, and reports whether each seed passed.

use crate::coverage::Coverage;
use crate::outcome::{Mode, Outcome, Run};
use crate::worker_threads::in_order;
use outvote_types::{Digest, Mode as Trust};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The options of a campaign.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The number of seeds to run. Ignored if `time` is set.
    pub seeds: u64,
    /// The time after which no new seed is started.
    pub time: Option<Duration>,
    /// The kind of faults to inject.
    pub mode: Mode,
    /// The first seed.
    pub first_seed: u64,
    /// The fault tolerance mode. `None` lets each seed choose.
    pub trust: Option<Trust>,
    /// The number of replicas. `None` lets each seed choose: usually 4 or 7, occasionally 10 or 13,
    /// and 1 to 7 in crash-tolerant mode.
    pub replicas: Option<usize>,
    /// The number of threads, which does not affect the results.
    pub jobs: usize,
}

impl Default for Options {
    fn default() -> Self {
        let mode = Mode::default();
        let jobs = cores();
        Self { seeds: 100, time: None, mode, first_seed: 0, trust: None, replicas: None, jobs }
    }
}

/// Returns the number of threads that this machine can run in parallel.
#[must_use]
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}

/// The results of a campaign, as printed by `outvote sim --output json`.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// Seeds run.
    pub seeds: u64,
    /// The first seed.
    pub first_seed: u64,
    /// Seeds that violated an invariant.
    pub violations: u64,
    /// Seeds that stalled.
    pub stalls: u64,
    /// Operations executed.
    pub committed_ops: u64,
    /// Blocks executed.
    pub blocks: u64,
    /// Views entered.
    pub view_changes: u64,
    /// Simulated time.
    pub simulated_seconds: f64,
    /// Real time.
    pub wall_seconds: f64,
    /// Seeds per second of real time.
    pub seeds_per_s: f64,
    /// Faults by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// The combinations of message, replica state and fault that occurred.
    pub coverage: Coverage,
    /// Hash over all traces.
    pub trace_hash: Digest,
    /// The outcomes of the seeds that failed.
    pub failures: Vec<Outcome>,
}

/// The maximum number of failing outcomes that a report keeps.
const MAX_FAILURES: usize = 64;

/// Runs many seeds in parallel, and calls `progress` for each in seed order.
pub fn campaign(options: &Options, mut progress: impl FnMut(&Report, &Outcome)) -> Report {
    let started = Instant::now();
    let mut report = Report { first_seed: options.first_seed, ..Report::default() };
    let one = |number| {
        let seed = options.first_seed.saturating_add(number);
        Run::of(seed, options.mode, options.trust, options.replicas).simulate(false)
    };
    let seeds = if options.time.is_some() { u64::MAX } else { options.seeds };
    in_order(seeds, options.jobs, one, |_, outcome| {
        report.count(&outcome);
        report.wall_seconds = started.elapsed().as_secs_f64();
        report.seeds_per_s = report.seeds as f64 / report.wall_seconds.max(1e-9);
        progress(&report, &outcome);
        if !outcome.passed() && report.failures.len() < MAX_FAILURES {
            report.failures.push(outcome);
        }
        options.time.is_none_or(|time| started.elapsed() < time)
    });
    report
}

impl Report {
    fn count(&mut self, outcome: &Outcome) {
        self.seeds += 1;
        self.violations += u64::from(!outcome.violations.is_empty());
        self.stalls += u64::from(outcome.stall.is_some());
        self.committed_ops += outcome.committed_ops;
        self.blocks += outcome.blocks;
        self.view_changes += outcome.view_changes;
        self.simulated_seconds += outcome.simulated_us as f64 / 1e6;
        self.trace_hash = Digest::of_parts(&[&self.trace_hash.0, &outcome.trace_hash.0]);
        self.coverage.merge(&outcome.coverage);
        for (word, count) in &outcome.faults {
            *self.faults.entry(word).or_default() += count;
        }
    }
}

/// One in this many seeds uses crash-tolerant mode.
const FEDERATED_EVERY: u64 = 3;
/// The largest cluster in crash-tolerant mode.
const FEDERATED_MAX: u64 = 7;

/// Returns a seed's fault tolerance mode and cluster size. Fewer than four replicas require
/// crash-tolerant mode.
#[must_use]
pub const fn cluster_mode_for_seed(
    seed: u64,
    trust: Option<Trust>,
    replicas: Option<usize>,
) -> (Trust, usize) {
    let draws = seed % FEDERATED_EVERY == 2;
    match (trust, replicas) {
        (Some(Trust::Federated), Some(replicas)) | (None, Some(replicas @ ..4)) => {
            (Trust::Federated, replicas)
        }
        (Some(Trust::Federated), None) => (Trust::Federated, federated_of(seed)),
        (None, None) if draws => (Trust::Federated, federated_of(seed)),
        (_, replicas) => (Trust::Byzantine, replicas_for_seed(seed, replicas)),
    }
}

const fn federated_of(seed: u64) -> usize {
    (seed / FEDERATED_EVERY % FEDERATED_MAX) as usize + 1
}

/// Returns a seed's cluster size in Byzantine mode.
#[must_use]
pub const fn replicas_for_seed(seed: u64, wanted: Option<usize>) -> usize {
    match wanted {
        Some(replicas) => replicas,
        None if seed % 128 == 21 => 10,
        None if seed % 128 == 85 => 13,
        None if seed % 4 == 3 => 7,
        None => 4,
    }
}
