//! The output format of the comparison. Fields may be added freely, but renaming or removing one
//! requires a changelog entry.

use crate::bft_comparison::{BftRow, bft_rows};
use crate::campaign::Outcome;
use crate::concurrency::{ConcurrencyRow, concurrency_rows};
use crate::goals::{Goal, goals};
use crate::growing_data::{GrowingDataRow, growing_data_rows};
use crate::latency::{LatencyPoint, points};
use crate::plan::{PAYLOAD_BYTES, Plan};
use crate::reads::{ReadRow, read_rows};
use crate::results::{FAILOVER, P50, P99, Pick, Results, THROUGHPUT};
use crate::statistics::{Figure, Milliseconds};
use crate::systems::System;
use crate::systems::names::{EACH, ENVELOPE, REFERENCE};
use crate::tables;
use crate::workload::{Load, Workload};
use serde::Serialize;

/// The results of one system.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// The program.
    pub system: &'static str,
    /// The row's name for `--only`.
    pub name: &'static str,
    /// The configuration that distinguishes this row from the program's other rows.
    pub variant: &'static str,
    /// The program's version.
    pub version: String,
    /// The number of replicas.
    pub members: usize,
    /// The faults that it tolerates.
    pub tolerates: &'static str,
    /// The protections that Outvote has and this system lacks.
    pub switched_off: &'static [&'static str],
    /// The data that is on disk before a client gets its response.
    pub durable: &'static str,
    /// A description of the client load.
    pub client: &'static str,
    /// Operations per second at saturation.
    pub ops_per_s: Option<Figure>,
    /// Latency at saturation.
    pub latency_ms: Milliseconds,
    /// Latency of a single client.
    pub one_in_flight_ms: Milliseconds,
    /// The median latency of a single client, with its range.
    #[serde(skip)]
    pub one_in_flight_p50: Option<Figure>,
    /// The time from SIGKILL of the leader to the next commit, if it was measured.
    pub failover_ms: Option<Figure>,
    /// Leader changes beyond one per kill, including after the leader returns, summed over all
    /// rounds.
    pub needless_changes: Option<u64>,
}

impl Row {
    /// Builds a row from the system's measurements on the shared machine.
    fn new(system: &System, version: String, results: &Results) -> Self {
        let about = &system.about;
        let load = |work| Load::new(about.name, None, work);
        let latency = |work| {
            let [p50, p99] = [P50, P99].map(|pick| results.figure(load(work), pick).map_or(0.0, f64::from));
            Milliseconds { p50, p99 }
        };
        let changes =
            results.samples(load(Workload::Failover)).filter_map(|sample| sample.measure.needless_changes);
        Self {
            system: about.system,
            name: about.name,
            variant: about.variant,
            version,
            members: about.members,
            tolerates: about.tolerates,
            switched_off: about.switched_off,
            durable: about.durable,
            client: about.client,
            ops_per_s: results.figure(load(Workload::Saturated), THROUGHPUT),
            latency_ms: latency(Workload::Saturated),
            one_in_flight_ms: latency(Workload::writers(1)),
            one_in_flight_p50: results.figure(load(Workload::writers(1)), P50),
            failover_ms: results.figure(load(Workload::Failover), FAILOVER),
            needless_changes: changes.reduce(|sum, more| sum + more),
        }
    }

    /// Returns a short label with the program, the number of replicas and the variant.
    pub(crate) fn short_name(&self) -> String {
        let variant = self.variant.split(':').next().unwrap_or_default();
        let variant = if variant.is_empty() { String::new() } else { format!(", {variant}") };
        format!("{} ({}){variant}", self.system, self.members)
    }
}

/// A system that could not be measured completely.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Skipped {
    /// The program.
    pub system: &'static str,
    /// The row's name for `--only`.
    pub name: &'static str,
    /// The reason.
    pub reason: String,
}

impl Skipped {
    /// A system and why it could not be run.
    #[must_use]
    pub fn new(system: &System, reason: String) -> Self {
        Self { system: system.about.system, name: system.about.name, reason }
    }
}

