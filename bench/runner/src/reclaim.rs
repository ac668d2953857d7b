//! Measures writers and memory while all replicas erase old history and rewrite their databases.

use crate::PublicKv;
use crate::error::BenchError;
use crate::load::loops::Schedule;
use crate::load::recorder::Recorder;
use crate::load::{LoadGenerator, Payloads, workers};
use crate::measurements::{MeasurementFuture, Progress};
use crate::options::Options;
use outvote_testkit::cluster::{Cluster, ClusterFiles, Process};
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The message with which a replica logs the end of a round.
const ROUND_ENDED: &str = "erased the old history";
const STEP: Duration = Duration::from_millis(200);
const ROUND_TIMEOUT: Duration = Duration::from_secs(600);

/// The results of one run.
#[derive(Clone, Debug, Serialize)]
pub struct ReclaimReport {
    /// The writes per second before the first round.
    pub before_per_s: f64,
    /// The writes per second from its start until every replica has finished it.
    pub during_per_s: f64,
    /// The duration of that round.
    pub round_s: f64,
    /// The first replica's database when the round started.
    pub database_mib: f64,
    /// The most memory that a replica has used.
    pub peak_mib: f64,
}

impl ReclaimReport {
    /// Describes the results in a few lines.
    #[must_use]
    pub fn to_text(&self) -> String {
        let Self { before_per_s, during_per_s, round_s, database_mib, peak_mib } = self;
        format!(
            "Rewriting databases of {database_mib:.0} MiB took {round_s:.1} s.\n\
             Writes per second: {before_per_s:.0} before, {during_per_s:.0} meanwhile (ratio {:.2})\n\
             Peak memory of a replica: {peak_mib:.0} MiB",
            during_per_s / before_per_s
        )
    }
}

/// Writes to a new cluster whose `limits.forget_after` is `options.measured`, until its first round
/// of forgetting has ended.
///
/// # Errors
/// Fails if the cluster fails, or if the round does not end.
pub fn measure<'a>(
    program: &'a Path,
    files: ClusterFiles,
    options: &'a Options,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, ReclaimReport> {
    Box::pin(async move {
        files.set_all(&options.settings())?;
        // The generated file lacks the key, so it is added after another one of its section.
        let age = options.measured;
        files.set_all(&[("retain_blocks", format!("0\nforget_after = \"{}s\"", age.as_secs()))])?;
        let mut cluster = Cluster::start(program, PublicKv::NAME, files)?;
        let workers = workers(&cluster.files.committee, options, &Payloads::new(options)?, true).await?;
        let begun = Instant::now();
        let mut writers = LoadGenerator::default();
        let until = begun + age + ROUND_TIMEOUT;
        let recorder = Arc::new(Recorder::new(begun, until));
        for worker in workers {
            writers.add(worker.run(Schedule::Closed(until), 1, Arc::clone(&recorder)));
        }
        let sample = || (Instant::now(), recorder.count());
        progress("building up history");
        // A round starts when the first block has nine tenths of the age.
        writers.run_for(age / 10).await?;
        let warm = sample();
        writers.run_for(age * 8 / 10).await?;
        let started = sample();
        let (_, database_mib) = cluster.files.disk_mib(0);
        progress("waiting for the replicas to rewrite their databases");
        while !cluster.processes().map(Process::log_text).all(|log| log.contains(ROUND_ENDED)) {
            if Instant::now() + 2 * STEP >= until {
                return Err(BenchError::Cluster("has not erased its history within ten minutes".into()));
            }
            writers.run_for(STEP).await?;
            cluster.check()?;
        }
        let ended = sample();
        let peak_mib = cluster.peak_mib();
        drop(writers);
        cluster.stop().await;
        let [before_per_s, during_per_s] = [(warm, started), (started, ended)]
            .map(|(from, to)| (to.1 - from.1) as f64 / (to.0 - from.0).as_secs_f64());
        let round_s = (ended.0 - started.0).as_secs_f64();
        Ok(ReclaimReport { before_per_s, during_per_s, round_s, database_mib, peak_mib })
    })
}
