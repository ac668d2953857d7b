//! Runs one fault scenario against one cluster, and decides whether it passed.

use crate::chat::ChatLoad;
use crate::checker::Checker;
use crate::cluster;
use crate::error::RoundError;
use crate::judge::{check_history, wrong_answers};
use crate::load::{Load, LoadPlan};
use crate::recorder::{HistoryRecorder, RecordedHistory};
use crate::round::{Nemesis, Round};
use outvote_testkit::cluster::HEALTHY_TIMEOUT;
use outvote_testkit::proxy::Random;
use outvote_types::Mode;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long the load runs before and after the fault.
const BASELINE: Duration = Duration::from_secs(2);
/// The limit on one replica's resident memory, in MiB.
const MEMORY_MAX_MIB: f64 = 256.0;
/// The allowed growth in open files, for connections being established and log files.
const EXTRA_FILES_MAX: usize = 24;
/// The number of clients, each with its own signing key.
const CLIENTS: usize = 12;

/// How a round ended.
#[derive(Clone, Debug)]
pub enum RoundResult {
    /// All expectations were met.
    Passed,
    /// The round failed for these reasons.
    Failed(Vec<String>),
    /// The host cannot run the scenario, for this reason.
    Skipped(String),
}

/// The result and measurements of a round.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// The scenario's name.
    pub name: &'static str,
    /// The rows of the fault catalogue that it covers.
    pub rows: &'static [&'static str],
    /// The cluster mode.
    pub mode: Mode,
    /// The number of replicas.
    pub n: usize,
    /// The seed.
    pub seed: u64,
    /// How it ended.
    pub verdict: RoundResult,
    /// A readable summary of the measurements.
    pub detail: String,
    /// Operations whose outcome is known.
    pub operations: usize,
    /// How long it took.
    pub took: Duration,
}

/// The measurements of a round.
#[derive(Debug, Default)]
struct Measurements {
    recovery: Duration,
    level: Duration,
    views: u64,
    memory_mib: f64,
    extra_files: usize,
    note: String,
}

enum Running {
    Kv(Load),
    Chat(ChatLoad),
}

impl Running {
    fn record(&self) -> Arc<HistoryRecorder> {
        match self {
            Self::Kv(load) => Arc::clone(&load.record),
            Self::Chat(load) => load.record(),
        }
    }
}

/// Runs a scenario in `folder`, which must not exist yet. The directory is kept only if the round
/// fails.
pub async fn run_round(
    nemesis: &Nemesis,
    n: usize,
    seed: u64,
    program: &Path,
    checker: &Checker,
    folder: PathBuf,
) -> Outcome {
    let begun = Instant::now();
    let mut left = RoundFiles { folder: folder.clone(), n, is_kept: false };
    let mut outcome = Outcome {
        name: nemesis.name,
        rows: nemesis.rows,
        mode: nemesis.setup.mode,
        n,
        seed,
        verdict: RoundResult::Passed,
        detail: String::new(),
        operations: 0,
        took: Duration::ZERO,
    };
    let done = match nemesis.needs.iter().try_for_each(|need| need.check()) {
        Ok(()) => run(nemesis, n, seed, program, checker, folder, &mut outcome).await,
        Err(error) => Err(error),
    };
    outcome.verdict = match done {
        Ok(problems) if problems.is_empty() => RoundResult::Passed,
        Ok(problems) => RoundResult::Failed(problems),
        Err(RoundError::Skipped(reason)) => RoundResult::Skipped(format!("host has no {reason}")),
        Err(RoundError::Failed(reason)) => RoundResult::Failed(vec![reason]),
    };
    outcome.took = begun.elapsed();
    if let RoundResult::Failed(problems) = &mut outcome.verdict {
        left.is_kept = true;
        problems.push(format!("all that was left is in {}", left.folder.display()));
    }
    outcome
}

/// Removes a round's files when dropped, even if the round is cancelled.
struct RoundFiles {
    folder: PathBuf,
    n: usize,
    is_kept: bool,
}

impl Drop for RoundFiles {
    fn drop(&mut self) {
        unmount(&self.folder, self.n);
        if !self.is_kept {
            // Anything left behind is in the system's temporary directory.
            let _ = std::fs::remove_dir_all(&self.folder);
        }
    }
}

/// Unmounts the small file systems that a scenario created.
fn unmount(folder: &Path, n: usize) {
    if crate::host::is_in_private_namespace() {
        for id in 0..n {
            // This fails harmlessly if nothing is mounted.
            let _ =
                std::process::Command::new("umount").arg(folder.join(format!("replica-{id}/data"))).output();
        }
    }
}

