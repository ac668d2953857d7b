//! Measures write throughput and latency.

use super::throughput_report::{CpuSeconds, ThroughputReport};
use super::{MeasurementFuture, Progress};
use crate::costs::{Breakdown, Sampler, kinds_of};
use crate::document::{cores, load_average};
use crate::error::BenchError;
use crate::limit::{HostRates, Workload};
use crate::load::loops::{Schedule, open};
use crate::load::recorder::Recorder;
use crate::load::{Callers, LoadGenerator, Payloads, workers};
use crate::options::{Options, Signatures};
use outvote_testkit::cluster::{Cluster, Usage};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The requests that make a batch in the replicas' default configuration.
const DEFAULT_BATCH: usize = 50;
/// The number of refused requests at which a measurement is aborted.
const REFUSALS_MAX: u64 = 1000;
/// How often progress is reported.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// What was counted while the load ran.
struct Counted {
    recorder: Arc<Recorder>,
    replicas: Usage,
    clients: Usage,
    /// Requests in a block, on average.
    batch: usize,
    /// Operations under one signature, on average.
    per_signature: usize,
}

/// Measures throughput and latency.
///
/// # Errors
/// Fails if the cluster does not respond or a replica exits.
pub fn throughput<'a>(
    cluster: &'a mut Cluster,
    options: &'a Options,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, ThroughputReport> {
    Box::pin(measure(cluster, options, progress))
}

async fn measure(
    cluster: &mut Cluster,
    options: &Options,
    progress: Progress<'_>,
) -> Result<ThroughputReport, BenchError> {
    options.check()?;
    let load_before = load_average();
    let payloads = Payloads::new(options)?;
    progress("connecting the clients");
    let committee = &cluster.files.committee;
    let (workers, callers) = match options.signatures {
        Signatures::Automatic => (Vec::new(), Some(Callers::connect(committee, options, &payloads).await?)),
        _ => (workers(committee, options, &payloads, true).await?, None),
    };
    // Connect before the load starts. Connecting under load is slow, and would shorten the measured
    // period.
    cluster.watch().await?;
    let from = Instant::now() + options.warm_up;
    let until = from + options.measured;
    let recorder = Arc::new(Recorder::new(from, until));
    let schedules = schedules(options, until)?;
    let mut crowd = LoadGenerator::default();
    if let Some(callers) = &callers {
        callers.start(schedules, options.max_in_flight(), &recorder, &mut crowd);
    } else {
        for (worker, schedule) in workers.into_iter().zip(schedules) {
            crowd.add(worker.run(schedule, options.max_in_flight(), Arc::clone(&recorder)));
        }
    }
    work_until(from, &mut crowd, cluster, &recorder, &|_| progress("warming up")).await?;
    let requests_before = callers.as_ref().map_or(0, Callers::requests);
    let blocks_before = blocks(cluster).await;
    let replicas_before = cluster.usage();
    let clients_before = Usage::of_this_process();
    let breakdown_before = Breakdown::of(cluster.pids());
    let folder = cluster.files.folder.clone();
    let sampler = options.kinds.then(|| Sampler::start(cluster.pids(), options.measured, &folder));
    let notify = |count| progress(&format!("{count} operations committed"));
    work_until(until, &mut crowd, cluster, &recorder, &notify).await?;
    let per_signature = callers.as_ref().map_or(options.signatures.operations(), |callers| {
        mean(recorder.count(), callers.requests() - requests_before)
    });
    let replicas = cluster.usage() - replicas_before;
    let clients = Usage::of_this_process() - clients_before;
    let breakdown = Breakdown::of(cluster.pids());
    let blocks = blocks(cluster).await.saturating_sub(blocks_before);
    let samples = sampler.map(|sampler| sampler.and_then(Sampler::finish));
    crowd.finish().await?;
    cluster.check()?;
    if let (refused @ 1.., Some(reason)) = recorder.refusals() {
        progress(&format!("{refused} requests were refused, first: {reason}"));
    }
    progress("measuring this machine's signatures and hashes");
    let batch = mean(recorder.count() / per_signature as u64, blocks);
    let rates = HostRates::measure(batch, &folder);
    let counted = Counted { recorder, replicas, clients, batch, per_signature };
    let report = report(cluster, options, &payloads, &rates, &counted, load_before);
    let kinds = samples.map(|samples| samples.map(|samples| kinds_of(&samples, report.cpu_us_per_op)));
    let kinds = kinds.transpose().unwrap_or_else(|reason| {
        progress(&format!("no table of the kinds of work: {reason}"));
        None
    });
    let costs = breakdown.costs_since(&breakdown_before, report.committed_ops);
    Ok(ThroughputReport { costs, kinds: kinds.unwrap_or_default(), ..report })
}

