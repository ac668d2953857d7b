//! `outvote status`: queries each replica for its own status and prints a table.

use crate::advice::StoppedReplicas;
use crate::blob_status;
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::common::command_advice::with_commands;
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::following;
use crate::common::history_report;
use crate::common::home_dir::HomeDir;
use crate::common::logic_report;
use crate::common::output::Output;
use crate::common::rules_report::RulesReport;
use crate::common::time_format::{describe_clock_offsets, describe_wrong_clock, future_date_warning};
use crate::common::upgrade_report;
use crate::disk_status;
use crate::fork::{Divergence, Fork};
use crate::membership;
use crate::overlay::{Paths, key_in_address};
use crate::stuck_commands;
use clap::Args;
use outvote::NodeDir;
use outvote::client::VersionMismatch;
use outvote::health::{Health, LogicSummary, QuorumStatus, ReleaseSummary};
use outvote_node::backup::Record;
use outvote_node::status::DiskLevel;
use outvote_node::status::LogicStatus;
use outvote_text::escape_name;
use outvote_types::Quorum;
use serde::Serialize;
use serde_json::Value;

/// The arguments of `outvote status`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote status --home ./ada --output json")]
pub struct Status {
    #[command(flatten)]
    home_dir: HomeDir,
}

impl Status {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let (latest, mut report) = runtime()?.block_on(following::survey_and_save(&self.home_dir))?;
        let paths = Paths::of(&NodeDir::new(self.home_dir.path()), &latest.file, &report);
        membership::add_replacements(&mut report, &latest.lineage);
        stuck_commands::add_local_records(&mut report, &self.home_dir, &latest.file);
        let stopped =
            StoppedReplicas::find(self.home_dir.path(), self.home_dir.homes(), &latest.file, &report);
        let backup = Record::of(&NodeDir::new(self.home_dir.path())).last;
        let failure = super::backup::daily_failure(&NodeDir::new(self.home_dir.path()));
        let failure = failure.as_deref().map(with_commands);
        let json = JsonOutput {
            cluster: &report,
            health: report.survey().health(),
            rules: RulesReport::of(&report),
            logic: report.logic(),
            upgrade: report.upgrade(),
            paths: paths.as_ref().map(Paths::to_json),
            backup: backup.as_ref().map(|last| serde_json::to_value(last).unwrap_or_default()),
            backup_failure: failure.as_deref(),
        };
        // A `Value` prints its fields in alphabetical order.
        let json = serde_json::to_value(json).map_err(Failure::failed)?;
        let backup = backup.map(|last| format!("\n{}", super::backup::describe(&last))).unwrap_or_default();
        let failure = failure.map(|error| format!("\nthe daily backup failed: {error}")).unwrap_or_default();
        output.print(&json, |_| to_text(&report, paths.as_ref(), &stopped) + &backup + &failure)
    }
}

/// The cluster's status, and what only this machine's replica directory shows.
#[derive(Serialize)]
struct JsonOutput<'a> {
    #[serde(flatten)]
    cluster: &'a ClusterStatus,
    health: Health,
    #[serde(skip_serializing_if = "Option::is_none")]
    rules: Option<RulesReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    logic: Option<LogicSummary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    upgrade: Option<ReleaseSummary>,
    #[serde(flatten)]
    paths: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    backup: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    backup_failure: Option<&'a str>,
}

/// Describes the faults that the reported cluster tolerates in its mode.
pub(crate) fn fault_tolerance(report: &ClusterStatus) -> String {
    Quorum::of(report.mode, report.n).map(|quorum| quorum.to_string()).unwrap_or_default()
}

/// Shortens a key address to the width of its column.
fn short_address(address: &str) -> String {
    match address.get(..7).filter(|_| key_in_address(address).is_some()) {
        Some(start) => format!("{start}...outvote.alt"),
        None => address.into(),
    }
}

