//! Checks the cluster as a whole: which replicas respond, lag behind, have a different state or
//! were caught lying.

use super::Finding;
use super::connections::{check_connections, report_unreachable};
use crate::advice::{StoppedReplicas, voteless_hint};
use crate::commands::{evidence, status};
use crate::common::address::public_demo_warning;
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::common::evidence_report::VerifiedProof;
use crate::common::following::FETCH_ADVICE;
use crate::common::history_report;
use crate::common::logic_report;
use crate::common::rules_report::RulesReport;
use crate::common::time_format::{describe_clock_offsets, describe_wrong_clock, future_date_warning};
use crate::common::upgrade_report;
use crate::fork::{Divergence, Fork};
use crate::membership::{self, Obstacle};
use crate::rejoining::approval_warning;
use outvote::CommitteeFile;
use outvote::health::{QuorumStatus, Votes};
use outvote_node::demo_directory;
use outvote_node::replica_list;
use outvote_node::status::Forgery;
use outvote_types::Mode;
use std::path::Path;

/// A replica that lags by more than this many blocks is reported.
const LAG_MAX: u64 = 256;

/// The advice while there is no quorum. Nobody can tell from here whether the disks of the offline
/// replicas are intact.
const KEEP_DATA: &str = "Until then, the cluster commits no writes. Keep every replica directory, because \
    the latest writes may be stored only on replicas that are offline";

/// The way out if the quorum does not come back.
const START_SUCCESSOR: &str = "continue in a successor cluster: one owner stops their replica and runs `outvote \
    restore --successor`, or adds a backup's directory to that command on a new machine. Lost replicas cannot \
    rejoin without a quorum";

/// Runs all cluster checks on the replicas' status report.
pub(super) fn examine(
    file: &CommitteeFile,
    report: &ClusterStatus,
    home: &Path,
    stopped: &StoppedReplicas,
    findings: &mut Vec<Finding>,
) {
    if let Some(message) = public_demo_warning(file) {
        let fix = "unless this is a test cluster, stop it and create a new one with `outvote gather`";
        findings.push(Finding::fail("committee", message, fix));
    }
    findings.push(trust(report));
    if membership::is_unreachable(report) && !report.demo && report.upgrade().is_none() {
        let fix = format!(
            "check this machine's network connection, and that the replicas are running. {FETCH_ADVICE}"
        );
        findings.push(Finding::fail("members", "none of the replicas in the committee file responds", fix));
    }
    let replicas = &report.replicas;
    let top = report.confirmed_maximum(|replica| replica.executed);
    for replica in replicas.iter().filter(|replica| replica.version_mismatch.is_none()) {
        findings.push(match replica.reachable {
            true => check_replica(replica, top, report),
            false => report_unreachable(replica, report, stopped),
        });
    }
    findings.extend(replicas.iter().filter_map(|replica| check_connections(replica, replicas)));
    findings.extend(replicas.iter().filter_map(check_duplicate_process));
    match Fork::detect(report) {
        Some(split) => {
            let fix = Fork::fix(report.demo, home);
            findings.push(Finding::fail("histories", split.to_text(), fix));
        }
        None => findings.extend([quorum(report, home), super::states::examine(report)]),
    }
    findings.extend(report.proven_lies().map(|(liar, proof)| report_liar(liar, proof, report)));
    findings.extend(replicas.iter().filter_map(|replica| report_forgeries(replica, report)));
    findings.extend(super::budgets::examine(report));
    logic(report, findings);
    rules(report, findings);
    findings.extend(history_report::describe(report).map(|message| Finding::pass("history", message)));
    findings.extend(replicas.iter().filter(|replica| replica.is_forgetting_late).map(report_late_forgetting));
    changes(report, findings);
    clocks(report, replicas, findings);
    findings.extend(future_date_warning(report).map(|message| {
        Finding::fail(
            "dates",
            message,
            "keep the clocks synchronized with NTP. The timestamps correct themselves over time, and \
             the data and its order are not affected",
        )
    }));
}