/// Outvote's results with four Byzantine-mode replicas, divided by those of a three-member etcd. A
/// ratio is `None` if either was not measured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Ratios {
    /// Throughput, each operation signed: more is better.
    pub signed_each: Option<f64>,
    /// Throughput, one signature over fifty: more is better.
    pub envelope_50: Option<f64>,
    /// Latency of a single client: less is better.
    pub p50_one_in_flight: Option<f64>,
    /// From the leader's death to the next commit: less is better.
    pub failover: Option<f64>,
}

/// `cargo xtask bench peers --output json`.
#[derive(Clone, Debug, Serialize)]
pub struct PeersReport {
    /// A description of the machine.
    pub host: String,
    /// Bytes of an operation.
    pub payload_bytes: usize,
    /// The number of rounds.
    pub rounds: usize,
    /// How long each load was measured.
    pub seconds: f64,
    /// Whether it was a quick run.
    pub quick: bool,
    /// The command.
    pub command: String,
    /// The date.
    pub date: String,
    /// The systems that were measured.
    pub rows: Vec<Row>,
    /// The systems that were skipped or failed.
    pub skipped: Vec<Skipped>,
    /// Outvote in Byzantine mode, relative to etcd.
    pub ratios_to_etcd: Ratios,
    /// The goals of Byzantine mode.
    pub goals: Vec<Goal>,
    /// Latency against offered load.
    pub latency: Vec<LatencyPoint>,
    /// Writes of Outvote and etcd at increasing concurrency.
    pub ladder: Vec<ConcurrencyRow>,
    /// Reads of Outvote and etcd.
    pub reads: Vec<ReadRow>,
    /// Writes to a fixed set of keys, and to a new key each time.
    pub growing_data: Vec<GrowingDataRow>,
    /// The comparison with other BFT systems.
    pub rivals: Vec<BftRow>,
    /// The CPU limits per replica, in percent of a core.
    pub shares: Vec<u16>,
    /// Whether some measurements come from an earlier command.
    pub in_parts: bool,
    /// Every measurement, including those of the settings that lost.
    pub samples: Results,
    /// The plan of the run.
    #[serde(skip)]
    pub plan: Plan,
}

fn ratios(results: &Results) -> Ratios {
    let to_etcd = |ours, work, pick: Pick| {
        results.ratio([ours, REFERENCE].map(|system| Load::new(system, None, work)), pick).map(f64::from)
    };
    Ratios {
        signed_each: to_etcd(EACH, Workload::Saturated, THROUGHPUT),
        envelope_50: to_etcd(ENVELOPE, Workload::Saturated, THROUGHPUT),
        p50_one_in_flight: to_etcd(EACH, Workload::writers(1), P50),
        failover: to_etcd(EACH, Workload::Failover, FAILOVER),
    }
}

impl PeersReport {
    /// Builds the report of a run.
    #[must_use]
    pub fn new(plan: &Plan, outcome: Outcome, host: String, command: String, date: String) -> Self {
        let Outcome { results, versions, skipped, is_in_parts } = outcome;
        let machines = plan.machines();
        let is_measured =
            |system: &&System| results.0.iter().any(|sample| sample.system == system.about.name);
        let row =
            |system: &System| Some(Row::new(system, versions.get(system.about.name)?.clone(), &results));
        Self {
            host,
            payload_bytes: PAYLOAD_BYTES,
            rounds: plan.rounds,
            seconds: plan.measured.as_secs_f64(),
            quick: plan.is_quick,
            command,
            date,
            rows: plan.systems.iter().filter(is_measured).filter_map(row).collect(),
            skipped,
            ratios_to_etcd: ratios(&results),
            goals: goals(&plan.shares, &results),
            latency: points(&results),
            ladder: concurrency_rows(&results, &plan.shares),
            reads: read_rows(&results, &machines),
            growing_data: growing_data_rows(&results),
            rivals: bft_rows(&results, &machines),
            shares: plan.shares.clone(),
            in_parts: is_in_parts,
            samples: results,
            plan: plan.clone(),
        }
    }

    /// Returns the short label of the system with this name.
    pub(crate) fn short_name(&self, name: &str) -> String {
        self.rows.iter().find(|row| row.name == name).map_or_else(|| name.to_owned(), Row::short_name)
    }

    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut words: String =
            self.plan.tables.iter().map(|table| tables::format(self, *table) + "\n").collect();
        for skipped in &self.skipped {
            words += &format!("not run: {}: {}\n", skipped.name, skipped.reason);
        }
        words.trim_end().to_owned()
    }
}