fn to_text(report: &ClusterStatus, paths: Option<&Paths>, stopped: &StoppedReplicas) -> String {
    let cluster = report.cluster.as_str();
    let mut text =
        format!("cluster {}: {}\n", cluster.get(..16).unwrap_or_default(), fault_tolerance(report));
    text.push_str(&(report.describe_health() + "\n"));
    text.extend(report.logic().map(|logic| logic_report::describe(&logic) + "\n"));
    text.extend(RulesReport::of(report).map(|rules| rules.to_text() + "\n"));
    text.extend(history_report::describe(report).map(|history| history + "\n"));
    text.push('\n');
    text.push_str("id  role      pid       view  committed  executed  behaviour        address                machine\n");
    for replica in &report.replicas {
        let role = match (replica.reachable, replica.leader) {
            (true, _) if replica.disk.level == DiskLevel::Full => "disk full",
            (true, true) => "leader",
            (true, _) if replica.is_behind() => "syncing",
            (true, _) if replica.logic.as_ref().is_some_and(LogicStatus::is_waiting) => "waiting",
            (true, _) if replica.observer => "observer",
            (true, _) if replica.repairing => "repairing",
            (true, _) if replica.disk_stuck => "disk hung",
            (true, _) if replica.sitting_out => "abstains",
            (true, _) => "follower",
            _ if replica.version_mismatch == Some(VersionMismatch::Older) => "older",
            _ if replica.version_mismatch == Some(VersionMismatch::Newer) => "newer",
            // Other replicas can reach this replica, but this client cannot.
            _ if !replica.reached_by.is_empty() => "no route",
            _ => "offline",
        };
        // The process ID is unknown if the replica did not respond.
        let pid = if replica.pid > 0 { replica.pid.to_string() } else { "-".into() };
        let row = format!(
            "{:<3} {role:<9} {pid:<9} {:<5} {:<10} {:<9} {:<16} {:<22} {}",
            replica.id,
            replica.view,
            replica.committed,
            replica.executed,
            replica.behaviour,
            short_address(&replica.address),
            escape_name(&replica.name),
        );
        text.push_str(row.trim_end());
        text.push('\n');
    }
    let paths =
        paths.and_then(|paths| Some(format!("paths from replica {} {}", paths.own, paths.to_text()?)));
    for warning in paths.into_iter().chain(warnings(report, stopped)) {
        text.push_str(&format!("\n{warning}"));
    }
    text
}

/// Returns warnings to print below the table, about problems that it hides or does not show.
fn warnings(report: &ClusterStatus, stopped: &StoppedReplicas) -> Vec<String> {
    let mut warnings = Vec::new();
    let votes = report.votes();
    let shortage = || {
        votes.shortage().map(|shortage| match votes.quorum_status() {
            QuorumStatus::Lost => {
                format!("{shortage}, so no writes can be committed. Run `outvote doctor` for details")
            }
            _ => format!("{shortage}. Run `outvote doctor` for details"),
        })
    };
    let split =
        Fork::detect(report).map(|split| format!("{}. Run `outvote doctor` for details", split.to_text()));
    let states =
        Divergence::without_quorum(report).filter(|_| split.is_none()).map(|sides| sides.diagnosis());
    let stuck = stuck_commands::problems(report).into_iter().map(|(problem, _)| problem);
    warnings
        .extend(stuck.chain(states).map(|problem| format!("{problem}. Run `outvote doctor` for the remedy")));
    let upgrade = report.upgrade().map(|upgrade| upgrade_report::describe(&upgrade, report));
    match upgrade {
        // The votes of another release cannot be counted from here.
        Some((found, fix)) => warnings.extend(split.into_iter().chain([format!("{found}: {fix}")])),
        None => warnings.extend(split.or_else(shortage)),
    }
    warnings.extend(membership::warnings(report, stopped));
    let action = report.logic().and_then(|logic| logic.action);
    warnings.extend(
        action
            .map(|action| logic_report::describe_action(&action, report))
            .map(|(found, fix)| format!("{found}: {fix}")),
    );
    warnings.extend(RulesReport::of(report).iter().flat_map(|rules| rules.obstacles(report)));
    warnings.extend(disk_status::warnings(report));
    warnings.extend(blob_status::warnings(report));
    warnings.extend(
        report
            .replicas
            .iter()
            .filter(|replica| replica.clock_wrong)
            .map(|replica| format!("replica {}: its clock is {}", replica.id, describe_wrong_clock(replica))),
    );
    if !report.clocks_agree {
        warnings.push(format!(
            "the replicas' clocks differ, and no majority agrees on the time ({}). Run `outvote \
             doctor` for details",
            describe_clock_offsets(report)
        ));
    }
    warnings.extend(future_date_warning(report));
    warnings.extend(report.replicas.iter().filter_map(|replica| {
        let other = Some(&replica.other_cluster).filter(|name| !name.is_empty())?;
        Some(format!(
            "replica {} belongs to another cluster ({other}), because its committee file differs from \
             this one. Run `outvote doctor` for details",
            replica.id
        ))
    }));
    let has_twin = |replica: &&MemberStatus| !replica.twin_met_by.is_empty();
    warnings.extend(report.replicas.iter().filter(has_twin).map(|replica| {
        format!(
            "replica {}: a second process with its keys was detected. Run `outvote doctor` for details",
            replica.id
        )
    }));
    warnings.extend(report.proven_lies().map(|(liar, evidence)| {
        format!(
            "replica {liar} was caught lying: {} ({})",
            evidence.rule,
            super::evidence::position(evidence, report.epoch)
        )
    }));
    warnings
}