/// Reports what another failure would mean, any pending membership changes, and any conflicting
/// ones.
fn changes(report: &ClusterStatus, findings: &mut Vec<Finding>) {
    let fix = "restart or replace the replicas that are not voting, while the others still have a quorum";
    findings
        .extend(membership::next_failure(report).map(|message| Finding::note("next failure", message, fix)));
    findings.extend(report.changes.iter().map(|change| {
        let message = membership::describe_change(change, report);
        let remedy = Obstacle::of(change).map(|obstacle| obstacle.remedy).filter(|remedy| !remedy.is_empty());
        match (remedy.or_else(|| approval_warning(change)), membership::is_agreed(change)) {
            (Some(remedy), true) => Finding::fail("members", message, remedy),
            (Some(remedy), false) => Finding::note("members", message, remedy),
            (None, true) => {
                Finding::note("members", message, "wait for the change to take effect automatically")
            }
            (None, false) => Finding::note(
                "members",
                message,
                "ask the other operators to approve the change, which expires a week after it was proposed",
            ),
        }
    }));
    findings.extend(report.forks.iter().map(|fork| {
        let fix = "call the other operators and compare the output of `outvote committee show` on each \
             machine. Then find out who controls the keys that signed both changes";
        Finding::fail("members", membership::describe_fork(fork), fix)
    }));
}

/// Reports the application's named logic, and the machines that must act during an upgrade.
fn logic(report: &ClusterStatus, findings: &mut Vec<Finding>) {
    let Some(logic) = report.logic() else { return };
    let Some(action) = &logic.action else {
        return findings.push(Finding::pass("logic", logic_report::describe(&logic)));
    };
    let (found, fix) = logic_report::describe_action(action, report);
    let finding = if action.pauses_writes() { Finding::fail } else { Finding::note };
    findings.push(finding("logic", found, fix));
}

/// Reports the application's rules version, and each replica that holds up the next one.
fn rules(report: &ClusterStatus, findings: &mut Vec<Finding>) {
    let Some(rules) = RulesReport::of(report) else { return };
    findings.push(Finding::pass("rules", rules.to_text()));
    let fix = "its operator must install the newer program and start the replica. The switch happens at \
         the latest a week after a quorum was upgraded, and a replica with an older program then stops";
    findings.extend(rules.obstacles(report).into_iter().map(|message| Finding::note("rules", message, fix)));
}

/// Reports which faults the cluster tolerates. An even number of federated replicas gets a note,
/// because one fewer would tolerate as many.
fn trust(report: &ClusterStatus) -> Finding {
    let fault_tolerance = status::fault_tolerance(report);
    let n = report.n;
    if report.mode == Mode::Federated && n.is_multiple_of(2) {
        let message = format!(
            "{fault_tolerance}. A cluster of {} would tolerate as many failures",
            n.saturating_sub(1)
        );
        return Finding::note(
            "trust",
            message,
            "use an odd number of replicas: remove one with `outvote committee remove`, or add one \
             with `outvote gather --invite`",
        );
    }
    Finding::pass("trust", fault_tolerance)
}

/// Reports a replica that was proven to have lied.
fn report_liar(liar: u16, proof: &VerifiedProof, report: &ClusterStatus) -> Finding {
    let meanwhile = if report.mode == Mode::Federated {
        "Stop it now, because a crash-tolerant cluster cannot outvote a liar"
    } else {
        "Until you act, the other replicas outvote it"
    };
    Finding::fail(
        format!("replica {liar}"),
        format!("caught lying: {} ({})", proof.rule, evidence::position(proof, report.epoch)),
        format!(
            "find out who controls this replica. `outvote evidence show` prints the proof. \
             {meanwhile}. To remove it, {}",
            voteless_hint(liar, report)
        ),
    )
}

fn report_late_forgetting(replica: &MemberStatus) -> Finding {
    let message = format!("replica {} is late in erasing old history (`limits.forget_after`)", replica.id);
    let fix = "keep a quorum with the same state online for a few minutes, and leave room on that replica's \
         disk for a copy of data/state.redb. If this lasts, see docs/limitations.md#erasing-history";
    Finding::note("history", message, fix)
}

