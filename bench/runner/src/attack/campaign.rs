//! Runs all attack benchmarks in sequence, each on fresh replicas of the same build.

use super::attackers::CpuShare;
use super::experiment;
use super::honest_load::HonestLoad;
use super::metrics::{Span, goodput};
use super::report::{AttackReport, GoalResult, RowReport};
use super::rows::AttackScenario;
use super::rows::fault_numbers;
use crate::PublicKv;
use crate::document::{cores, load_average, today};
use crate::error::BenchError;
use crate::load::recorder::Recorder;
use crate::measurements::{MeasurementFuture, Progress};
use outvote_testkit::cluster::{Cluster, ClusterFiles};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The warm-up before measuring saturation, which lets caches and batch sizes settle.
const SATURATION_WARM_UP: Duration = Duration::from_secs(2);
/// How long the maximum throughput is measured.
const SATURATION_MEASURED: Duration = Duration::from_secs(5);

/// The selection and duration of the attacks.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// The attacks.
    pub rows: Vec<AttackScenario>,
    /// The number of rounds of baseline and attack. Long scenarios run only once.
    pub rounds: usize,
    /// How long each baseline is.
    pub baseline: Duration,
    /// How long each attack is.
    pub attack: Duration,
    /// The duration of the attack in a long scenario.
    pub long_attack: Duration,
    /// How long to wait for latency to recover after an attack.
    pub after: Duration,
    /// Whether to also measure the retained throughput at saturation.
    pub saturated: bool,
    /// The honest operations per second. The default is half of the maximum throughput.
    pub rate: Option<f64>,
    /// Whether this is a quick run.
    pub quick: bool,
    /// The command line, for the report.
    pub command: String,
}

/// The settings that all scenarios share.
pub(crate) struct Environment<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) program: &'a Path,
    pub(crate) share: CpuShare,
    /// The maximum throughput, in operations per second.
    pub(crate) saturation: f64,
    pub(crate) rate: f64,
    pub(crate) progress: Progress<'a>,
}

/// Runs all attacks of the plan, each on a cluster that `fresh` creates. The cluster's genesis must
/// enable demo mode, so that replicas can be told to lie.
///
/// # Errors
/// Fails if a cluster cannot be created or does not work even without an attack. An error within a
/// scenario becomes that scenario's result.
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

/// Measures a cluster's maximum throughput, in operations per second.
pub(crate) async fn saturation(program: &Path, files: ClusterFiles) -> Result<f64, BenchError> {
    let cluster = Cluster::start(program, PublicKv::NAME, files)?;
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
