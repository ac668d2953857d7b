//! Measures a cluster's startup time and its resource use while idle.

use super::{MeasurementFuture, Progress};
use crate::document::load_average;
use crate::error::BenchError;
use crate::load::{Payloads, workers};
use crate::options::Options;
use outvote_testkit::cluster::Cluster;
use serde::Serialize;
use std::time::{Duration, Instant};

/// How long replicas settle before their idleness is measured.
const BEFORE_IDLE: Duration = Duration::from_secs(5);

/// `bench --first-commit --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct FirstCommitReport {
    /// Replicas.
    pub n: usize,
    /// From an empty folder to the first checked answer, keys included.
    pub first_commit_s: f64,
    /// The load average.
    pub load_average: f64,
}

impl FirstCommitReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        format!(
            "{} replicas, from an empty folder to the first checked answer: {:.2} s (load average {:.1})",
            self.n, self.first_commit_s, self.load_average
        )
    }
}

/// The time from `begun` to the first commit. The replicas were started in between.
///
/// # Errors
/// Fails if the cluster does not respond.
pub fn first_commit(cluster: &Cluster, begun: Instant) -> MeasurementFuture<'_, FirstCommitReport> {
    Box::pin(measure_first_commit(cluster, begun))
}

async fn measure_first_commit(cluster: &Cluster, begun: Instant) -> Result<FirstCommitReport, BenchError> {
    let options = Options { clients: 1, ..Options::default() };
    for worker in &mut workers(&cluster.files.committee, &options, &Payloads::new(&options)?, false).await? {
        worker.submit_one().await?;
    }
    let first_commit_s = begun.elapsed().as_secs_f64();
    Ok(FirstCommitReport { n: cluster.n(), first_commit_s, load_average: load_average() })
}

/// `bench --idle SECONDS --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct IdleReport {
    /// Replicas.
    pub n: usize,
    /// The duration of the measurement.
    pub seconds: f64,
    /// Processor time of all replicas together, in percent of one core.
    pub cpu_percent_of_one_core: f64,
    /// The highest resident memory of a replica.
    pub rss_mib_max: f64,
    /// The load average.
    pub load_average: f64,
}

impl IdleReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        format!(
            "{} idle replicas use {:.2} % of one core ({:.0} s measured); {:.1} MiB resident in the largest (load average {:.1})",
            self.n, self.cpu_percent_of_one_core, self.seconds, self.rss_mib_max, self.load_average
        )
    }
}

/// The processor time of replicas that have nothing to do.
///
/// # Errors
/// Fails if the cluster does not respond.
pub fn idle<'a>(
    cluster: &'a mut Cluster,
    measured: Duration,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, IdleReport> {
    Box::pin(measure_idle(cluster, measured, progress))
}

async fn measure_idle(
    cluster: &mut Cluster,
    measured: Duration,
    progress: Progress<'_>,
) -> Result<IdleReport, BenchError> {
    first_commit(cluster, Instant::now()).await?;
    progress("letting the replicas settle");
    tokio::time::sleep(BEFORE_IDLE).await;
    let before = cluster.usage();
    let begun = Instant::now();
    progress(&format!("measuring for {} s", measured.as_secs()));
    tokio::time::sleep(measured).await;
    let used = cluster.usage() - before;
    let seconds = begun.elapsed().as_secs_f64();
    cluster.check()?;
    Ok(IdleReport {
        n: cluster.n(),
        seconds,
        cpu_percent_of_one_core: used.cpu_seconds / seconds * 100.0,
        rss_mib_max: used.rss_mib,
        load_average: load_average(),
    })
}
