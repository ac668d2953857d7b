//! The output format of the comparison. Fields may be added freely, but renaming or removing one
//! requires a changelog entry.

use crate::bft_comparison::{BftRow, bft_rows};
use crate::concurrency::{ConcurrencyRow, concurrency_rows};
use crate::goals::{Goal, figures, goals};
use crate::plan::{PAYLOAD_BYTES, Plan, Table};
use crate::reads::{ReadRow, read_rows};
use crate::statistics::{Medians, Milliseconds, Round, medians, ratio};
use crate::systems::System;
use crate::tables;
use serde::Serialize;
use std::ops::Add as _;

/// The system that all others are compared with.
pub const REFERENCE: &str = "etcd-3";
/// Outvote with four replicas in Byzantine mode, signing each operation.
pub const EACH: &str = "outvote";
/// Like [`EACH`], with one signature per 50 operations.
pub(crate) const ENVELOPE: &str = "outvote-envelope";
/// Outvote with three replicas in crash-tolerant mode, signing each operation.
pub(crate) const FEDERATED: &str = "federated-3";
/// Like [`FEDERATED`], with one signature per 50 operations.
pub(crate) const FEDERATED_ENVELOPE: &str = "federated-3-envelope";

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
    pub ops_per_s: Option<f64>,
    /// Latency at saturation.
    pub latency_ms: Milliseconds,
    /// Latency of a single client.
    pub one_in_flight_ms: Milliseconds,
    /// Latency at 70 % of the maximum throughput.
    pub at_70_percent_ms: Milliseconds,
    /// The throughput of that measurement.
    pub at_70_percent_ops_per_s: Option<f64>,
    /// The time from SIGKILL of the leader to the next commit, if it was measured.
    pub failover_ms: Option<f64>,
    /// Leader changes beyond one per kill, including after the leader returns, summed over all
    /// rounds.
    pub needless_changes: Option<u64>,
    /// The individual rounds behind the medians.
    pub rounds: Vec<Round>,
}

impl Row {
    /// Builds a row from the medians of these rounds.
    #[must_use]
    pub fn new(system: &System, version: String, rounds: Vec<Round>) -> Self {
        let about = &system.about;
        let Medians { ops_per_s, latency_ms, one_in_flight_ms, steady_ms, steady_ops_per_s, failover_ms } =
            medians(&rounds);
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
            ops_per_s,
            latency_ms,
            one_in_flight_ms,
            at_70_percent_ms: steady_ms,
            at_70_percent_ops_per_s: steady_ops_per_s,
            failover_ms,
            needless_changes: rounds.iter().filter_map(|round| round.needless_changes).reduce(u64::add),
            rounds,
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
    /// Latency at 70 %: less is better.
    pub p99_at_70_percent: Option<f64>,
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
    /// The goals of crash-tolerant mode.
    pub goals: Vec<Goal>,
    /// Writes of Outvote and etcd at increasing concurrency.
    pub ladder: Vec<ConcurrencyRow>,
    /// Reads of Outvote and etcd.
    pub reads: Vec<ReadRow>,
    /// The comparison with other BFT systems.
    pub rivals: Vec<BftRow>,
    /// The CPU limits per replica, in percent of a core. Empty if the host has no control groups.
    pub shares: Vec<u16>,
    /// The table that was measured.
    #[serde(skip)]
    pub table: Table,
}

/// Converts zero, which means "not measured", to `None`.
pub(crate) fn some(value: f64) -> Option<f64> {
    (value > 0.0).then_some(value)
}

pub(crate) fn row<'a>(rows: &'a [Row], name: &str) -> Option<&'a Row> {
    rows.iter().find(|row| row.name == name)
}

/// The ratios of these rows.
#[must_use]
pub fn ratios(rows: &[Row]) -> Ratios {
    let [signed_each, envelope_50, _, _, p50_one_in_flight, p99_at_70_percent, failover_ms, _] =
        figures(rows, (EACH, ENVELOPE));
    let failover = ratio(failover_ms, row(rows, REFERENCE).and_then(|row| row.failover_ms));
    Ratios { signed_each, envelope_50, p50_one_in_flight, p99_at_70_percent, failover }
}

impl PeersReport {
    /// Builds the report of a run.
    #[must_use]
    pub fn new(
        plan: &Plan,
        (rows, skipped): (Vec<Row>, Vec<Skipped>),
        host: String,
        command: String,
        date: String,
    ) -> Self {
        let (ours, reference, machines) = (row(&rows, EACH), row(&rows, REFERENCE), plan.machines());
        let is_ladder = plan.table == Table::Ladder;
        Self {
            host,
            payload_bytes: PAYLOAD_BYTES,
            rounds: plan.rounds,
            seconds: plan.measured.as_secs_f64(),
            quick: plan.is_quick,
            command,
            date,
            ratios_to_etcd: ratios(&rows),
            goals: goals(&rows),
            ladder: if is_ladder { concurrency_rows(ours, reference, &plan.shares) } else { Vec::new() },
            reads: read_rows(ours, reference, &machines),
            rivals: bft_rows(&rows, &machines),
            shares: plan.shares.clone(),
            table: plan.table,
            rows,
            skipped,
        }
    }

    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut words = match self.table {
            Table::Systems => self.describe_systems() + "\n" + &tables::rivals(self),
            Table::Ladder => tables::ladder(self),
            Table::Reads => tables::reads(self),
        };
        for skipped in &self.skipped {
            words += &format!("not run: {}: {}\n", skipped.name, skipped.reason);
        }
        words.trim_end().to_owned()
    }

    fn describe_systems(&self) -> String {
        let mut words = format!(
            "{:<20} {:>7} {:>10} {:>12} {:>12} {:>12}  switched off\n",
            "system", "members", "ops/s", "one, p50 ms", "70 %, p99 ms", "failover ms"
        );
        for row in &self.rows {
            words += &format!(
                "{:<20} {:>7} {:>10.0} {:>12.2} {:>12.1} {:>12}  {}\n",
                row.name,
                row.members,
                row.ops_per_s.unwrap_or_default(),
                row.one_in_flight_ms.p50,
                row.at_70_percent_ms.p99,
                row.failover_ms.map_or_else(|| "-".to_owned(), |ms| format!("{ms:.0}")),
                row.switched_off.join(", ")
            );
        }
        let ratios = self.ratios_to_etcd;
        let describe = |name: &str, value: Option<f64>| {
            value.map_or_else(String::new, |value| format!("  {name} {value:.2}"))
        };
        for goal in &self.goals {
            let found = format!("{} ({})", goal.to_text(goal.measured), goal.allowed());
            words += &format!("{:<58} {found:<24} {}\n", goal.what, goal.verdict());
        }
        words += "four byzantine replicas by etcd with three members:";
        words += &describe("signed each", ratios.signed_each);
        words += &describe("envelope of 50", ratios.envelope_50);
        words += &describe("p50 of one in flight", ratios.p50_one_in_flight);
        words += &describe("p99 at 70 %", ratios.p99_at_70_percent);
        words += &describe("failover", ratios.failover);
        words
    }
}
