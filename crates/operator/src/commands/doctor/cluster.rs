//! Checks the cluster as a whole: which replicas respond, lag behind, have a different state or
//! were caught lying.

use super::Finding;
use crate::commands::{evidence, status};
use crate::members::{self, Obstacle, list, replacing};
use crate::split::{Sides, Split};
use crate::votes::{VoteSupply, Votes};
use outvote::CommitteeFile;
use outvote_command::address::open_demo;
use outvote_command::cluster_report;
use outvote_command::following::FETCH_ADVICE;
use outvote_command::time_words::{clocks_apart, wrong_clock, wrong_date};
use outvote_node::demo_folder;
use outvote_types::Mode;
use serde_json::Value;
use std::path::Path;

/// A replica that lags by more than this many blocks is reported.
const LAG_MAX: u64 = 256;

/// Runs all cluster checks on the replicas' status report.
pub(super) fn examine(file: &CommitteeFile, report: &Value, home: &Path, findings: &mut Vec<Finding>) {
    if let Some(found) = open_demo(file) {
        let cure = "unless this is a trial, stop, and make another with `outvote committee create`";
        findings.push(Finding::ill("committee", found, cure));
    }
    findings.push(trust(report));
    if members::is_out_of_reach(report) && report["demo"] != true {
        let cure = format!("check this machine's network and that the replicas run. {FETCH_ADVICE}");
        findings.push(Finding::ill("members", "none of the members that are known here answers", cure));
    }
    let replicas: Vec<Value> = report["replicas"].as_array().cloned().unwrap_or_default();
    let top = cluster_report::furthest(report, "executed");
    for replica in &replicas {
        findings.push(one(replica, top, Votes::count(report).supply() == VoteSupply::Enough));
    }
    findings.extend(replicas.iter().filter_map(|replica| cut_off(replica, &replicas)));
    findings.extend(replicas.iter().filter_map(runs_twice));
    match Split::found(report) {
        Some(split) => {
            let cure = Split::cure(report["demo"] == true, home);
            findings.push(Finding::ill("histories", split.in_words(), cure));
        }
        None => findings.extend([quorum(report, home), divergence(report)]),
    }
    findings.extend(report["evidence"].as_array().into_iter().flatten().map(|proof| caught(proof, report)));
    changes(report, findings);
    clocks(report, &replicas, findings);
    findings.extend(wrong_date(report).map(|found| {
        Finding::note("dates", found, "keep the clocks right (NTP); this ends by itself, and neither the messages nor their order are touched")
    }));
}

/// Reports what another failure would mean, any pending membership changes, and any conflicting
/// ones.
fn changes(report: &Value, findings: &mut Vec<Finding>) {
    let cure = "bring back or replace what is named here, while the others run";
    findings.extend(members::next_failure(report).map(|found| Finding::note("next failure", found, cure)));
    findings.extend(list(report, "changes").map(|change| {
        let found = members::change_in_words(change, report);
        let remedy = Obstacle::of(change).map(|obstacle| obstacle.remedy).filter(|remedy| !remedy.is_empty());
        match (remedy, members::is_agreed(change)) {
            (Some(remedy), true) => Finding::ill("members", found, remedy),
            (Some(remedy), false) => Finding::note("members", found, remedy),
            (None, true) => Finding::note("members", found, "wait; the change takes effect by itself"),
            (None, false) => Finding::note(
                "members",
                found,
                "ask the other operators to approve it; it expires a week after it was proposed",
            ),
        }
    }));
    findings.extend(list(report, "forks").map(|fork| {
        let cure = "compare by telephone what `outvote committee show` prints on each member's machine, and find those keys";
        Finding::ill("members", members::fork_in_words(fork), cure)
    }));
}

/// Reports which faults the cluster tolerates. An even number of federated replicas gets a note,
/// because one fewer would tolerate as many.
fn trust(report: &Value) -> Finding {
    let (survives, n) = (status::survives(report), report["n"].as_u64().unwrap_or(0));
    if report["mode"] == Mode::Federated.name() && n.is_multiple_of(2) {
        let found = format!("{survives}. With {} as many may be away", n.saturating_sub(1));
        return Finding::note(
            "trust",
            found,
            "have an odd number of replicas: one fewer, or one more (`outvote committee remove`, `add`)",
        );
    }
    Finding::well("trust", survives)
}

/// Reports a replica that was proven to have lied.
fn caught(proof: &Value, report: &Value) -> Finding {
    let meanwhile = if report["mode"] == Mode::Federated.name() {
        "Nobody outvotes it meanwhile: stop it"
    } else {
        "The others outvote it meanwhile"
    };
    Finding::ill(
        format!("replica {}", proof["accused"]),
        format!(
            "it was caught: {} ({})",
            proof["rule"].as_str().unwrap_or_default(),
            evidence::position(proof, &report["epoch"])
        ),
        format!(
            "find out who controls it; `outvote evidence show` prints the proof. {meanwhile}; {}",
            replacing(&proof["accused"])
        ),
    )
}

