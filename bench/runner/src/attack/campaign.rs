//! Runs all attack benchmarks in sequence, each on fresh replicas of the same build.

use super::attackers::CpuShare;
use super::experiment;
use super::honest_load::HonestLoad;
use super::metrics::{Span, goodput};
use super::report::{AttackReport, GoalResult, RowReport};
use super::rows::AttackScenario;
use super::rows::fault_numbers;
use crate::cluster::{Cluster, ClusterFiles};
use crate::document::{cores, load_average, today};
use crate::error::BenchError;
use crate::load::recorder::Recorder;
use crate::measurements::{MeasurementFuture, Progress};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Load before anything is measured, so that caches and batches have settled.
const SATURATION_WARM_UP: Duration = Duration::from_secs(2);
/// How long the most that there is is measured.
const SATURATION_MEASURED: Duration = Duration::from_secs(5);

/// What is run, and how long.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// The attacks.
    pub rows: Vec<AttackScenario>,
    /// Baseline and attack so many times in turn; long rows once.
    pub rounds: usize,
    /// How long each baseline is.
    pub baseline: Duration,
    /// How long each attack is.
    pub attack: Duration,
    /// How long the attack of a long row is.
    pub long_attack: Duration,
    /// How long an attack's hangover is looked at.
    pub after: Duration,
    /// Whether the saturated share is measured, too.
    pub saturated: bool,
    /// Operations a second; half of the measured saturation unless given.
    pub rate: Option<f64>,
    /// Whether it is the quick form.
    pub quick: bool,
    /// How it was asked for.
    pub command: String,
}

/// What every row needs.
pub(crate) struct Environment<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) program: &'a Path,
    pub(crate) share: CpuShare,
    /// The most that there is, operations a second.
    pub(crate) saturation: f64,
    pub(crate) rate: f64,
    pub(crate) progress: Progress<'a>,
}

/// Runs all attacks of the plan with this program, each on a cluster that `fresh` makes. Its
/// genesis must say demo, so that replicas can be told to lie.
///
/// # Errors
/// When no cluster can be made, or it does not serve even without an attack. What goes wrong in a
/// row is that row's result.
pub fn run<'a>(
    plan: &'a Plan,
    program: &'a Path,
    fresh: experiment::ClusterFactory<'a>,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, AttackReport> {
    Box::pin(attack(plan, program, fresh, progress))
}

async fn attack(
    plan: &Plan,
    program: &Path,
    fresh: experiment::ClusterFactory<'_>,
    progress: Progress<'_>,
) -> Result<AttackReport, BenchError> {
    let load_before = load_average();
    let files = fresh()?;
    let n = files.n();
    progress("measuring the most that there is");
    let saturation = saturation(program, files).await?;
    let rate = plan.rate.unwrap_or(saturation / 2.0).max(1.0);
    let share = CpuShare::of(cores() as f64 / (n + 1) as f64);
    let cap = share.to_text();
    progress(&format!("{saturation:.0} ops/s at most; users ask for {rate:.0} ops/s; {cap}"));
    let setting = Environment { plan, program, share, saturation, rate, progress };
    let mut rows = Vec::with_capacity(plan.rows.len());
    for (number, row) in plan.rows.iter().enumerate() {
        progress(&format!(
            "{} of {}: {} ({})",
            number + 1,
            plan.rows.len(),
            row.name,
            fault_numbers(row.ids)
        ));
        let report = one(row, fresh, &setting).await;
        progress(&report.to_text());
        rows.push(report);
    }
    Ok(AttackReport {
        n,
        cores: cores(),
        cap,
        saturation_ops_per_s: saturation,
        load_average: (load_before, load_average()),
        command: plan.command.clone(),
        date: today(),
        quick: plan.quick,
        rows,
    })
}

async fn one(
    row: &AttackScenario,
    fresh: experiment::ClusterFactory<'_>,
    setting: &Environment<'_>,
) -> RowReport {
    let mut report = RowReport::of(row, setting.rate);
    match experiment::run(row, fresh, setting, &mut report).await {
        Ok(()) => report.judge(&row.goal),
        Err(error) => {
            report.verdict = GoalResult::Failed;
            report.remarks.push(error.to_string());
        }
    }
    report
}

/// Operations a second that a cluster commits at most.
pub(crate) async fn saturation(program: &Path, files: ClusterFiles) -> Result<f64, BenchError> {
    let cluster = Cluster::start(program, "kv", files)?;
    let recorder = Arc::new(Recorder::with_samples());
    let mut users = HonestLoad::saturating(&cluster.files.committee, &recorder).await?;
    users.run_for(SATURATION_WARM_UP).await?;
    let from = recorder.now();
    users.run_for(SATURATION_MEASURED).await?;
    let measured = Span::new(from, recorder.now());
    drop(users);
    cluster.stop().await;
    Ok(goodput(&recorder.samples_since(from), measured))
}