async fn run(
    nemesis: &Nemesis,
    n: usize,
    seed: u64,
    program: &Path,
    checker: &Checker,
    folder: PathBuf,
    outcome: &mut Outcome,
) -> Result<Vec<String>, RoundError> {
    let setup = nemesis.setup;
    let (cluster, proxies) = cluster::start(setup, n, seed, program, &folder).await?;
    let committee = &cluster.files.committee;
    let committee = proxies.as_ref().map_or_else(|| committee.clone(), |own| own.seen_by_clients(committee));
    let plan = LoadPlan { rate: setup.rate, clients: CLIENTS, seed };
    let load = match setup.app {
        "chat" => Running::Chat(ChatLoad::begin(&committee, &cluster.files.home(0), plan).await?),
        _ => Running::Kv(Load::begin(&committee, plan).await?),
    };
    let mut round = Round { cluster, proxies, record: load.record(), random: Random::new(seed) };
    let mut figures = Measurements::default();
    let harmed = run_phases(nemesis, &mut round, &mut figures).await;
    if let Some(proxies) = &round.proxies {
        proxies.heal();
    }
    if let Err(error) = harmed {
        return Err(ended_early(error, &wrong_answers(&round.record.keep(), checker, &folder)));
    }
    let mut problems = Vec::new();
    let kept = match load {
        Running::Kv(load) => {
            let kept = load.end().await.keep();
            problems.extend(check_history(&kept, checker, &folder));
            kept
        }
        Running::Chat(load) => {
            let (kept, wrong) = load.end(&mut round.cluster).await?;
            problems.extend(wrong);
            kept
        }
    };
    let height = match round.cluster.wait_until_healthy().await {
        Ok(own) => own.executed,
        // Report this in addition to any problems in the history.
        Err(error) => {
            problems.push(error.to_string());
            0
        }
    };
    figures.memory_mib = round.cluster.peak_mib();
    problems.extend(limits(nemesis, &kept, &figures));
    outcome.operations = kept.samples.len() + kept.observations.len();
    outcome.detail = to_text(&kept, &figures, height);
    Ok(problems)
}

/// Runs the baseline load, the scenario, and the baseline load again.
async fn run_phases(
    nemesis: &Nemesis,
    round: &mut Round,
    figures: &mut Measurements,
) -> Result<(), RoundError> {
    round.wait_until_serving(HEALTHY_TIMEOUT).await?;
    tokio::time::sleep(BASELINE).await;
    let view = round.view().await?;
    let files = max_open_files(round);
    figures.note = (nemesis.inject)(round).await?;
    if let Some(proxies) = &round.proxies {
        proxies.heal();
    }
    figures.recovery = round.wait_until_serving(HEALTHY_TIMEOUT).await?;
    figures.level = round.wait_until_caught_up().await?;
    tokio::time::sleep(BASELINE).await;
    figures.views = round.view().await?.saturating_sub(view);
    figures.extra_files = max_open_files(round).saturating_sub(files);
    Ok(())
}

fn max_open_files(round: &Round) -> usize {
    round.cluster.processes().map(|own| own.open_files()).max().unwrap_or_default()
}

/// Builds the error of an aborted round. Violations in the history so far make it a failure, even
/// if it would otherwise be skipped.
fn ended_early(error: RoundError, wrong: &[String]) -> RoundError {
    if wrong.is_empty() { error } else { RoundError::failed(format!("{}; {error}", wrong.join("; "))) }
}

fn limits(nemesis: &Nemesis, kept: &RecordedHistory, figures: &Measurements) -> Vec<String> {
    let mut problems = Vec::new();
    if figures.memory_mib > MEMORY_MAX_MIB {
        problems.push(format!("a replica took {:.0} MiB", figures.memory_mib));
    }
    if figures.extra_files > EXTRA_FILES_MAX {
        problems.push(format!("a replica has {} more open files than before", figures.extra_files));
    }
    let gap = kept.worst_gap();
    if let Some(max) = nemesis.max_gap.filter(|max| gap > *max) {
        problems.push(format!("nothing was served for {gap:.2?}, {max:?} at most"));
    }
    if kept.samples.is_empty() {
        problems.push("nothing was served at all".into());
    }
    problems
}

fn to_text(kept: &RecordedHistory, figures: &Measurements, height: u64) -> String {
    format!(
        "{} operations in {height} blocks, {} certified reads, {} other reads and watch responses; worst gap {:.2?}, recovery {:.2?}, level {:.2?}; p99 {:.1?}; \
         views +{}; {:.0} MiB at most; files +{}; {}",
        kept.samples.len(),
        kept.reads.len(),
        kept.observations.len(),
        kept.worst_gap(),
        figures.recovery,
        figures.level,
        kept.latency(0.99, 0, u64::MAX),
        figures.views,
        figures.memory_mib,
        figures.extra_files,
        figures.note
    )
}