/// Checks whether a quorum of replicas can vote, as far as this machine can tell.
fn quorum(report: &Value, home: &Path) -> Finding {
    let votes = Votes::count(report);
    let Some(shortage) = votes.shortage() else {
        let Votes { n, needed, there, hidden, .. } = votes;
        let found = match hidden {
            0 => format!("{there} of {n} replicas {}, {needed} are needed", votes.condition()),
            _ => format!(
                "{there} of {n} replicas {} here, and these reach {hidden} more; {needed} are needed",
                votes.condition()
            ),
        };
        return Finding::well("quorum", found);
    };
    if votes.supply() == VoteSupply::Unknown {
        return Finding::note(
            "quorum",
            shortage,
            "run `outvote doctor` on one of the machines that are not reached from here",
        );
    }
    let cure = match (votes.lost > votes.spare(), report["demo"] == true) {
        (false, _) if votes.mistimed > 0 => {
            "set the clocks that are named here (NTP), and start replicas until a quorum votes; nothing is lost meanwhile".into()
        }
        (false, false) => "start replicas until a quorum runs; nothing is lost meanwhile".into(),
        (false, true) => "start replicas until a quorum runs (`outvote demo` starts all; one that was told to be `mute` is away until \
             `outvote traitor ID honest`); nothing is lost meanwhile"
            .into(),
        (true, false) => "start those that are away, and give each that only follows its own latest disk back; where that cannot be \
             done, nothing more is ever agreed on: save what there is to read, and make a new cluster. Keep the old \
             replica directories, whose client/ holds the keys to read encrypted rooms"
            .into(),
        (true, true) => format!(
            "lost votes do not come back, and nothing is agreed on any more: to start over, stop the demo and delete its folder, {}. This \
             deletes all of its messages, names and keys",
            demo_folder(home).display()
        ),
    };
    Finding::ill("quorum", shortage, cure)
}

/// The advice for a replica whose address has changed.
const NEW_ADDRESS: &str = "its owner runs `outvote committee address HOST:PORT`";

/// Explains why a replica is missing: it is unreachable, or belongs to another cluster.
fn absent(about: String, replica: &Value, can_change: bool) -> Finding {
    let [address, other] =
        ["address", "other_cluster"].map(|field| replica[field].as_str().unwrap_or_default());
    if other.is_empty() {
        let reached_by: Vec<String> =
            replica["reached_by"].as_array().into_iter().flatten().map(|id| id.to_string()).collect();
        if !reached_by.is_empty() {
            let found = format!(
                "this machine has no link to {address}, though replica {} has",
                reached_by.join(" and ")
            );
            let cure =
                format!("a firewall stands between the two, or its address has changed: then {NEW_ADDRESS}");
            return Finding::ill(about, found, cure);
        }
        let mut cure = format!("start it, or see its log; if its address has changed, {NEW_ADDRESS}");
        // A replacement needs a quorum.
        if can_change {
            cure += &format!(". If it is gone for good, {}", replacing(&replica["id"]));
        }
        let since = members::absence(replica).map(|since| format!(", and {since}")).unwrap_or_default();
        return Finding::ill(about, format!("it does not answer at {address}{since}"), cure);
    }
    Finding::ill(
        about,
        format!("it belongs to another cluster, {other}: its committee file and the one here differ"),
        "compare the lines `cluster` of all members' files: a member that has another one than the rest installs theirs as \
         config/committee.toml, and restarts",
    )
}

