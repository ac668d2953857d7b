//! Runs many message mutation scenarios on several threads.

use super::runner::{MutationScenario, ScenarioResult, fixtures, run_scenario};
use crate::scenario_cluster::Fixtures;
use crate::worker_threads::in_order;
use outvote_adversary::mutator::{Mutation, MutationCounts, all_mutations};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The number of scenarios between two checks of the time limit.
const CHUNK: u64 = 2_048;
/// The maximum number of failures that a report keeps.
const FAILURES_MAX: usize = 64;

/// The options of a campaign.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Replicas; `None` lets each seed choose between 4 and 7.
    pub replicas: Option<usize>,
    /// The first seed.
    pub first_seed: u64,
    /// The number of scenarios. `None` runs until the time limit.
    pub count: Option<u64>,
    /// The time limit.
    pub time: Option<Duration>,
    /// The number of threads, which does not affect the results.
    pub jobs: usize,
}

/// The results of a campaign, as printed by `outvote mutate --output json`.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The first seed.
    pub first_seed: u64,
    /// Scenarios run.
    pub runs: u64,
    /// Scenarios that violated an invariant.
    pub violations: u64,
    /// Scenarios that stalled after all faults were repaired.
    pub stalls: u64,
    /// Scenarios in which a liar was caught.
    pub with_accusations: u64,
    /// Blocks committed.
    pub blocks: u64,
    /// Frames sent.
    pub frames: u64,
    /// The longest recovery, in simulated microseconds.
    pub recovery_max_us: u64,
    /// Real time, seconds.
    pub wall_seconds: f64,
    /// Scenarios per second.
    pub runs_per_s: f64,
    /// How often each mutation was made.
    pub mutations: BTreeMap<Mutation, u64>,
    /// Each failure's scenario, check name and description.
    pub failures: Vec<(MutationScenario, String, String)>,
}

impl Report {
    /// Returns true if no scenario failed.
    #[must_use]
    pub const fn passed(&self) -> bool {
        self.violations + self.stalls == 0
    }

    /// Mutations made, of all kinds together.
    #[must_use]
    pub fn mutations_made(&self) -> u64 {
        self.mutations.values().sum()
    }

    /// Mutations that were never made.
    #[must_use]
    pub fn never_made(&self) -> Vec<Mutation> {
        all_mutations().into_iter().filter(|mutation| !self.mutations.contains_key(mutation)).collect()
    }

    fn count(&mut self, scenario: MutationScenario, result: ScenarioResult) {
        self.runs += 1;
        self.with_accusations += u64::from(result.end.accusations > 0);
        self.blocks += result.blocks;
        self.frames += result.end.frames;
        self.recovery_max_us = self.recovery_max_us.max(result.end.recovery_us);
        if let Some((name, words)) = result.end.failure {
            *(if name == "stall" { &mut self.stalls } else { &mut self.violations }) += 1;
            if self.failures.len() < FAILURES_MAX {
                self.failures.push((scenario, name, words));
            }
        }
    }
}

/// Runs the scenarios, and calls `progress` after each chunk.
///
/// # Errors
/// Fails with a description if the options are invalid.
pub fn campaign(options: &Options, mut progress: impl FnMut(&Report)) -> Result<Report, String> {
    if options.count.is_none() && options.time.is_none() {
        return Err(String::from("neither a count nor a time"));
    }
    let sizes = options.replicas.map_or_else(|| vec![4, 7], |one| vec![one]);
    let kinds = sizes.into_iter().flat_map(|size| [(size, true), (size, false)]);
    let fixtures_by_size = kinds.map(|kind| Ok((kind, fixtures(kind.0, kind.1)?)));
    let fixtures_by_size: BTreeMap<(usize, bool), Fixtures> =
        fixtures_by_size.collect::<Result<_, String>>()?;
    let started = Instant::now();
    let mutation_counts = MutationCounts::default();
    let mut report = Report { first_seed: options.first_seed, ..Report::default() };
    let one = |seed: u64| {
        let scenario = MutationScenario::of(seed, options.replicas);
        let result = fixtures_by_size
            .get(&(scenario.replicas, scenario.has_checkpoints()))
            .map(|fixtures| run_scenario(fixtures, &scenario, &mutation_counts, false));
        result.map(|result| (scenario, result))
    };
    let wanted = options.count.unwrap_or(u64::MAX);
    while report.runs < wanted && options.time.is_none_or(|time| started.elapsed() < time) {
        let first = options.first_seed.saturating_add(report.runs);
        let chunk = (wanted - report.runs).min(CHUNK);
        in_order(
            chunk,
            options.jobs,
            |number| one(first.saturating_add(number)),
            |_, played| {
                if let Some((scenario, result)) = played {
                    report.count(scenario, result);
                }
                true
            },
        );
        report.wall_seconds = started.elapsed().as_secs_f64();
        report.runs_per_s = report.runs as f64 / report.wall_seconds.max(1e-9);
        progress(&report);
    }
    report.mutations = mutation_counts.counts();
    Ok(report)
}
