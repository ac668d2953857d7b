//! Describes a status report's membership information in plain words: offline replicas, the effect
//! of another failure, and pending membership changes.

use crate::advice::{StoppedReplicas, replacement_hint, voteless_hint};
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::common::following::FETCH_ADVICE;
use crate::common::time_format::day;
use crate::hooks::Hooks;
use crate::rejoining::approval_warning;
use outvote::health::QuorumStatus;
use outvote_node::status::{ChangeStatus, ForkStatus};
use outvote_text::{escape, escape_name};
use outvote_util::clock::{DAY_US, now_us};
use outvote_util::words::format_duration;
use std::path::Path;

/// How many digits of a change ID are displayed for users to type.
const SHORT_DIGITS: usize = 8;

/// Shortens a change ID for display.
pub(crate) fn short(id: &str) -> String {
    id.chars().filter(char::is_ascii_hexdigit).take(SHORT_DIGITS).collect()
}

/// Formats a replica's name, such as `replica 3 (dee's machine)`.
pub(crate) fn replica_label(replica: &MemberStatus) -> String {
    match replica.name.as_str() {
        "" => format!("replica {}", replica.id),
        name => format!("replica {} ({}'s machine)", replica.id, escape_name(name)),
    }
}

/// Returns true if neither this machine nor any other replica can reach the replica.
pub(crate) fn is_offline(replica: &MemberStatus) -> bool {
    !replica.reachable && replica.reached_by.is_empty() && replica.version_mismatch.is_none()
}

/// Describes how long a replica has been offline, if its peers report that. An example is `has been
/// away for 3 days, since 2027-01-04`.
pub(crate) fn offline_text(replica: &MemberStatus) -> Option<String> {
    let since = replica.away_since_us?;
    let long = now_us().saturating_sub(since);
    let date = if long > DAY_US { format!(", since {}", day(since)) } else { String::new() };
    Some(format!("has been offline for {}{date}", format_duration(long)))
}

/// Describes the effect of another failure, if a vote is missing but a quorum remains.
pub(crate) fn next_failure(report: &ClusterStatus) -> Option<String> {
    let votes = report.votes();
    let voting = votes.voting + votes.reachable_by_peers;
    let spare = voting.checked_sub(votes.needed).filter(|_| voting < votes.n)?;
    Some(match spare {
        0 => "if one more replica fails, the cluster cannot commit writes or replace a member until a \
             replica comes back"
            .into(),
        _ => format!("the cluster keeps working, and can tolerate {spare} more offline"),
    })
}

/// Returns advice for the operator of a former member, to follow before shutting it down or
/// deleting its directory.
pub(crate) fn retirement_advice(hooks: &dyn Hooks, home: &Path) -> String {
    format!(
        "{}. Keep this replica running while `outvote status` reports missing blobs (uploaded files), \
         because it may hold their last copies. Destroy every backup of keys/consensus.key, because that \
         key can still sign for its old committee",
        hooks.retirement_advice(home)
    )
}

/// Returns true if no replica responds at the addresses in the local committee file.
pub(crate) fn is_unreachable(report: &ClusterStatus) -> bool {
    report.replicas.iter().all(|replica| !replica.reachable)
}

/// The reason why a change, or one of its new machines, waits.
pub(crate) struct Obstacle {
    pub(crate) reason: String,
    /// Empty if the obstacle goes away without help.
    pub(crate) remedy: String,
}

impl Obstacle {
    /// Before a change is agreed, only the obstacles of its new machines are known.
    pub(crate) fn of(change: &ChangeStatus) -> Option<Self> {
        let read = |reason: &str, remedy: &str| Self {
            reason: escape(reason).into_owned(),
            remedy: escape(remedy).into_owned(),
        };
        let newcomers = change
            .come
            .iter()
            .map(|new| read(&new.waits_for, &new.remedy))
            .filter(|obstacle| !obstacle.reason.is_empty());
        let own = is_agreed(change).then(|| read(&change.waits_for, &change.remedy));
        own.or_else(|| newcomers.min_by_key(|obstacle| obstacle.remedy.is_empty()))
    }
}

/// Returns true if a quorum has approved this change.
pub(crate) fn is_agreed(change: &ChangeStatus) -> bool {
    !change.waits_for.is_empty()
}