/// X6: reports the forged requests that a replica has found.
fn report_forgeries(replica: &MemberStatus, report: &ClusterStatus) -> Option<Finding> {
    let Forgery { block, epoch, leader, .. } = *replica.forgeries.first()?;
    let mut message = format!(
        "replica {} reports a forged request in block {block}, proposed by replica {leader}",
        replica.id
    );
    if epoch != report.epoch {
        message += &format!(" of the earlier committee of epoch {epoch}");
    }
    if replica.forgeries.len() > 1 {
        message += ". It reports more in other blocks";
    }
    let fix = "this report is not proven, so the reporting replica may itself be lying. If it is yours, or if \
         you trust its operator, the cluster has more liars than it tolerates, and they can write in any \
         user's name. In that case, continue without them in a successor cluster (`outvote restore \
         --successor`), from a backup that is older than that block. To dismiss the report, its operator \
         stops the replica and deletes data/audit.json";
    Some(Finding::fail("signatures", message, fix))
}

/// Checks whether a quorum of replicas can vote, as far as this machine can tell.
fn quorum(report: &ClusterStatus, home: &Path) -> Finding {
    // M18: replicas of another release are running, so none of the remedies below applies.
    if let Some(upgrade) = report.upgrade() {
        let (found, fix) = upgrade_report::describe(&upgrade, report);
        return Finding::fail("upgrade", found, fix);
    }
    let votes = report.votes();
    let Some(shortage) = votes.shortage() else {
        let Votes { n, needed, voting, reachable_by_peers, .. } = votes;
        let message = match reachable_by_peers {
            0 => format!("{voting} of {n} replicas {}, and {needed} are needed", votes.condition()),
            _ => format!(
                "{voting} of {n} replicas {} as seen from this machine, and they can reach {reachable_by_peers} \
                 more. A quorum needs {needed}",
                votes.condition()
            ),
        };
        return Finding::pass("quorum", message);
    };
    if votes.quorum_status() == QuorumStatus::Unknown {
        return Finding::unchecked(
            "quorum",
            shortage,
            format!(
                "run `outvote doctor` on one of the machines that this machine cannot reach. If they are gone \
                 for good, {START_SUCCESSOR}"
            ),
        );
    }
    let fix = match (votes.lost > votes.spare(), report.demo) {
        (false, _) if votes.wrong_clocks > 0 => {
            format!(
                "correct the wrong clocks with NTP, and start replicas until a quorum can vote. {KEEP_DATA}"
            )
        }
        (false, false) => format!(
            "start replicas until a quorum is running. {KEEP_DATA}. If too many are gone for good, {START_SUCCESSOR}"
        ),
        (false, true) => format!(
            "start replicas until a quorum is running. `outvote demo` starts all of them, and a \
             replica that was made `mute` counts as offline until you run `outvote traitor ID honest`. \
             {KEEP_DATA}"
        ),
        (true, false) => format!(
            "start the offline replicas, and restore the latest data of each replica that can no \
             longer vote. If that is impossible, the cluster can never commit again, so {START_SUCCESSOR}. \
             Keep the old replica directories, because client/ may contain users' keys"
        ),
        (true, true) => format!(
            "too many replicas can never vote again, so this demo cannot commit any more. To start \
             over, stop the demo and delete its directory, {}. This deletes all of its data and keys",
            demo_directory(home).display()
        ),
    };
    Finding::fail("quorum", shortage, fix)
}

