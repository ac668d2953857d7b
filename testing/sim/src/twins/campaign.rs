//! Runs many Twins scenarios on several threads.

use super::orbits::{Alphabet, Orbits};
use super::runner::{ROUNDS_MAX, ScenarioResult, fixtures, run_scenario};
use super::sample::sample;
use super::scenario::Scenario;
use crate::scenario_cluster::Fixtures;
use crate::worker_threads::in_order;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Scenarios between two looks at the clock.
const CHUNK: u64 = 2_048;
/// Failing scenarios that a report keeps.
const FAILURES_MAX: usize = 64;

/// Which scenarios.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScenarioSelection {
    /// All classes of scenarios of so many rounds.
    Complete {
        /// Over which letters.
        alphabet: Alphabet,
        /// How many rounds.
        rounds: u32,
    },
    /// Those of seeds.
    Sampled {
        /// Identities; `None` lets each seed choose between 4 and 7.
        replicas: Option<usize>,
        /// Rounds; `None` lets each seed choose.
        rounds: Option<u32>,
    },
}

/// What to run.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Which scenarios.
    pub what: ScenarioSelection,
    /// The number of the first one, or the first seed.
    pub from: u64,
    /// How many; `None` for all there are, or until the time is up.
    pub count: Option<u64>,
    /// When to stop, whatever is left.
    pub time: Option<Duration>,
    /// Threads; the outcome does not depend on how many.
    pub jobs: usize,
}

/// What came of it; the shape of `outvote twins --output json`.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The number of the first one.
    pub from: u64,
    /// Scenarios played; the next one to play is `from + scenarios`.
    pub scenarios: u64,
    /// Scenarios of the list in all; `None` for samples.
    pub total: Option<u64>,
    /// Scenarios of the list before the reduction.
    pub unreduced: Option<u64>,
    /// Scenarios with a broken rule.
    pub violations: u64,
    /// Scenarios that stalled after everything was mended.
    pub stalls: u64,
    /// Scenarios in which something was committed before everything was mended.
    pub with_commits: u64,
    /// Scenarios in which somebody was caught lying.
    pub with_accusations: u64,
    /// Blocks committed before everything was mended.
    pub blocks: u64,
    /// Frames sent.
    pub frames: u64,
    /// The longest recovery, in the game, microseconds.
    pub recovery_max_us: u64,
    /// Real time, seconds.
    pub wall_seconds: f64,
    /// Scenarios a second.
    pub scenarios_per_s: f64,
    /// What was wrong: the scenario, the checker, and in words.
    pub failures: Vec<(Scenario, String, String)>,
}

impl Report {
    /// Whether nothing was wrong.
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
    kits: BTreeMap<(usize, usize), Fixtures>,
}

impl Source {
    fn new(what: ScenarioSelection) -> Result<Self, String> {
        let sizes: Vec<usize> = match what {
            ScenarioSelection::Complete { alphabet, .. } => vec![alphabet.replicas],
            ScenarioSelection::Sampled { replicas, .. } => {
                replicas.map_or_else(|| vec![4, 7], |one| vec![one])
            }
        };
        let mut kits = BTreeMap::new();
        for replicas in sizes {
            for twins in 1..=(replicas.saturating_sub(1)) / 3 {
                kits.insert((replicas, replicas + twins), fixtures(replicas, replicas + twins)?);
            }
        }
        let orbits = match what {
            ScenarioSelection::Complete { alphabet, .. } => Some(Orbits::new(alphabet)),
            ScenarioSelection::Sampled { .. } => None,
        };
        Ok(Self { what, orbits, kits })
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
        let kit = self.kits.get(&(scenario.replicas, scenario.instances()))?;
        let result = run_scenario(kit, &scenario, false);
        Some((scenario, result))
    }
}

/// Plays them, and tells of each chunk.
///
/// # Errors
/// With what is wrong with the options, in words.
pub fn campaign(options: &Options, mut progress: impl FnMut(&Report)) -> Result<Report, String> {
    let started = Instant::now();
    let mut report = Report { from: options.from, ..Report::default() };
    let mut source = Source::new(options.what)?;
    if let (ScenarioSelection::Complete { rounds, alphabet }, Some(orbits)) =
        (options.what, &mut source.orbits)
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
