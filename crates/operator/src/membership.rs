//! Describes a status report's membership information in plain words: offline replicas, the effect
//! of another failure, and pending membership changes.

use crate::advice::{StoppedReplicas, replacement_hint};
use crate::common::following::FETCH_ADVICE;
use crate::common::time_format::{DAY_US, day, format_duration, now_us};
use crate::hooks::Hooks;
use crate::votes::{QuorumStatus, Votes};
use outvote_text::{escape, escape_name};
use serde_json::Value;
use std::path::Path;

/// How many digits of a change ID are displayed for users to type.
const SHORT_DIGITS: usize = 8;

/// Iterates over the array field `name` of a report. A missing field counts as empty.
pub(crate) fn list<'a>(report: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    report[name].as_array().into_iter().flatten()
}

/// Shortens a change ID for display.
pub(crate) fn short(id: &str) -> String {
    id.chars().filter(char::is_ascii_hexdigit).take(SHORT_DIGITS).collect()
}

/// Formats a replica's name, such as `replica 3 (dee's machine)`.
pub(crate) fn replica_label(replica: &Value) -> String {
    match replica["name"].as_str().filter(|name| !name.is_empty()) {
        Some(name) => format!("replica {} ({}'s machine)", replica["id"], escape_name(name)),
        None => format!("replica {}", replica["id"]),
    }
}

/// Returns true if neither this machine nor any other replica can reach the replica.
pub(crate) fn is_offline(replica: &Value) -> bool {
    replica["reachable"] != true && list(replica, "reached_by").next().is_none()
}

/// Describes how long a replica has been offline, if its peers report that. An example is `has been
/// away for 3 days, since 2027-01-04`.
pub(crate) fn offline_text(replica: &Value) -> Option<String> {
    let since = replica["away_since_us"].as_u64()?;
    let long = now_us().saturating_sub(since);
    let date = if long > DAY_US { format!(", since {}", day(since)) } else { String::new() };
    Some(format!("has been offline for {}{date}", format_duration(long)))
}

