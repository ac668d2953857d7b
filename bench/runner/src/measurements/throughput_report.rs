//! The output format of a throughput measurement. Fields may be added freely, but renaming or
//! removing one requires a changelog entry.

use crate::costs::{Cost, Kind};
use crate::load::recorder::Latency;
use serde::Serialize;

/// Processor seconds inside the measured time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct CpuSeconds {
    /// All replicas together.
    pub replicas: f64,
    /// The load generator.
    pub clients: f64,
}

/// `bench --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ThroughputReport {
    /// Replicas.
    pub n: usize,
    /// `byzantine` or `federated`.
    pub mode: &'static str,
    /// Bytes of an operation.
    pub payload_bytes: usize,
    /// `fixed`, `random` or `growing`.
    pub keys: &'static str,
    /// Requests that make a batch.
    pub batch_max: usize,
    /// Whether `batch_max` is a hard limit. Otherwise batches grow under load.
    pub batch_is_fixed: bool,
    /// Requests in a block, on average over what was measured.
    pub batch_mean: usize,
    /// `each`, `envelope` or `automatic`.
    pub signatures: &'static str,
    /// Operations under one signature. With automatic batching, this is the measured mean.
    pub envelope_ops: usize,
    /// Whether the log is synced before anything depends on it; always.
    pub fsync: bool,
    /// Whether links are encrypted; always.
    pub tls: bool,
    /// Client keys.
    pub clients: usize,
    /// Requests of a client in flight.
    pub in_flight: usize,
    /// The number of connection sets that the clients share.
    pub connections: usize,
    /// The open loop's operations a second; absent for a closed loop.
    pub rate: Option<u64>,
    /// The duration of the measurement.
    pub seconds: f64,
    /// Operations that committed in that time, each answer checked against `f + 1` signed replies.
    pub committed_ops: u64,
    /// Committed operations per second.
    pub ops_per_s: f64,
    /// From the intended start to the checked answer.
    pub latency_ms: Latency,
    /// Processor time.
    pub cpu_seconds: CpuSeconds,
    /// CPU microseconds per operation, over all processes.
    pub cpu_us_per_op: f64,
    /// Bytes written to disk per operation, over all replicas.
    pub written_bytes_per_op: f64,
    /// CPU time by kind of thread, most expensive first.
    pub costs: Vec<Cost>,
    /// CPU time by kind of function, from `perf` samples. Empty unless requested.
    pub kinds: Vec<Kind>,
    /// The highest resident memory of a replica.
    pub rss_mib_max: f64,
    /// What this machine could commit at best.
    pub limit_ops_per_s: f64,
    /// How much of it was reached.
    pub fraction_of_limit: f64,
    /// How the limit is calculated.
    pub limit_model: String,
    /// Cores of this machine.
    pub cores: usize,
    /// The load average at the start and the end. A value well above the number of cores means that
    /// the machine was busy.
    pub load_average: (f64, f64),
    /// The number of timeouts, after each of which the request was retried.
    pub deadlines_passed: u64,
    /// Requests that the cluster refused. They count towards neither throughput nor latency.
    pub refused: u64,
}

/// A line for each kind of work.
pub(super) fn describe_costs(costs: &[Cost]) -> String {
    let line = |cost: &Cost| {
        let work = cost.work;
        let us = cost.us();
        let system = cost.system_us;
        format!("            {us:7.1} us {work} ({system:.1} of it in the kernel)\n")
    };
    costs.iter().map(line).collect()
}

impl ThroughputReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let kind = match self.rate {
            Some(rate) => format!("open loop at {rate} ops/s"),
            None => format!("closed loop, {} in flight each", self.in_flight),
        };
        format!(
            "{} {} replicas, {} clients ({kind}), {} bytes, signatures: {} ({} ops), batches of {} on average, fsync, TLS, every answer checked\n\
             committed   {} operations in {:.1} s: {:.0} ops/s\n\
             latency     p50 {:.2} ms, p90 {:.2} ms, p99 {:.2} ms, max {:.2} ms\n\
             processor   replicas {:.2} s, clients {:.2} s: {:.1} us an operation (load average {:.1} -> {:.1} on {} cores)\n\
             {}memory      {:.1} MiB resident in the largest replica\n\
             limit       {:.0} ops/s on this machine; reached {:.0} %\n\
             \x20           {}",
            self.n,
            self.mode,
            self.clients,
            self.payload_bytes,
            self.signatures,
            self.envelope_ops,
            self.batch_mean,
            self.committed_ops,
            self.seconds,
            self.ops_per_s,
            self.latency_ms.p50,
            self.latency_ms.p90,
            self.latency_ms.p99,
            self.latency_ms.max,
            self.cpu_seconds.replicas,
            self.cpu_seconds.clients,
            self.cpu_us_per_op,
            self.load_average.0,
            self.load_average.1,
            self.cores,
            describe_costs(&self.costs) + &self.describe_kinds(),
            self.rss_mib_max,
            self.limit_ops_per_s,
            self.fraction_of_limit * 100.0,
            self.limit_model
        )
    }

    fn describe_kinds(&self) -> String {
        if self.kinds.is_empty() {
            return String::new();
        }
        let lines = self.kinds.iter().map(|kind| format!("            {:7.1} us {}\n", kind.us, kind.work));
        lines.fold("by kind     (sampled)\n".to_owned(), |text, line| text + &line)
    }
}