fn one(replica: &Value, top: u64, can_change: bool) -> Finding {
    let about = format!("replica {}", replica["id"]);
    let behind = top.saturating_sub(replica["executed"].as_u64().unwrap_or(0));
    let behaviour = replica["behaviour"].as_str().unwrap_or_default();
    if replica["reachable"] != true {
        return absent(about, replica, can_change);
    }
    if replica["standing"] == "behind" {
        let found = "it has missed a change of the members, and votes once it has copied what it lacks";
        return Finding::ill(about, found, "wait; if it stays so, see its log");
    }
    if replica["observer"] == true {
        let found = "it follows, and may never vote with its key again: its disk lost promises that it made, or the key signed \
             what excludes each other (see its log)";
        return Finding::ill(
            about,
            found,
            format!(
                "put its own latest disk back if it was a mix-up; otherwise {}",
                replacing(&replica["id"])
            ),
        );
    }
    if replica["disk_stuck"] == true {
        let found =
            "its disk hangs: a write has not come to its end for seconds, and it votes for nothing new";
        return Finding::ill(
            about,
            found,
            "check the disk or the volume under its data/, and the system's log",
        );
    }
    if replica["repairing"] == true {
        let found = "its state was outvoted; it stopped answering and repairs itself";
        return Finding::ill(about, found, "wait; if it comes again, check its memory and its disk");
    }
    if !behaviour.is_empty() && behaviour != "honest" {
        let cure = format!(
            "`outvote traitor {} honest` ends the lie; if it has cost the replica its vote, that does not come back",
            replica["id"]
        );
        return Finding::ill(about, format!("it was told to lie: {behaviour}"), cure);
    }
    if behind > LAG_MAX {
        let found = format!("it is {behind} blocks behind");
        return Finding::ill(
            about,
            found,
            "wait while it catches up; if it does not, check its network and its disk",
        );
    }
    let role = match (replica["leader"] == true, replica["sitting_out"] == true) {
        (true, _) => "it leads",
        (_, true) => "it follows, and sits this view out after its restart",
        _ => "it follows",
    };
    Finding::well(
        about,
        format!("{role}, executed up to {} in view {}", replica["executed"], replica["view"]),
    )
}

/// Reports peers that this machine can reach but `replica` cannot, which indicates a network
/// problem between them.
fn cut_off(replica: &Value, all: &[Value]) -> Option<Finding> {
    let answers = |id: &&Value| all.iter().any(|other| other["id"] == **id && other["reachable"] == true);
    let missed: Vec<&Value> = replica["cannot_reach"].as_array()?.iter().filter(answers).collect();
    let names: Vec<String> = missed.iter().map(|id| id.to_string()).collect();
    (!names.is_empty()).then(|| {
        let id = &replica["id"];
        Finding::ill(
            format!("replica {id}: links"),
            format!("replica {id} has no link to replica {}, though this machine has", names.join(" and ")),
            "their logs say why. Either an address is wrong (its owner corrects it with `outvote committee address HOST:PORT`), or a \
             firewall blocks at least one direction: in each pair, the replica with the lower number connects",
        )
    })
}

/// Reports that a second process with a replica's keys was detected. The later process has already
/// exited, but should never have run.
fn runs_twice(replica: &Value) -> Option<Finding> {
    let met: Vec<String> = replica["twin_met_by"].as_array()?.iter().map(|id| id.to_string()).collect();
    (!met.is_empty()).then(|| {
        let id = &replica["id"];
        Finding::ill(
            format!("replica {id}: keys"),
            format!("a second process with the keys of replica {id} was met by replica {}", met.join(" and ")),
            "the one that was started later has ended by itself. Find it, and delete keys/ in the duplicate directory (keep its client/, which may hold chat keys); if it was not started here, \
             the keys were copied, and the thief can vote in its name: stop the replica, and give it new keys with \
             `outvote committee replace`. The replica that met it says so until its next start",
        )
    })
}

/// Checks that replicas at the same block have the same state digest.
fn divergence(report: &Value) -> Finding {
    let Some(sides) = Sides::found(report) else {
        return Finding::well("state", "no two replicas differ at the same place");
    };
    Finding::ill(
        "state",
        format!("at {} the replicas differ: {}", sides.executed, sides.in_words()),
        "the smaller side lies or is damaged and repairs itself; if it does not, compare their versions and disks",
    )
}

/// Reports clocks that differ from the majority by more than the protocol allows.
fn clocks(report: &Value, replicas: &[Value], findings: &mut Vec<Finding>) {
    if report["clocks_agree"] == false {
        findings.push(Finding::ill(
            "clocks",
            format!("they differ, and no majority agrees on the time ({})", clocks_apart(report)),
            "have NTP set the clocks of all these machines: replicas vote for no block of a leader whose clock is far from their own",
        ));
        return;
    }
    let (mut right, mut unknown) = (Vec::new(), Vec::new());
    for replica in replicas.iter().filter(|replica| replica["reachable"] == true) {
        let id = replica["id"].to_string();
        match replica["clock_ahead_us"].as_i64() {
            None => unknown.push(id),
            Some(_) if replica["clock_wrong"] == true => findings.push(Finding::ill(
                format!("replica {id}: clock"),
                format!("it is {}", wrong_clock(replica)),
                "set the clock of its machine, and have NTP keep it; the replica needs no restart",
            )),
            Some(_) => right.push(id),
        }
    }
    if !right.is_empty() {
        findings.push(Finding::well("clocks", format!("those of replica {} agree", right.join(" and "))));
    }
    if !unknown.is_empty() {
        findings.push(Finding::note(
            "clocks",
            format!("that of replica {} was compared with no other", unknown.join(" and ")),
            "see that each of these machines keeps its time (NTP); versions before this one do not tell it",
        ));
    }
}
