//! Measures memory and disk use while a long history accumulates, and then the time to restart a
//! replica.

use super::campaign::{Environment, Measured};
use super::record::{HistoryRow, HistorySample, Rows, Skipped};
use crate::PublicKv;
use crate::error::BenchError;
use crate::load::loops::Schedule;
use crate::load::recorder::Recorder;
use crate::load::{LoadGenerator, Payloads, workers};
use crate::options::{Options, Signatures};
use outvote_testkit::cluster::Cluster;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Replicas.
const MEMBERS: usize = 4;
/// The number of clients, each with one multi-operation request in flight. This gives the highest
/// throughput.
const CLIENTS: usize = 256;
/// Operations under one signature.
const ENVELOPE_OPS: usize = 50;
/// The number of blocks that replicas retain, which is the minimum that peers may need (C2).
const RETAIN_BLOCKS: u64 = 2_048;
/// The number of samples over the whole history.
const SAMPLES: u64 = 50;
/// How often the operation count is checked.
const STEP: Duration = Duration::from_millis(500);
/// Longer than any history takes.
const FOREVER: Duration = Duration::from_secs(30 * 24 * 3600);
/// How long a replica may take to restart.
const RESTART_TIMEOUT: Duration = Duration::from_secs(120);
/// How long a replica is gone before it is started again.
const DOWNTIME: Duration = Duration::from_millis(200);
/// How long the cluster settles before the restarts.
const SETTLED: Duration = Duration::from_secs(2);

/// Measures the series. A failure keeps the samples taken so far.
pub(super) async fn run(field: &mut Environment<'_>) -> Measured {
    let mut row = HistoryRow::default();
    let done = measure(field, &mut row).await;
    let rows = if row.samples.is_empty() { Vec::new() } else { vec![row] };
    let skipped = match done {
        Ok(()) => Vec::new(),
        Err(error) => vec![Skipped { point: "history".into(), reason: error.to_string() }],
    };
    (Rows::History(rows), skipped)
}

async fn measure(field: &mut Environment<'_>, row: &mut HistoryRow) -> Result<(), BenchError> {
    let files = field.fresh(MEMBERS)?;
    files.set_all(&[("retain_blocks", RETAIN_BLOCKS.to_string())])?;
    let mut cluster = Cluster::start(field.program, PublicKv::NAME, files)?;
    let options = Options {
        clients: CLIENTS,
        connections: 2,
        signatures: Signatures::Envelope(ENVELOPE_OPS),
        ..Options::default()
    };
    row.payload_bytes = options.payload_bytes;
    row.envelope_ops = ENVELOPE_OPS;
    row.retain_blocks = RETAIN_BLOCKS;
    grow(field, &mut cluster, &options, row).await?;
    tokio::time::sleep(SETTLED).await;
    for _ in 0..field.plan.restarts {
        let took_s = restart(&mut cluster).await?;
        (field.progress)(&format!("history: restarted within {took_s:.2} s"));
        row.restarts_s.push(took_s);
    }
    cluster.stop().await;
    Ok(())
}

/// Lets the history grow to its length.
async fn grow(
    field: &Environment<'_>,
    cluster: &mut Cluster,
    options: &Options,
    row: &mut HistoryRow,
) -> Result<(), BenchError> {
    let workers = workers(&cluster.files.committee, options, &Payloads::new(options)?, true).await?;
    let begun = Instant::now();
    let until = begun + FOREVER;
    let recorder = Arc::new(Recorder::new(begun, until));
    let mut crowd = LoadGenerator::default();
    for worker in workers {
        crowd.add(worker.run(Schedule::Closed(until), 1, Arc::clone(&recorder)));
    }
    let every = (field.plan.operations / SAMPLES).max(1);
    let mut next = 0;
    loop {
        crowd.run_for(STEP).await?;
        cluster.check()?;
        let operations = recorder.count();
        row.operations = operations;
        row.seconds = begun.elapsed().as_secs_f64();
        if operations < next {
            continue;
        }
        next = (operations / every + 1) * every;
        let sizes: Vec<(f64, f64)> = (0..MEMBERS).map(|id| cluster.files.disk_mib(id)).collect();
        let sample = HistorySample {
            operations,
            blocks: cluster.executed(0).await.unwrap_or_default(),
            seconds: row.seconds,
            rss_mib: cluster.usage().rss_mib,
            log_mib: sizes.iter().map(|(log, _)| *log).fold(0.0, f64::max),
            database_mib: sizes.iter().map(|(_, database)| *database).fold(0.0, f64::max),
        };
        (field.progress)(&format!(
            "history: {operations} operations in {:.0} s, memory {:.0} MiB, log {:.0} MiB, database {:.0} MiB",
            sample.seconds, sample.rss_mib, sample.log_mib, sample.database_mib
        ));
        row.samples.push(sample);
        if operations >= field.plan.operations {
            return Ok(());
        }
    }
}

/// Kills and restarts the last replica, and returns the seconds until it has caught up.
async fn restart(cluster: &mut Cluster) -> Result<f64, BenchError> {
    let last = MEMBERS - 1;
    cluster.kill(last)?;
    tokio::time::sleep(DOWNTIME).await;
    let theirs = cluster.wait_for_executed(0).await?;
    let begun = Instant::now();
    cluster.start_one(last)?;
    while cluster.executed(last).await.is_none_or(|own| own < theirs) {
        if begun.elapsed() > RESTART_TIMEOUT {
            let reason = "has a replica that is not back two minutes after its restart";
            return Err(BenchError::Cluster(reason.into()));
        }
        cluster.check()?;
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    Ok(begun.elapsed().as_secs_f64())
}
