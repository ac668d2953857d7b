//! `outvote attack`: measures how much attacks slow down honest users.

use super::TempDir;
use super::bench::failure_of;
use crate::connection::multi_thread_runtime;
use crate::failure::Failure;
use crate::files;
use crate::output::{Output, note};
use clap::Args;
use outvote_bench::BenchError;
use outvote_bench::attack::{self, AttackReport, GoalResult, Plan, crowd, page, rows};
use outvote_operator::cluster_dir::{ClusterDir, ClusterSettings, check_ports};
use outvote_operator::common::stopping::unless_stopped;
use outvote_testkit::cluster::ClusterFiles;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Measures how much each attack slows down honest users, compared with a baseline, on real
/// processes.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote attack --list\n\
     \x20        outvote attack --quick --only mute,flood,F-L03\n\
     \x20        outvote attack --write report --record target/nightly/attack.json   (runs all attacks and \
     writes the report)")]
pub(crate) struct Attack {
    /// Lists the attacks and the share of throughput that must survive each, without running them.
    #[arg(long)]
    list: bool,
    /// Runs only these attacks: a comma-separated list of names or fault IDs from --list.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// The duration of each attack in seconds. Defaults to 6, or 60 for attacks that must be
    /// detected (3 and 10 with --quick).
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: Option<u64>,
    /// How many times to alternate between baseline and attack. Defaults to 2, or 1 with --quick.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=100))]
    rounds: Option<u64>,
    /// Runs one short round of each attack, which gives rough results in a few minutes.
    #[arg(long)]
    quick: bool,
    /// The honest users' load in operations per second. Defaults to half of the cluster's capacity.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..))]
    rate: Option<u32>,
    /// The number of replicas.
    #[arg(long, default_value_t = 4)]
    replicas: usize,
    /// The first replica's HTTP port. The others use the following ports, and each replica's peer
    /// port is 100 higher.
    #[arg(long, default_value_t = 25_000)]
    port: u16,
    /// Writes the report `attacks.md` and its charts into this directory.
    #[arg(long, value_name = "DIR")]
    write: Option<PathBuf>,
    /// Writes each attack's result to this file as JSON.
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// Runs this process as a group of attacking clients, which is started and paused through
    /// standard input.
    #[arg(long, hide = true, requires = "committee")]
    crowd: Option<String>,
    /// The committee file of the cluster that `--crowd` attacks.
    #[arg(long, hide = true)]
    committee: Option<PathBuf>,
}

impl Attack {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        if let Some(name) = &self.crowd
            && let Some(committee) = &self.committee
        {
            let file = outvote_node::load_committee(committee)?;
            return multi_thread_runtime()?.block_on(crowd::serve(name, file)).map_err(failure_of);
        }
        let plan = self.plan()?;
        if self.list {
            return output.print(&to_json_value(&plan), |_| to_text(&plan));
        }
        // Create the output directories first, so that a bad path fails before hours of
        // measurement.
        for dir in
            [self.write.as_deref(), self.record.as_deref().and_then(Path::parent)].into_iter().flatten()
        {
            fs::create_dir_all(dir).map_err(|error| files::cannot("create", dir, &error))?;
        }
        let report = self.measure(&plan)?;
        output.print(&report, AttackReport::to_text)?;
        if let Some(path) = &self.record {
            write_record(path, &report)?;
        }
        if let Some(dir) = &self.write {
            page::write(&report, dir).map_err(failure_of)?;
        }
        let missed = report.rows.iter().filter(|row| row.verdict == GoalResult::Failed).count();
        if missed > 0 {
            return Err(Failure::failed(format!(
                "the cluster missed its goal in {missed} of {} attacks",
                report.rows.len()
            )));
        }
        Ok(())
    }

    fn plan(&self) -> Result<Plan, Failure> {
        let rows = rows::select(&self.only).map_err(|name| {
            Failure::usage(format!(
                "there is no attack `{name}`. Run `outvote attack --list` to see all attacks"
            ))
        })?;
        let (baseline, attack, long_attack, after) = if self.quick { (2, 3, 10, 2) } else { (5, 6, 60, 5) };
        let seconds = |given: Option<u64>, usual| Duration::from_secs(given.unwrap_or(usual));
        let rounds = self.rounds.unwrap_or(if self.quick { 1 } else { 2 });
        Ok(Plan {
            rows,
            rounds: usize::try_from(rounds).unwrap_or(1),
            baseline: Duration::from_secs(baseline).min(seconds(self.seconds, baseline)),
            attack: seconds(self.seconds, attack),
            long_attack: seconds(self.seconds, long_attack),
            after: Duration::from_secs(after),
            saturated: !self.quick,
            rate: self.rate.map(f64::from),
            quick: self.quick,
            command: command_line(),
        })
    }

    fn measure(&self, plan: &Plan) -> Result<AttackReport, Failure> {
        let dir = TempDir::of("attack");
        let mut number = 0;
        let mut fresh = || {
            // Delete the previous cluster's files, which are no longer needed.
            let _ = std::fs::remove_dir_all(dir.cluster(number));
            number += 1;
            let cluster = ClusterDir::new(dir.cluster(number));
            let created = cluster
                .create(ClusterSettings { demo: true, ..ClusterSettings::of(self.replicas, self.port) });
            let created =
                created.and_then(|file| check_ports(&cluster.listen_addresses(None)?).map(|()| file));
            let committee =
                created.map_err(|failure| BenchError::Cluster(format!("cannot be created: {failure}")))?;
            Ok(ClusterFiles { folder: dir.cluster(number), committee })
        };
        let program = std::env::current_exe().map_err(Failure::failed)?;
        let attacks = attack::run(plan, &program, &mut fresh, &note);
        multi_thread_runtime()?.block_on(unless_stopped(async { attacks.await.map_err(failure_of) }))
    }
}

/// Returns this program's command line, so that readers of the report can reproduce it.
fn command_line() -> String {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    format!("outvote {}", arguments.join(" "))
}

fn to_json_value(plan: &Plan) -> Value {
    json!({"attacks": plan.rows.iter().map(listed).collect::<Vec<_>>()})
}

fn listed(row: &rows::AttackScenario) -> Value {
    json!({
        "name": row.name, "row": row.ids.first(), "ids": row.ids, "about": row.does, "goal": row.goal.kept,
    })
}

fn to_text(plan: &Plan) -> String {
    let line = |row: &rows::AttackScenario| {
        let goal = format!("{:.0} %", row.goal.kept * 100.0);
        format!("{:<12} {:<16} {goal:>5}  {}", rows::fault_numbers(row.ids), row.name, row.does)
    };
    let head = "row      attack            kept  what the attackers do".to_string();
    std::iter::once(head).chain(plan.rows.iter().map(line)).collect::<Vec<_>>().join("\n")
}

fn write_record(path: &Path, report: &AttackReport) -> Result<(), Failure> {
    let text = serde_json::to_string_pretty(&report.record()).map_err(Failure::failed)?;
    std::fs::write(path, text + "\n").map_err(Failure::failed)
}
