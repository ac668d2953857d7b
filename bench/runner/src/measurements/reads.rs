//! Measures the throughput, latency and cost of reads, with and without concurrent writes.

use super::throughput::work_until;
use super::throughput_report::{CpuSeconds, describe_costs};
use super::{MeasurementFuture, Progress};
use crate::costs::{Breakdown, Cost};
use crate::document::{cores, load_average};
use crate::error::BenchError;
use crate::load::loops::Schedule;
use crate::load::recorder::{Latency, Recorder};
use crate::load::{LoadGenerator, Payloads, ReadCall, WrittenKeys, workers};
use crate::options::Options;
use outvote_testkit::cluster::{Cluster, Usage};
use serde::Serialize;
use std::sync::Arc;
use std::time::Instant;

/// The settings of a read benchmark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadsPlan {
    /// The number of readers, each with one query in flight.
    pub readers: usize,
    /// The number of connection sets that the readers share.
    pub connections: usize,
    /// The client method to call.
    pub call: ReadCall,
    /// Whether the clients of the options write meanwhile, to other keys.
    pub has_writers: bool,
}

/// `bench --readers N --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ReadsReport {
    /// Replicas.
    pub n: usize,
    /// `byzantine` or `federated`.
    pub mode: &'static str,
    /// Bytes of the operation that wrote each key.
    pub payload_bytes: usize,
    /// Keys that are read.
    pub keys: usize,
    /// Readers, each with one query in flight.
    pub readers: usize,
    /// The number of connection sets that the readers share.
    pub connections: usize,
    /// The client's function that they call.
    pub call: &'static str,
    /// Clients that wrote meanwhile.
    pub writers: usize,
    /// The duration of the measurement.
    pub seconds: f64,
    /// Answers in that time, each checked against `f + 1` signatures and what was written.
    pub reads: u64,
    /// Reads a second.
    pub ops_per_s: f64,
    /// From the query to the verified response.
    pub latency_ms: Latency,
    /// Operations of the writers a second.
    pub writes_per_s: f64,
    /// Processor time, the writers' included.
    pub cpu_seconds: CpuSeconds,
    /// CPU microseconds per read.
    pub cpu_us_per_op: f64,
    /// That time by kind of work, most expensive first.
    pub costs: Vec<Cost>,
    /// Cores of this machine.
    pub cores: usize,
    /// The load average at the start and the end.
    pub load_average: (f64, f64),
}

impl ReadsReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let Self { n, mode, readers, call, keys, reads, seconds, ops_per_s, writers, cores, .. } = self;
        let Latency { p50, p90, p99, max } = self.latency_ms;
        let CpuSeconds { replicas, clients } = self.cpu_seconds;
        let (before, after) = self.load_average;
        let written = format!("written     {:.0} ops/s by {writers} clients\n", self.writes_per_s);
        let text = format!(
            "{n} {mode} replicas, {readers} readers (closed loop, `{call}`), {keys} keys of {} bytes, TLS, every answer checked\n\
             read        {reads} answers in {seconds:.1} s: {ops_per_s:.0} reads/s\n\
             latency     p50 {p50:.2} ms, p90 {p90:.2} ms, p99 {p99:.2} ms, max {max:.2} ms\n\
             {}processor   replicas {replicas:.2} s, clients {clients:.2} s: {:.1} us a read (load average {before:.1} -> {after:.1} on {cores} cores)\n\
             {}",
            self.payload_bytes,
            if *writers > 0 { &written } else { "" },
            self.cpu_us_per_op,
            describe_costs(&self.costs),
        );
        text.trim_end().to_owned()
    }
}

/// Writes keys, and measures how they are read.
///
/// # Errors
/// Fails if the cluster does not respond, a replica exits, or a read returns a wrong value.
pub fn reads<'a>(
    cluster: &'a mut Cluster,
    options: &'a Options,
    plan: ReadsPlan,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, ReadsReport> {
    Box::pin(measure(cluster, options, plan, progress))
}

async fn measure(
    cluster: &mut Cluster,
    options: &Options,
    plan: ReadsPlan,
    progress: Progress<'_>,
) -> Result<ReadsReport, BenchError> {
    options.check()?;
    let load_before = load_average();
    let committee = cluster.files.committee.clone();
    progress("writing the keys");
    let keys = WrittenKeys::fill(&committee, options.payload_bytes).await?;
    progress("connecting the clients");
    let connections = plan.connections.min(plan.readers);
    let clients = keys.clients(&committee, connections).await?;
    let writers = match plan.has_writers {
        true => workers(&committee, options, &Payloads::new(options)?, true).await?,
        false => Vec::new(),
    };
    let from = Instant::now() + options.warm_up;
    let until = from + options.measured;
    let [read, written] = [(); 2].map(|()| Arc::new(Recorder::new(from, until)));
    let mut crowd = LoadGenerator::default();
    let writer_count = writers.len();
    for writer in writers {
        crowd.add(writer.run(Schedule::Closed(until), options.in_flight, Arc::clone(&written)));
    }
    for (reader, client) in clients.iter().cycle().take(plan.readers).enumerate() {
        crowd.add(keys.read(client.clone(), reader, plan.call, until, Arc::clone(&read)));
    }
    work_until(from, &mut crowd, cluster, &written, &|_| progress("warming up")).await?;
    let replicas_before = cluster.usage();
    let clients_before = Usage::of_this_process();
    let breakdown_before = Breakdown::of(cluster.pids());
    let notify = |_| progress(&format!("{} answers read", read.count()));
    work_until(until, &mut crowd, cluster, &written, &notify).await?;
    let replicas = cluster.usage() - replicas_before;
    let clients = Usage::of_this_process() - clients_before;
    let breakdown = Breakdown::of(cluster.pids());
    crowd.finish().await?;
    cluster.check()?;
    let reads = read.count();
    let seconds = options.measured.as_secs_f64();
    let cpu = CpuSeconds { replicas: replicas.cpu_seconds, clients: clients.cpu_seconds };
    Ok(ReadsReport {
        n: cluster.n(),
        mode: committee.committee.mode.name(),
        payload_bytes: options.payload_bytes,
        keys: keys.count(),
        readers: plan.readers,
        connections,
        call: plan.call.name(),
        writers: writer_count,
        seconds,
        reads,
        ops_per_s: reads as f64 / seconds,
        latency_ms: read.latency(),
        writes_per_s: written.count() as f64 / seconds,
        cpu_seconds: cpu,
        cpu_us_per_op: (cpu.replicas + cpu.clients) * 1e6 / reads.max(1) as f64,
        costs: breakdown.costs_since(&breakdown_before, reads),
        cores: cores(),
        load_average: (load_before, load_average()),
    })
}
