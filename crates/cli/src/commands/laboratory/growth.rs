//! `outvote growth`: how throughput, latency, memory and disk grow with members, payload, batch,
//! clients and history.

use super::TempDir;
use super::bench::failure_of;
use crate::connection::multi_thread_runtime;
use crate::failure::Failure;
use crate::output::{Output, note};
use clap::Args;
use outvote_bench::BenchError;
use outvote_bench::growth::{self, Plan, Record, ScalingSeries};
use outvote_operator::cluster_dir::{ClusterDir, ClusterSettings, check_ports};
use outvote_operator::common::stopping::unless_stopped;
use outvote_testkit::cluster::ClusterFiles;
use std::path::PathBuf;
use std::time::Duration;

/// Measures scaling with replicas, payload size, batch size, clients and history, and a replica's
/// catch-up.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote growth --quick --only members,payload\n\
    \x20        outvote growth --only history --operations 10000000 --write docs")]
pub(crate) struct GrowthCommand {
    /// Runs only these series, separated by commas: members, payload, batch, clients, history,
    /// catch-up.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Takes fewer and shorter measurements, which gives rough results in a few minutes.
    #[arg(long)]
    quick: bool,
    /// The duration of each measurement in seconds. Defaults to 10, or 3 with --quick.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: Option<u64>,
    /// The number of operations in the history series. Defaults to 10,000,000, or 100,000 with
    /// --quick.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    operations: Option<u64>,
    /// For catch-up: how many seconds of load the wiped replica misses before it restarts. Defaults
    /// to 300, or 20 with --quick.
    #[arg(long, value_parser = clap::value_parser!(u64).range(3..=86_400))]
    missed: Option<u64>,
    /// For catch-up: the load in operations per second. Defaults to an eighth of the maximum
    /// throughput.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..))]
    rate: Option<u32>,
    /// The first replica's HTTP port. The others use the following ports, and each replica's peer
    /// port is 100 higher.
    #[arg(long, default_value_t = 26_000)]
    port: u16,
    /// The directory in which results are saved, one file per series.
    #[arg(long, value_name = "FOLDER", default_value = "target/growth")]
    record: PathBuf,
    /// Updates `performance.md` and its charts in this directory, using all saved results.
    #[arg(long, value_name = "FOLDER")]
    write: Option<PathBuf>,
}

impl GrowthCommand {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let plan = self.plan()?;
        let dir = TempDir::of("growth");
        let mut number = 0;
        let mut fresh = |replicas: usize| {
            // Delete the previous cluster's files, which are no longer needed.
            let _ = std::fs::remove_dir_all(dir.cluster(number));
            number += 1;
            let cluster = ClusterDir::new(dir.cluster(number));
            let created = cluster.create(ClusterSettings::of(replicas, self.port));
            let created =
                created.and_then(|file| check_ports(&cluster.listen_addresses(None)?).map(|()| file));
            let committee =
                created.map_err(|failure| BenchError::Cluster(format!("cannot be created: {failure}")))?;
            Ok(ClusterFiles { folder: dir.cluster(number), committee })
        };
        let program = std::env::current_exe().map_err(Failure::failed)?;
        let runtime = multi_thread_runtime()?;
        let series = growth::run(&plan, &program, &mut fresh, &self.record, &note);
        let measured = runtime.block_on(unless_stopped(async { series.await.map_err(failure_of) }))?;
        if let Some(docs) = &self.write {
            growth::write(&Record::all(&self.record).map_err(failure_of)?, docs).map_err(failure_of)?;
        }
        output.print(&measured.values().collect::<Vec<_>>(), |_| growth::section(&measured, ""))
    }

    fn plan(&self) -> Result<Plan, Failure> {
        let named = |name: &String| {
            let known: Vec<&str> = ScalingSeries::ALL.iter().map(|series| series.name()).collect();
            ScalingSeries::named(name).ok_or_else(|| {
                Failure::usage(format!("there is no series `{name}`. The series are {}", known.join(", ")))
            })
        };
        let only = self.only.iter().map(named).collect::<Result<Vec<_>, _>>()?;
        let plan = if self.quick { Plan::quick() } else { Plan::full() };
        Ok(Plan {
            series: if self.only.is_empty() { plan.series } else { only },
            measured: self.seconds.map_or(plan.measured, Duration::from_secs),
            operations: self.operations.unwrap_or(plan.operations),
            missed: self.missed.map_or(plan.missed, Duration::from_secs),
            rate: self.rate,
            command: self.command(),
            ..plan
        })
    }

    /// Returns the command that repeats this measurement, without the `--only` option.
    fn command(&self) -> String {
        let mut command_line = "cargo xtask bench growth".to_owned();
        if self.quick {
            command_line += " --quick";
        }
        let numbers = [
            ("seconds", self.seconds),
            ("operations", self.operations),
            ("missed", self.missed),
            ("rate", self.rate.map(u64::from)),
        ];
        for (name, value) in numbers {
            if let Some(value) = value {
                command_line += &format!(" --{name} {value}");
            }
        }
        command_line
    }
}
