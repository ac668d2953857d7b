//! The JSON file saved for each series. Fields may be added freely, but renaming or removing one
//! requires a changelog entry.

use super::plan::{Plan, ScalingSeries};
use crate::document::{host, today};
use crate::error::BenchError;
use crate::measurements::ThroughputReport;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// One load on a fresh cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LoadRow {
    /// The value of the varied parameter.
    pub point: usize,
    /// Replicas.
    pub n: usize,
    /// Bytes of an operation.
    pub payload_bytes: usize,
    /// The maximum requests per batch, or `None` for the default.
    pub batch_max: Option<usize>,
    /// Requests in a block, on average.
    pub batch_mean: usize,
    /// Client keys.
    pub clients: usize,
    /// Requests in flight per client.
    pub in_flight: usize,
    /// The duration of the measurement.
    pub seconds: f64,
    /// Operations committed a second.
    pub ops_per_s: f64,
    /// The median latency.
    pub p50_ms: f64,
    /// The 99th percentile latency.
    pub p99_ms: f64,
    /// The median latency of a single client at the same cluster size, if it was measured.
    pub alone_p50_ms: Option<f64>,
    /// CPU microseconds per operation, over all processes.
    pub cpu_us_per_op: f64,
    /// Resident memory of the largest replica.
    pub rss_mib_max: f64,
    /// The number of requests that timed out and were retried.
    pub deadlines_passed: u64,
    /// The load average before and after.
    pub load_average: (f64, f64),
    /// The command that measures this point alone.
    pub command: String,
}

impl LoadRow {
    /// Builds a row from a throughput report.
    #[must_use]
    pub fn new(point: usize, report: &ThroughputReport, command: String) -> Self {
        Self {
            point,
            n: report.n,
            payload_bytes: report.payload_bytes,
            batch_max: report.batch_is_fixed.then_some(report.batch_max),
            batch_mean: report.batch_mean,
            clients: report.clients,
            in_flight: report.in_flight,
            seconds: report.seconds,
            ops_per_s: report.ops_per_s,
            p50_ms: report.latency_ms.p50,
            p99_ms: report.latency_ms.p99,
            alone_p50_ms: None,
            cpu_us_per_op: report.cpu_us_per_op,
            rss_mib_max: report.rss_mib_max,
            deadlines_passed: report.deadlines_passed,
            load_average: report.load_average,
            command,
        }
    }
}

/// A sample of a cluster's size during its history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HistorySample {
    /// Operations that committed so far.
    pub operations: u64,
    /// Blocks that the first replica has executed.
    pub blocks: u64,
    /// Seconds since the start.
    pub seconds: f64,
    /// Resident memory of the largest replica now, MiB.
    pub rss_mib: f64,
    /// The log of the largest replica, MiB.
    pub log_mib: f64,
    /// The database of the largest replica, MiB.
    pub database_mib: f64,
}

/// A long history.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HistoryRow {
    /// Operations that committed.
    pub operations: u64,
    /// How long that took.
    pub seconds: f64,
    /// Bytes of an operation.
    pub payload_bytes: usize,
    /// Operations under one signature.
    pub envelope_ops: usize,
    /// Blocks that replicas keep.
    pub retain_blocks: u64,
    /// The samples, in order.
    pub samples: Vec<HistorySample>,
    /// For each restart, the seconds until the replica had caught up.
    pub restarts_s: Vec<f64>,
}

/// A replica that lost its disk, under load.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CatchUpRow {
    /// Operations a second of the load.
    pub rate: f64,
    /// Bytes of an operation.
    pub payload_bytes: usize,
    /// How long the load had run when the wiped replica was started, seconds.
    pub missed_s: f64,
    /// Blocks that it lacked at its start.
    pub missed_blocks: u64,
    /// From its start until it had executed what the others had, seconds.
    pub caught_up_s: f64,
    /// Blocks that it executed in that time.
    pub blocks: u64,
    /// Blocks per second that the load produced.
    pub load_blocks_per_s: f64,
    /// Blocks per second that the replica executed.
    pub blocks_per_s: f64,
    /// The catch-up rate divided by the load's rate. The goal is five.
    pub times_the_load: f64,
    /// Samples at every tenth of a second: the time, the replica's height and the others' height.
    pub samples: Vec<(f64, u64, u64)>,
}

/// A point that could not be measured.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped {
    /// The point's name.
    pub point: String,
    /// The reason.
    pub reason: String,
}

/// The rows of one series.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Rows {
    /// Loads.
    Loads(Vec<LoadRow>),
    /// A history.
    History(Vec<HistoryRow>),
    /// A catch-up.
    CatchUp(Vec<CatchUpRow>),
}

/// One series as it was measured.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// The command.
    pub command: String,
    /// The date.
    pub date: String,
    /// The machine.
    pub host: String,
    /// Whether it was a short run.
    pub quick: bool,
    /// How long each point was measured, seconds.
    pub seconds: f64,
    /// The results.
    pub rows: Rows,
    /// What could not be measured here.
    pub skipped: Vec<Skipped>,
}

impl Record {
    /// Creates the record of a series that was just measured.
    #[must_use]
    pub fn new(plan: &Plan, series: ScalingSeries, rows: Rows, skipped: Vec<Skipped>) -> Self {
        Self {
            command: format!("{} --only {}", plan.command, series.name()),
            date: today(),
            host: host(),
            quick: plan.is_quick,
            seconds: plan.measured.as_secs_f64(),
            rows,
            skipped,
        }
    }
}

/// All series that were ever measured here.
pub type Records = BTreeMap<ScalingSeries, Record>;

/// A quick run has its own file, so that it never replaces a full run.
fn path(folder: &Path, series: ScalingSeries, is_quick: bool) -> PathBuf {
    folder.join(format!("{}{}.json", series.name(), if is_quick { "-quick" } else { "" }))
}

impl Record {
    /// Saves the record in this directory.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn keep(&self, folder: &Path, series: ScalingSeries) -> Result<(), BenchError> {
        let path = path(folder, series, self.quick);
        let failed = |source| BenchError::File { path: path.clone(), source };
        std::fs::create_dir_all(folder).map_err(failed)?;
        let text = serde_json::to_string_pretty(self)
            .map_err(|error| BenchError::Record { path: path.clone(), why: error.to_string() })?;
        std::fs::write(&path, text + "\n").map_err(failed)
    }

    /// Loads each series' full run from this directory, or else its quick run.
    ///
    /// # Errors
    /// Fails if a file cannot be parsed.
    pub fn all(folder: &Path) -> Result<Records, BenchError> {
        let mut records = Records::new();
        for (series, is_quick) in
            ScalingSeries::ALL.into_iter().flat_map(|series| [(series, true), (series, false)])
        {
            let path = path(folder, series, is_quick);
            let Ok(text) = std::fs::read_to_string(&path) else { continue };
            let record = serde_json::from_str(&text)
                .map_err(|error| BenchError::Record { path: path.clone(), why: error.to_string() })?;
            records.insert(series, record);
        }
        Ok(records)
    }
}
