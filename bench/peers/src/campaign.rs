//! Measures all loads round by round, so that background activity on the machine affects all
//! systems alike. Each round has a new random order, because one load may leave work for the disk
//! that slows down the next.
//!
//! The closed loops run first. The open loops follow, because their rates depend on the maximum
//! throughputs.

use crate::error::PeerError;
use crate::install::Tools;
use crate::journal::{Entry, Journal};
use crate::plan::{Plan, Table};
use crate::progress::Progress;
use crate::report::Skipped;
use crate::results::{Results, Sample};
use crate::statistics::Measurement;
use crate::system_runner::{SystemRunner, fresh};
use crate::systems::{Bench, Kind, Programs, System};
use crate::workload::{Load, Workload, machine};
use crate::{goals, latency};
use outvote_bench::document::{host, today};
use rand::seq::SliceRandom as _;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The typical time to start and stop a cluster.
const OVERHEAD: Duration = Duration::from_secs(2);
/// After this many failures in a row, a system is left out of the rest of the run.
const FAILURES_MAX: usize = 6;
/// The typical number of points in a system's latency curve.
const POINTS_PER_CURVE: usize = 5;
/// Describes a failed open loop in the report. The progress messages have the system's own error.
pub(crate) const OVERLOADED: &str = "the clients stopped with an error, so this round counts as overloaded";

/// The programs and files that a run uses.
#[derive(Clone, Debug)]
pub struct Environment {
    /// The `outvote` program.
    pub outvote: PathBuf,
    /// Installs the other systems' programs.
    pub tools: Tools,
    /// An empty directory for the clusters, on a real disk.
    pub folder: PathBuf,
    /// The file that keeps every measurement.
    pub results: PathBuf,
}

/// The outcome of a run.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The measurements.
    pub results: Results,
    /// The version of each system that was installed.
    pub versions: BTreeMap<&'static str, String>,
    /// The systems that could not be installed, and the first error of each other system.
    pub skipped: Vec<Skipped>,
    /// Whether some measurements come from an earlier command.
    pub is_in_parts: bool,
}

/// A system that can be run here.
struct Installed {
    system: System,
    programs: Programs,
    /// See [`Entry::conditions`].
    conditions: u64,
    failures_in_a_row: usize,
}

/// Runs the measurements that the results file lacks, and passes progress messages to `say`.
///
/// # Errors
/// Fails if the results file is unusable. A system that fails is only reported as skipped.
pub async fn run(environment: &Environment, plan: &Plan, say: &dyn Fn(&str)) -> Result<Outcome, PeerError> {
    let (journal, entries) = Journal::open(&environment.results)?;
    let mut outcome = Outcome::default();
    let mut installed = BTreeMap::new();
    let needed = plan.loads(&plan.tables, &outcome.results);
    for system in
        plan.systems.iter().filter(|system| needed.iter().any(|load| load.system == system.about.name))
    {
        // Yield so that Ctrl-C is noticed before the next build, which takes minutes.
        tokio::task::yield_now().await;
        let name = system.about.name;
        say(&format!("getting {name}"));
        match install(environment, system) {
            Ok((programs, version)) => {
                let conditions = conditions(plan, system, &programs);
                installed.insert(
                    name,
                    Installed { system: system.clone(), programs, conditions, failures_in_a_row: 0 },
                );
                outcome.versions.insert(name, version);
            }
            Err(reason) => {
                say(&format!("skipped {name}: {reason}"));
                outcome.skipped.push(Skipped::new(system, reason.to_string()));
            }
        }
    }
    let is_usable = |entry: &Entry| {
        let system = installed.get(entry.sample.system.as_str());
        entry.sample.round <= plan.rounds && system.is_some_and(|one| one.conditions == entry.conditions)
    };
    outcome.results.0.extend(entries.into_iter().filter(is_usable).map(|entry| entry.sample));
    outcome.is_in_parts = !outcome.results.0.is_empty();
    say(&format!(
        "reusing {} measurements. To interrupt and continue, pass `--results {}`",
        outcome.results.0.len(),
        environment.results.display()
    ));
    let progress = Progress::new(plan.warm_up + plan.measured + OVERHEAD, say);
    let mut campaign = Campaign { environment, plan, installed, journal, outcome, progress };
    campaign.run_rounds(false).await?;
    campaign.run_rounds(true).await?;
    Ok(campaign.outcome)
}

