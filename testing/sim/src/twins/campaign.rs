//! Runs many Twins scenarios on several threads.

use super::orbits::{Alphabet, Orbits};
use super::runner::{ROUNDS_MAX, ScenarioResult, fixtures, run_scenario};
use super::sample::sample;
use super::scenario::Scenario;
use crate::scenario_cluster::Fixtures;
use crate::worker_threads::in_order;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The number of scenarios between two checks of the time limit.
const CHUNK: u64 = 2_048;
/// The maximum number of failures that a report keeps.
const FAILURES_MAX: usize = 64;

/// Selects the scenarios to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScenarioSelection {
    /// One scenario from every class with this many rounds.
    Complete {
        /// The choices for each round.
        alphabet: Alphabet,
        /// How many rounds.
        rounds: u32,
    },
    /// Random scenarios, generated from seeds.
    Sampled {
        /// The number of replicas. `None` lets each seed choose 4 or 7.
        replicas: Option<usize>,
        /// Rounds; `None` lets each seed choose.
        rounds: Option<u32>,
    },
}

/// The options of a campaign.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The scenarios to run.
    pub what: ScenarioSelection,
    /// The index of the first scenario, or the first seed.
    pub from: u64,
    /// The number of scenarios. `None` runs all of them, or until the time limit.
    pub count: Option<u64>,
    /// The time limit.
    pub time: Option<Duration>,
    /// The number of threads, which does not affect the results.
    pub jobs: usize,
}

/// The results of a campaign, as printed by `outvote twins --output json`.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The index of the first scenario.
    pub from: u64,
    /// The number of scenarios run. A later campaign can resume at `from + scenarios`.
    pub scenarios: u64,
    /// The total number of classes, or `None` for random scenarios.
    pub total: Option<u64>,
    /// The number of scenarios before equivalent ones are merged.
    pub unreduced: Option<u64>,
    /// Scenarios that violated an invariant.
    pub violations: u64,
    /// Scenarios that stalled after all faults were repaired.
    pub stalls: u64,
    /// Scenarios that committed a block before the faults were repaired.
    pub with_commits: u64,
    /// Scenarios in which a liar was caught.
    pub with_accusations: u64,
    /// Blocks committed before the faults were repaired.
    pub blocks: u64,
    /// Frames sent.
    pub frames: u64,
    /// The longest recovery, in simulated microseconds.
    pub recovery_max_us: u64,
    /// Real time, seconds.
    pub wall_seconds: f64,
    /// Scenarios per second.
    pub scenarios_per_s: f64,
    /// Each failure's scenario, check name and description.
    pub failures: Vec<(Scenario, String, String)>,
}

impl Report {
    /// Returns true if no scenario failed.
    #[must_use]
    pub const fn passed(&self) -> bool {
        self.violations + self.stalls == 0
    }

    fn count(&mut self, scenario: Scenario, result: ScenarioResult) {
        self.scenarios += 1;
        self.with_commits += u64::from(result.committed > 0);
        self.with_accusations += u64::from(result.end.accusations > 0);
        self.blocks += result.committed;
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

/// The scenarios, and keys for all sizes that they may have.
struct Source {
    what: ScenarioSelection,
    orbits: Option<Orbits>,
    fixtures_by_size: BTreeMap<(usize, usize), Fixtures>,
}

impl Source {
    fn new(what: ScenarioSelection) -> Result<Self, String> {
        let sizes: Vec<usize> = match what {
            ScenarioSelection::Complete { alphabet, .. } => vec![alphabet.replicas],
            ScenarioSelection::Sampled { replicas, .. } => {
                replicas.map_or_else(|| vec![4, 7], |one| vec![one])
            }
        };
        let mut fixtures_by_size = BTreeMap::new();
        for replicas in sizes {
            for twins in 1..=(replicas.saturating_sub(1)) / 3 {
                fixtures_by_size.insert((replicas, replicas + twins), fixtures(replicas, replicas + twins)?);
            }
        }
        let orbits = match what {
            ScenarioSelection::Complete { alphabet, .. } => Some(Orbits::new(alphabet)),
            ScenarioSelection::Sampled { .. } => None,
        };
        Ok(Self { what, orbits, fixtures_by_size })
    }

    fn scenario(&self, number: u64) -> Option<Scenario> {
        match (self.what, &self.orbits) {
            (ScenarioSelection::Complete { rounds, .. }, Some(orbits)) => {
                orbits.word(rounds, number).map(|word| orbits.scenario(&word))
            }
            (ScenarioSelection::Sampled { replicas, rounds }, _) => Some(sample(number, replicas, rounds)),
            (ScenarioSelection::Complete { .. }, None) => None,
        }
    }

    fn simulate(&self, number: u64) -> Option<(Scenario, ScenarioResult)> {
        let scenario = self.scenario(number)?;
        let fixtures = self.fixtures_by_size.get(&(scenario.replicas, scenario.instances()))?;
        let result = run_scenario(fixtures, &scenario, false);
        Some((scenario, result))
    }
}

/// Runs the scenarios, and calls `progress` after each chunk.
///
/// # Errors
/// Fails with a description if the options are invalid.
pub fn campaign(options: &Options, mut progress: impl FnMut(&Report)) -> Result<Report, String> {
    let started = Instant::now();
    let mut report = Report { from: options.from, ..Report::default() };
    let mut source = Source::new(options.what)?;
    if let ScenarioSelection::Complete { rounds, alphabet } = options.what
        && let Some(orbits) = &mut source.orbits
    {
        if rounds as usize > ROUNDS_MAX || alphabet.twins == 0 || alphabet.twins > (alphabet.replicas - 1) / 3
        {
            return Err(String::from("too many rounds, or not one to f twins"));
        }
        report.total = Some(orbits.count(rounds));
        report.unreduced = Some(orbits.words(rounds));
    }
    let left = report.total.map_or(u64::MAX, |total| total.saturating_sub(options.from));
    let wanted = options.count.unwrap_or(u64::MAX).min(left);
    if wanted == u64::MAX && options.time.is_none() {
        return Err(String::from("neither a count nor a time"));
    }
    progress(&report);
    while report.scenarios < wanted && options.time.is_none_or(|time| started.elapsed() < time) {
        let first = options.from + report.scenarios;
        let chunk = (wanted - report.scenarios).min(CHUNK);
        in_order(
            chunk,
            options.jobs,
            |number| source.simulate(first + number),
            |_, played| {
                if let Some((scenario, result)) = played {
                    report.count(scenario, result);
                }
                true
            },
        );
        report.wall_seconds = started.elapsed().as_secs_f64();
        report.scenarios_per_s = report.scenarios as f64 / report.wall_seconds.max(1e-9);
        progress(&report);
    }
    Ok(report)
}