/// Checks a replica that responds.
fn check_replica(replica: &MemberStatus, top: u64, report: &ClusterStatus) -> Finding {
    let subject = format!("replica {}", replica.id);
    let behind = top.saturating_sub(replica.executed);
    let behaviour = replica.behaviour.as_str();
    if replica.is_behind() {
        let message = "the replica missed a membership change, and will vote again once it has caught up";
        let fix = "wait for it to catch up. It copies the missing blocks from current and former members, so \
             start them if they are stopped. If that does not help, check its log";
        return Finding::fail(subject, message, fix);
    }
    if replica.observer {
        let message = "the replica follows the log, but can never vote with this key again. Either its disk lost \
             its persisted voting state, or its key signed conflicting messages (see its log)";
        return Finding::fail(
            subject,
            message,
            format!(
                "if it was started with old or wrong data, restore its latest data. If that is lost, its \
                 owner stops it and runs `outvote restore`. Otherwise {}",
                voteless_hint(replica.id, report)
            ),
        );
    }
    if replica.disk_stuck {
        let message = "the replica's disk is hung: a write has not finished for several seconds, so the replica \
             has stopped voting";
        return Finding::fail(
            subject,
            message,
            "check the disk that contains its data/ directory, and the system log",
        );
    }
    if replica.repairing && Divergence::without_quorum(report).is_none() {
        let message = "the replica's state differs from the quorum's, so it has stopped answering clients and is \
             repairing its state";
        return Finding::fail(
            subject,
            message,
            "wait for the repair to finish. If this happens again, check the machine's memory and disk",
        );
    }
    if !behaviour.is_empty() && behaviour != "honest" {
        let fix = format!(
            "run `outvote traitor {} honest` to stop the lying. If the replica has already lost the \
             right to vote, it does not regain it",
            replica.id
        );
        return Finding::fail(subject, format!("the replica was made to lie: {behaviour}"), fix);
    }
    if behind > LAG_MAX {
        let message = format!("the replica is {behind} blocks behind");
        return Finding::fail(
            subject,
            message,
            "wait for it to catch up. If it does not, check its network and its disk",
        );
    }
    let role = match (replica.leader, replica.sitting_out) {
        (true, _) => "leader",
        (_, true) => "follower (abstaining in this view after a restart)",
        _ => "follower",
    };
    Finding::pass(
        subject,
        format!("{role}, executed up to block {} in view {}", replica.executed, replica.view),
    )
}

/// Reports that a second process with a replica's keys was detected. The later process has already
/// exited, but should never have run.
fn check_duplicate_process(replica: &MemberStatus) -> Option<Finding> {
    let met = &replica.twin_met_by;
    (!met.is_empty()).then(|| {
        let id = replica.id;
        Finding::fail(
            format!("replica {id}: keys"),
            format!("a second process with the keys of replica {id} was detected by {}", replica_list(met)),
            "the process that started later has already exited. Find its directory and delete keys/ \
             there, but keep client/, which may contain users' keys. If you did not start it, the keys \
             were stolen and the thief can vote as this replica: stop the replica, and replace it with \
             `outvote gather --invite --replace ID` on another member's machine. This warning \
             stays until the replica that detected the duplicate restarts",
        )
    })
}

/// Reports clocks that differ from the majority by more than the protocol allows.
fn clocks(report: &ClusterStatus, replicas: &[MemberStatus], findings: &mut Vec<Finding>) {
    if !report.clocks_agree {
        findings.push(Finding::fail(
            "clocks",
            format!(
                "the clocks differ, and no majority agrees on the time ({})",
                describe_clock_offsets(report)
            ),
            "synchronize all clocks with NTP. A replica does not vote for a leader whose clock is far \
             from its own",
        ));
        return;
    }
    if report.n == 1 {
        return findings
            .push(Finding::pass("clocks", "there is only one replica, so there is nothing to compare"));
    }
    // In crash-tolerant mode, a single reading is its own majority.
    let readings = replicas.iter().filter(|replica| replica.clock_ahead_us.is_some()).count();
    let mut right = Vec::new();
    let mut unknown = Vec::new();
    for replica in replicas.iter().filter(|replica| replica.reachable) {
        let id = replica.id.to_string();
        match replica.clock_ahead_us.filter(|_| readings > 1) {
            None => unknown.push(id),
            Some(_) if replica.clock_wrong => findings.push(Finding::fail(
                format!("replica {id}: clock"),
                format!("the clock is {}", describe_wrong_clock(replica)),
                "correct that machine's clock, and keep it synchronized with NTP. You do not need to \
                 restart the replica",
            )),
            Some(_) => right.push(id),
        }
    }
    if !right.is_empty() {
        findings.push(Finding::pass("clocks", format!("the clocks of {} agree", replica_list(&right))));
    }
    if !unknown.is_empty() {
        findings.push(Finding::unchecked(
            "clocks",
            format!("the clock of {} could not be compared with any other", replica_list(&unknown)),
            "check that these machines use NTP",
        ));
    }
}