fn install(environment: &Environment, system: &System) -> Result<(Programs, String), PeerError> {
    let Kind::Foreign(foreign) = system.kind else {
        let programs = Programs { member: environment.outvote.clone(), load: environment.outvote.clone() };
        return Ok((programs, env!("CARGO_PKG_VERSION").to_owned()));
    };
    let (member, version) = (foreign.get)(&environment.tools)?;
    Ok((Programs { member, load: environment.tools.own()?.join("outvote-peer-load") }, version))
}

/// Computes [`Entry::conditions`]. A program is identified by its size and modification time.
fn conditions(plan: &Plan, system: &System, programs: &Programs) -> u64 {
    let stamp = |path: &Path| std::fs::metadata(path).ok().map(|file| (file.len(), file.modified().ok()));
    let mut hasher = DefaultHasher::new();
    (host(), plan.warm_up, plan.measured, stamp(&programs.member), stamp(&programs.load)).hash(&mut hasher);
    (system.about.client, system.settings()).hash(&mut hasher);
    hasher.finish()
}

const fn is_open(load: &Load) -> bool {
    matches!(load.work, Workload::Offered { .. })
}

struct Campaign<'a> {
    environment: &'a Environment,
    plan: &'a Plan,
    installed: BTreeMap<&'static str, Installed>,
    journal: Journal,
    outcome: Outcome,
    progress: Progress<'a>,
}