/// Describes an open change: what it does, who has approved it, and why it waits.
pub(crate) fn describe_change(change: &ChangeStatus, report: &ClusterStatus) -> String {
    let among = |ids: &[u16]| -> Vec<String> {
        report.replicas.iter().filter(|one| ids.contains(&one.id)).map(replica_label).collect()
    };
    let mut parts: Vec<String> =
        among(&change.leave).iter().map(|replica| format!("{replica} leaves")).collect();
    parts.extend(change.come.iter().map(|new| {
        let name = escape_name(&new.name);
        let owner = if name.is_empty() { String::new() } else { format!("{name}'s machine at ") };
        format!("{owner}{} joins (code {})", escape(&new.address), escape(&new.code))
    }));
    if change.mode != report.mode {
        parts.push(format!("the mode becomes {}", change.mode.name()));
    }
    let id = short(&change.id.to_hex());
    let approvers = among(&change.approved_by);
    let reason = Obstacle::of(change).map(|obstacle| match change.copied_percent {
        percent @ 1..100 if obstacle.reason.ends_with("copying the state") => {
            format!("{} ({percent} %)", obstacle.reason)
        }
        _ => obstacle.reason,
    });
    let state = match reason {
        Some(reason) if is_agreed(change) => {
            format!("It is approved, but has not taken effect yet: {reason}")
        }
        reason => format!(
            "It has {} of the {} approvals that it needs: `outvote committee approve {id}`{}",
            approvers.len(),
            report.quorum,
            reason.map(|reason| format!(". Meanwhile, {reason}")).unwrap_or_default()
        ),
    };
    let approved =
        if approvers.is_empty() { String::new() } else { format!(" Approved by {}.", approvers.join(", ")) };
    format!("change {id}: {}.{approved} {state}", parts.join(", "))
}

/// Like `describe_change`, followed by the remedy if an operator has to act.
pub(crate) fn describe_change_with_fix(change: &ChangeStatus, report: &ClusterStatus) -> String {
    let remedy = Obstacle::of(change).map(|obstacle| obstacle.remedy).filter(|remedy| !remedy.is_empty());
    let remedy = remedy.or_else(|| approval_warning(change));
    let remedy = remedy.map(|remedy| format!("\n  what to do: {remedy}")).unwrap_or_default();
    format!("{}{remedy}", describe_change(change, report))
}

/// H20: describes a fork in which one epoch has two different final blocks.
pub(crate) fn describe_fork(fork: &ForkStatus) -> String {
    let signers: Vec<String> = fork.signed_both.iter().map(u16::to_string).collect();
    format!(
        "two conflicting membership changes were committed in epoch {} (that is, by the same committee), \
         so more replicas lied than the cluster tolerates. {}",
        fork.epoch,
        if signers.is_empty() {
            "The replicas disagree about who signed both".to_owned()
        } else {
            format!("Replicas {} signed both", signers.join(" and "))
        }
    )
}

/// Adds to each replica's entry the time at which it took the place of another one, if it did.
pub(crate) fn add_replacements(report: &mut ClusterStatus, lineage: &outvote_crypto::CommitteeChain) {
    for (replica, member) in report.replicas.iter_mut().zip(lineage.present().members.iter()) {
        replica.replaced_at_us = outvote_node::replacement_time(lineage, member).map(|time| time.0);
    }
}

/// Reports a recent replacement, because the members may have approved it without their operators.
fn replacement_text(replica: &MemberStatus) -> Option<String> {
    let age_us = now_us().saturating_sub(replica.replaced_at_us?);
    let label = replica_label(replica);
    let age = format_duration(age_us);
    (age_us < 7 * DAY_US)
        .then(|| format!("{label} got new keys {age} ago, because it was restored or replaced"))
}

/// Returns all membership remarks for `outvote status`.
pub(crate) fn warnings(report: &ClusterStatus, stopped: &StoppedReplicas) -> Vec<String> {
    let mut warnings = Vec::new();
    let can_change = report.votes().quorum_status() == QuorumStatus::Available;
    for replica in &report.replicas {
        if let Some(hint) = stopped.hint(replica) {
            let label = replica_label(replica);
            warnings.push(format!("{label} is offline, because it is not running on this machine: {hint}"));
            continue;
        }
        let (found, when) = match offline_text(replica) {
            Some(offline_text) if is_offline(replica) => (offline_text, "If it will not come back"),
            None if is_offline(replica) && can_change => ("is offline".into(), "If it will not come back"),
            _ if replica.observer => {
                let has_lied = report.evidence.iter().any(|proof| proof.accused == Some(replica.id));
                let when = if has_lied {
                    "Because it has lied"
                } else {
                    "Unless its owner stops it and runs `outvote restore`"
                };
                ("can no longer vote".into(), when)
            }
            _ => continue,
        };
        let fix = if can_change {
            let hint = if replica.observer { voteless_hint } else { replacement_hint };
            format!(". {when}, {}", hint(replica.id, report))
        } else {
            String::new()
        };
        warnings.push(format!("{} {found}{fix}", replica_label(replica)));
    }
    warnings.extend(report.replicas.iter().filter_map(replacement_text));
    warnings.extend(next_failure(report));
    if is_unreachable(report) && !report.demo && report.upgrade().is_none() {
        warnings.push(format!("no replica responds. {FETCH_ADVICE}"));
    }
    warnings.extend(report.changes.iter().map(|change| describe_change_with_fix(change, report)));
    warnings.extend(report.forks.iter().map(describe_fork));
    warnings
}