/// Describes the effect of another failure, if a vote is missing but a quorum remains.
pub(crate) fn next_failure(report: &Value) -> Option<String> {
    let votes = Votes::count(report);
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
pub(crate) fn is_unreachable(report: &Value) -> bool {
    list(report, "replicas").all(|replica| replica["reachable"] != true)
}

fn text(of: &Value, name: &str) -> String {
    escape(of[name].as_str().unwrap_or_default()).into_owned()
}

/// The reason why a change, or one of its new machines, waits.
pub(crate) struct Obstacle {
    pub(crate) reason: String,
    /// Empty if the obstacle goes away without help.
    pub(crate) remedy: String,
}

impl Obstacle {
    /// Before a change is agreed, only the obstacles of its new machines are known.
    pub(crate) fn of(change: &Value) -> Option<Self> {
        let read = |entry: &Value| Self { reason: text(entry, "waits_for"), remedy: text(entry, "remedy") };
        let newcomers = list(change, "come").map(read).filter(|obstacle| !obstacle.reason.is_empty());
        let own = Some(read(change)).filter(|_| is_agreed(change));
        own.or_else(|| newcomers.min_by_key(|obstacle| obstacle.remedy.is_empty()))
    }
}

/// Returns true if a quorum has approved this change.
pub(crate) fn is_agreed(change: &Value) -> bool {
    !text(change, "waits_for").is_empty()
}

/// Describes an open change: what it does, who has approved it, and why it waits.
pub(crate) fn describe_change(change: &Value, report: &Value) -> String {
    let among = |name: &'static str| {
        list(report, "replicas")
            .filter(move |one| list(change, name).any(|id| *id == one["id"]))
            .map(replica_label)
    };
    let mut parts: Vec<String> = among("leave").map(|replica| format!("{replica} leaves")).collect();
    parts.extend(list(change, "come").map(|new| {
        let name = escape_name(new["name"].as_str().unwrap_or_default());
        let owner = if name.is_empty() { String::new() } else { format!("{name}'s machine at ") };
        format!("{owner}{} joins (code {})", text(new, "address"), text(new, "code"))
    }));
    if change["mode"] != report["mode"] {
        parts.push(format!("the mode becomes {}", text(change, "mode")));
    }
    let (id, approvers) = (short(&text(change, "id")), among("approved_by").collect::<Vec<_>>());
    let reason = Obstacle::of(change).map(|obstacle| match change["copied_percent"].as_u64() {
        Some(percent @ 1..100) if obstacle.reason.ends_with("copying the state") => {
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
            report["quorum"],
            reason.map(|reason| format!(". Meanwhile, {reason}")).unwrap_or_default()
        ),
    };
    let approved =
        if approvers.is_empty() { String::new() } else { format!(" Approved by {}.", approvers.join(", ")) };
    format!("change {id}: {}.{approved} {state}", parts.join(", "))
}

/// Like `describe_change`, followed by the remedy if an operator has to act.
pub(crate) fn describe_change_with_fix(change: &Value, report: &Value) -> String {
    let remedy = Obstacle::of(change).map(|obstacle| obstacle.remedy).filter(|remedy| !remedy.is_empty());
    let remedy = remedy.map(|remedy| format!("\n  what to do: {remedy}")).unwrap_or_default();
    format!("{}{remedy}", describe_change(change, report))
}

/// H20: describes a fork in which one epoch has two different final blocks.
pub(crate) fn describe_fork(fork: &Value) -> String {
    let signers: Vec<String> = list(fork, "signed_both").map(Value::to_string).collect();
    format!(
        "two conflicting membership changes were committed in epoch {} (that is, by the same committee), \
         so more replicas lied than the cluster tolerates. Replicas {} signed both",
        fork["epoch"],
        signers.join(" and ")
    )
}

/// Adds to each replica's entry the time at which it took the place of another one, if it did.
pub(crate) fn add_replacements(report: &mut Value, lineage: &outvote_crypto::CommitteeChain) {
    let replicas = report["replicas"].as_array_mut().into_iter().flatten();
    for (replica, member) in replicas.zip(lineage.present().members.iter()) {
        replica["replaced_at_us"] = outvote_node::replacement_time(lineage, member).map(|time| time.0).into();
    }
}

/// Reports a recent replacement, because the members may have approved it without their operators.
fn replacement_text(replica: &Value) -> Option<String> {
    let age_us = now_us().saturating_sub(replica["replaced_at_us"].as_u64()?);
    let (label, age) = (replica_label(replica), format_duration(age_us));
    (age_us < 7 * DAY_US)
        .then(|| format!("{label} got new keys {age} ago, because it was restored or replaced"))
}

/// Returns all membership remarks for `outvote status`.
pub(crate) fn warnings(report: &Value, stopped: &StoppedReplicas) -> Vec<String> {
    let mut warnings = Vec::new();
    let can_change = Votes::count(report).quorum_status() == QuorumStatus::Available;
    for replica in list(report, "replicas") {
        if let Some(hint) = stopped.hint(replica) {
            let label = replica_label(replica);
            warnings.push(format!("{label} is offline, because it is not running on this machine: {hint}"));
            continue;
        }
        let (found, when) = match offline_text(replica) {
            Some(offline_text) if is_offline(replica) => (offline_text, "If it will not come back"),
            None if is_offline(replica) && can_change => ("is offline".into(), "If it will not come back"),
            _ if replica["observer"] == true => {
                let has_lied = list(report, "evidence").any(|proof| proof["accused"] == replica["id"]);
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
            format!(". {when}, {}", replacement_hint(&replica["id"], report))
        } else {
            String::new()
        };
        warnings.push(format!("{} {found}{fix}", replica_label(replica)));
    }
    warnings.extend(list(report, "replicas").filter_map(replacement_text));
    warnings.extend(next_failure(report));
    if is_unreachable(report) && report["demo"] != true {
        warnings.push(format!("no replica responds. {FETCH_ADVICE}"));
    }
    warnings.extend(list(report, "changes").map(|change| describe_change_with_fix(change, report)));
    warnings.extend(list(report, "forks").map(describe_fork));
    warnings
}