impl Campaign<'_> {
    /// Runs all rounds of either the open loops or the other loads.
    async fn run_rounds(&mut self, open_loops: bool) -> Result<(), PeerError> {
        let mut loads = self.plan.loads(&self.plan.tables, &self.outcome.results);
        loads.retain(|load| is_open(load) == open_loops);
        for round in 1..=self.plan.rounds {
            self.progress.left =
                self.remaining(&loads, round) + if open_loops { 0 } else { self.open_loops_ahead() };
            if round == 1 {
                let kind = if open_loops { "open" } else { "closed" };
                self.progress
                    .say(&format!("{kind} loops: about {} measurements remain in all", self.progress.left));
            }
            loads.shuffle(&mut rand::rng());
            for load in &loads {
                for setting in self.missing(*load, round) {
                    self.take_sample(*load, round, setting).await?;
                }
            }
        }
        Ok(())
    }

    /// Returns the settings that remain to be measured for a load in a round.
    fn missing(&self, load: Load, round: usize) -> Vec<&'static str> {
        let system = self.installed.get(load.system).filter(|one| one.failures_in_a_row < FAILURES_MAX);
        system.map_or_else(Vec::new, |one| {
            self.outcome.results.missing(load, round, &one.system.setting_names(load))
        })
    }

    /// Estimates the measurements that remain from round `first` on. It assumes that later rounds
    /// measure only one setting.
    fn remaining(&self, loads: &[Load], first: usize) -> usize {
        let of_load = |load: &Load| {
            let later =
                (first + 1..=self.plan.rounds).filter(|round| !self.missing(*load, *round).is_empty());
            self.missing(*load, first).len() + later.count()
        };
        loads.iter().map(of_load).sum()
    }

    /// Estimates the measurements of the open loops, whose rates are not final yet.
    fn open_loops_ahead(&self) -> usize {
        let (systems, points) =
            match (self.plan.tables.contains(&Table::Latency), self.plan.tables.contains(&Table::Goals)) {
                (true, _) => (latency::SYSTEMS.as_slice(), POINTS_PER_CURVE),
                (_, true) => (goals::OPEN_LOOP_SYSTEMS.as_slice(), goals::OPEN_LOOP_RATES),
                _ => return 0,
            };
        // No system is ever offered a rate of 0, so all rounds of this load count as remaining.
        let unmeasured = |system: &&'static str| Load::new(system, None, Workload::Offered { rate: 0 });
        let all = points * self.remaining(&systems.iter().map(unmeasured).collect::<Vec<_>>(), 1);
        let mut loads = self.plan.loads(&self.plan.tables, &self.outcome.results);
        loads.retain(is_open);
        all.saturating_sub(loads.iter().map(|load| self.outcome.results.samples(*load).count()).sum())
    }

    /// Measures one load with one setting, and records the result or the error.
    async fn take_sample(
        &mut self,
        load: Load,
        round: usize,
        setting: &'static str,
    ) -> Result<(), PeerError> {
        let Load { system, share, work } = load;
        let folder = self.environment.folder.join("cluster");
        let measured = self.measure(load, setting, &folder).await;
        let what = format!("{}, {}, {setting} setting", machine(share), work.to_text());
        let result = measured.as_ref().map_or_else(|reason| format!("failed: {reason}"), describe);
        self.progress
            .finish_one(&format!("round {round} of {}, {system}, {what}: {result}", self.plan.rounds));
        let Some(one) = self.installed.get_mut(system) else { return Ok(()) };
        one.failures_in_a_row = if measured.is_ok() { 0 } else { one.failures_in_a_row + 1 };
        if let Err(reason) = &measured
            && self.outcome.skipped.iter().all(|skipped| skipped.name != system)
        {
            let reason = if is_open(&load) { OVERLOADED.to_owned() } else { reason.to_string() };
            self.outcome.skipped.push(Skipped::new(&one.system, format!("{what}: {reason}")));
            // Keep the files of the system's first failure for debugging.
            let _ = std::fs::rename(&folder, self.environment.folder.join(system));
        }
        let measure = match measured {
            Ok(measure) => measure,
            // A rate that a system cannot sustain is a result, and must not drop out of the median.
            Err(_) if is_open(&load) => Measurement { failed: 1, ..Measurement::default() },
            Err(_) => return Ok(()),
        };
        let sample = Sample {
            system: system.into(),
            setting: setting.into(),
            share,
            work,
            round,
            date: today(),
            measure,
        };
        let entry = Entry { conditions: one.conditions, sample };
        self.journal.append(&entry)?;
        self.outcome.results.0.push(entry.sample);
        Ok(())
    }

    async fn measure(&self, load: Load, setting: &str, folder: &Path) -> Result<Measurement, PeerError> {
        let Installed { system, programs, .. } = &self.installed[load.system];
        let plan = self.plan;
        match (system.kind, system.settings().iter().find(|known| known.name == setting)) {
            (Kind::Ours(ours), _) => {
                fresh(folder)?;
                Bench { program: &programs.member, ours, share: load.share, plan, folder }
                    .work(load.work)
                    .await
            }
            (Kind::Foreign(foreign), Some(setting)) => {
                let runner =
                    SystemRunner { foreign, setting, programs, members: system.about.members, plan, folder };
                runner.measure(load, &|words| self.progress.say(words)).await
            }
            (Kind::Foreign(_), None) => unreachable!("a setting's name comes from the system's own list"),
        }
    }
}

fn describe(measure: &Measurement) -> String {
    let Measurement { ops_per_s, latency_ms, failed, .. } = measure;
    let failures = if *failed == 0 { String::new() } else { format!(", {failed} failed") };
    match measure.failover_ms {
        Some(ms) => format!("{ms:.0} ms"),
        None => format!(
            "{ops_per_s:.0} a second, p50 {:.2} ms, p99 {:.2} ms{failures}",
            latency_ms.p50, latency_ms.p99
        ),
    }
}