/// Returns one schedule for each client.
fn schedules(options: &Options, until: Instant) -> Result<Vec<Schedule>, BenchError> {
    let Some(rate) = options.rate else {
        return Ok((0..options.clients).map(|_| Schedule::Closed(until)).collect());
    };
    let starts = rate as f64 / options.signatures.operations() as f64;
    Ok(open(options.clients, starts, move |intended| intended >= until)?)
}

/// Runs the load until the given time, and reports progress every second. Fails early if a client
/// or replica fails, or too many requests are refused.
pub(super) async fn work_until(
    until: Instant,
    crowd: &mut LoadGenerator,
    cluster: &mut Cluster,
    recorder: &Recorder,
    notify: &(dyn Fn(u64) + Sync),
) -> Result<(), BenchError> {
    while Instant::now() < until {
        crowd.run_for(until.saturating_duration_since(Instant::now()).min(PROGRESS_INTERVAL)).await?;
        cluster.check()?;
        if let (REFUSALS_MAX.., Some(reason)) = recorder.refusals() {
            return Err(BenchError::Cluster(format!("refuses the load: {reason}")));
        }
        notify(recorder.count());
    }
    Ok(())
}

/// Blocks that the first replica has executed.
async fn blocks(cluster: &Cluster) -> u64 {
    cluster.status(0).await.map(|own| own.executed).unwrap_or_default()
}

/// Returns the mean number of items per group, rounded, and at least 1.
fn mean(items: u64, groups: u64) -> usize {
    ((items as f64 / groups.max(1) as f64).round() as usize).max(1)
}

fn report(
    cluster: &Cluster,
    options: &Options,
    payloads: &Payloads,
    rates: &HostRates,
    counted: &Counted,
    load_before: f64,
) -> ThroughputReport {
    let per_signature = counted.per_signature;
    let n = cluster.n();
    let work = Workload {
        n,
        f: cluster.quorum().f(),
        cores: cores(),
        payload_bytes: payloads.mean_bytes(),
        operations_per_signature: per_signature,
        batch: counted.batch,
    };
    let limit = work.limit(rates);
    let committed = counted.recorder.count();
    let seconds = options.measured.as_secs_f64();
    let ops_per_s = committed as f64 / seconds;
    let cpu = CpuSeconds { replicas: counted.replicas.cpu_seconds, clients: counted.clients.cpu_seconds };
    ThroughputReport {
        n,
        mode: cluster.files.committee.committee.mode.name(),
        payload_bytes: payloads.mean_bytes(),
        keys: options.keys.name(),
        batch_max: options.batch_max.unwrap_or(DEFAULT_BATCH),
        batch_is_fixed: options.batch_max.is_some(),
        batch_mean: counted.batch,
        signatures: options.signatures.to_text(),
        envelope_ops: per_signature,
        fsync: true,
        tls: true,
        clients: options.clients,
        in_flight: options.in_flight,
        connections: options.connections.min(options.clients),
        rate: options.rate,
        seconds,
        committed_ops: committed,
        ops_per_s,
        latency_ms: counted.recorder.latency(),
        cpu_seconds: cpu,
        cpu_us_per_op: (cpu.replicas + cpu.clients) * 1e6 / committed.max(1) as f64,
        written_bytes_per_op: counted.replicas.written_bytes as f64 / committed.max(1) as f64,
        rss_mib_max: counted.replicas.rss_peak_mib,
        limit_ops_per_s: limit.ops_per_s,
        fraction_of_limit: ops_per_s / limit.ops_per_s,
        limit_model: limit.model,
        cores: work.cores,
        load_average: (load_before, load_average()),
        deadlines_passed: counted.recorder.deadlines_passed(),
        refused: counted.recorder.refusals().0,
        costs: Vec::new(),
        kinds: Vec::new(),
    }
}
