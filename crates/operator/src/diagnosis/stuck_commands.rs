//! Diagnoses commands and queries that hang the application or end its process, for `status`,
//! `doctor` and `reject`.

use crate::advice::{is_running, member_in};
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::common::home_dir::HomeDir;
use outvote::{CommitteeFile, NodeDir};
use outvote_node::{CommandName, CommandRecords, CommandStage};
use std::collections::BTreeMap;

const QUERY_FIX: &str = "restart the replica, which does not repeat the query. Correct the application, \
    because a client can send the query again";
const INEXACT_FIX: &str = "start the replica. If it ends again, `outvote doctor` names the exact command and \
    shows how to reject it";

/// What became of a command on the other replicas. Each finding needs `f + 1` replicas, so that
/// liars cannot cause it.
pub(crate) enum Outcome {
    Rejected,
    Executed,
    Unknown,
}

impl Outcome {
    pub(crate) fn of(report: &ClusterStatus, id: &str, block: u64) -> Self {
        let f = report.f;
        let has_rejected = |replica: &&MemberStatus| replica.execution.rejected.iter().any(|one| one == id);
        let (rejecting, others): (Vec<_>, Vec<_>) = report.replicas.iter().partition(has_rejected);
        if rejecting.len() > f {
            Self::Rejected
        } else if others.iter().filter(|replica| replica.executed >= block).count() > f {
            Self::Executed
        } else {
            Self::Unknown
        }
    }
}

/// Adds what only the replica directories on this machine show: the command during which a process
/// ended, and the author that a private application's replica does not tell clients.
pub(crate) fn add_local_records(report: &mut ClusterStatus, home_dir: &HomeDir, file: &CommitteeFile) {
    let is_replica = NodeDir::new(home_dir.path()).config().is_file();
    for home in if is_replica { vec![home_dir.path().to_owned()] } else { home_dir.homes() } {
        let unfinished = CommandRecords::read(&home).ok().and_then(|records| records.unfinished());
        let Some((stage, command)) = unfinished else { continue };
        let Some(replica) = member_in(&home, file).and_then(|id| report.replicas.get_mut(id)) else {
            continue;
        };
        let stalled = replica.execution.stalled.as_mut().and_then(|stall| stall.command.as_mut());
        if let Some(stalled) = stalled.filter(|stalled| stalled.id == command.id) {
            *stalled = command;
        } else if !replica.reachable && is_running(&home) == Some(false) {
            replica.execution.stalled = None;
            replica.ended = Some((stage, command));
        }
    }
}

/// Returns a description and a remedy for each command or query that keeps replicas from running.
pub(crate) fn problems(report: &ClusterStatus) -> Vec<(String, String)> {
    let mut by_fix: BTreeMap<String, BTreeMap<String, Vec<String>>> = BTreeMap::new();
    for replica in &report.replicas {
        if let Some((what, fix)) = problem(replica, report) {
            by_fix.entry(fix).or_default().entry(what).or_default().push(replica.id.to_string());
        }
    }
    let line = |(what, ids): (String, Vec<String>)| format!("{what} (replicas: {})", ids.join(", "));
    let lines = |found: BTreeMap<_, _>| found.into_iter().map(line).collect::<Vec<_>>().join("; ");
    by_fix.into_iter().map(|(fix, found)| (lines(found), fix)).collect()
}

fn problem(replica: &MemberStatus, report: &ClusterStatus) -> Option<(String, String)> {
    if let Some(stall) = &replica.execution.stalled {
        let Some(command) = stall.command.as_ref().filter(|command| is_well_formed(command)) else {
            return Some(("the application is stuck in a query".into(), QUERY_FIX.into()));
        };
        return Some((format!("the application is stuck in {command}"), fix(command, report)));
    }
    let (stage, command) = replica.ended.as_ref()?;
    let is_executed = matches!(Outcome::of(report, &command.id, command.block), Outcome::Executed);
    if is_executed && *stage != CommandStage::Stalled {
        // A process that is killed under load is often in the middle of a harmless command.
        return None;
    }
    let fix = if *stage == CommandStage::StartedOrLater { INEXACT_FIX.into() } else { fix(command, report) };
    Some((format!("the process {}", stage.describe_exit(command)), fix))
}

/// Checks the printed parts of a command's name, because a liar may have sent it.
fn is_well_formed(command: &CommandName) -> bool {
    let is_key = |author: &String| author.len() == 64 && author.bytes().all(|byte| byte.is_ascii_hexdigit());
    CommandName::block_in(&command.id) == Some(command.block) && command.author.iter().all(is_key)
}

fn fix(command: &CommandName, report: &ClusterStatus) -> String {
    let reject =
        format!("stop the replica, run `outvote reject {}` with its --home, and start it", command.id);
    match Outcome::of(report, &command.id, command.block) {
        Outcome::Rejected => format!("other operators have rejected this command. To do the same, {reject}"),
        Outcome::Executed => {
            "other replicas have executed this command, so do not reject it. Let it run, and \
            check this replica's program version, memory and disk"
                .into()
        }
        Outcome::Unknown => format!(
            "if the command never finishes, or ends the process at every start, install a corrected program \
             on all replicas, and keep its logic's name with `Logic::named`. To continue without new code, \
             every operator must {reject}"
        ),
    }
}
