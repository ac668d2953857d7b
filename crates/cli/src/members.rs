//! What a report says of the members, in a friend's words: who is away, what the next failure would
//! mean, and which changes are open.

use crate::home_folder::HomeFolder;
use crate::time_words::{DAY_US, day, now_us, span};
use crate::votes::{VoteSupply, Votes};
use outvote_chat::terminal::{escape, escape_name};
use outvote_command::identities::Identities;
use serde_json::Value;
use std::path::Path;

/// Digits of a change that people type.
const SHORT_DIGITS: usize = 8;

/// The entries of a list in a report.
pub(crate) fn list<'a>(report: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    report[name].as_array().into_iter().flatten()
}

/// As much of a change's identity as finds it.
pub(crate) fn short(id: &str) -> String {
    id.chars().filter(char::is_ascii_hexdigit).take(SHORT_DIGITS).collect()
}

/// Such as `replica 3 (dee's machine)`.
pub(crate) fn called(replica: &Value) -> String {
    match replica["name"].as_str().filter(|name| !name.is_empty()) {
        Some(name) => format!("replica {} ({}'s machine)", replica["id"], escape_name(name)),
        None => format!("replica {}", replica["id"]),
    }
}

/// Whether neither this machine nor another member reaches it.
pub(crate) fn is_away(replica: &Value) -> bool {
    replica["reachable"] != true && list(replica, "reached_by").next().is_none()
}

/// Such as `has been away for 3 days, since 2027-01-04`, if the others say so.
pub(crate) fn absence(replica: &Value) -> Option<String> {
    let since = replica["away_since_us"].as_u64()?;
    let long = now_us().saturating_sub(since);
    let date = if long > DAY_US { format!(", since {}", day(since)) } else { String::new() };
    Some(format!("has been away for {}{date}", span(long)))
}

/// What gives a member's place to a new machine.
pub(crate) fn replacing(id: &Value) -> String {
    format!("`outvote committee replace {id} NEW.json` gives its place to a new home (docs/members.md)")
}

/// What the next failure would mean, while a vote is missing and the others go on.
pub(crate) fn next_failure(report: &Value) -> Option<String> {
    let votes = Votes::count(report);
    let voting = votes.there + votes.hidden;
    let spare = voting.checked_sub(votes.needed).filter(|_| voting < votes.n)?;
    Some(match spare {
        0 => {
            "if one more machine fails, nothing is agreed on and no member can be replaced until one is back"
                .into()
        }
        _ => format!("the others go on, also if {spare} more of them should fail"),
    })
}

/// What the owner of a former member must know before switching it off or deleting its directory.
pub(crate) fn retirement_advice(home: &Path) -> String {
    let names = Identities::of(&HomeFolder { home: home.into() }).names();
    let names: Vec<String> = names.iter().map(|name| escape_name(name).to_string()).collect();
    let directory = if names.is_empty() {
        "Its directory holds no chat keys, and can be deleted afterwards".into()
    } else {
        format!(
            "Keep its directory: client/ holds the chat keys of {}, and `outvote chat` still works with it. Without those keys, each \
             name and its encrypted rooms are lost, unless you first link another device (`outvote chat devices add`) or save a \
             recovery code (`outvote chat devices code`)",
            names.join(", ")
        )
    };
    format!(
        "{BROWSER_KEYS}. Stop it after that, once `outvote status` shows that the current members are running. {directory}. Destroy \
         every backup of keys/consensus.key, because that key can still sign for its old committee"
    )
}

/// Browsers store keys by web address, so they lose access when that address stops answering.
pub(crate) const BROWSER_KEYS: &str = "Anyone who uses the web app at this machine's address loses their name and rooms when it \
    stops, unless they first link a device at another machine or save a recovery code";

/// Whether no member answers at the addresses that are known here.
pub(crate) fn is_out_of_reach(report: &Value) -> bool {
    list(report, "replicas").all(|replica| replica["reachable"] != true)
}

/// An open change: what it does, and what it waits for.
pub(crate) fn change_in_words(change: &Value, report: &Value) -> String {
    let text = |of: &Value, name: &str| escape(of[name].as_str().unwrap_or_default()).into_owned();
    let leaving = list(report, "replicas").filter(|one| list(change, "leave").any(|id| *id == one["id"]));
    let mut parts: Vec<String> = leaving.map(|replica| format!("{} leaves", called(replica))).collect();
    let comes = |new: &Value| format!("{} comes (code {})", text(new, "address"), text(new, "code"));
    parts.extend(list(change, "come").map(comes));
    if change["mode"] != report["mode"] {
        parts.push(format!("the mode becomes {}", text(change, "mode")));
    }
    let (id, waits_for) = (short(&text(change, "id")), text(change, "waits_for"));
    let state = match (waits_for.is_empty(), change["copied_percent"].as_u64()) {
        (true, _) => format!(
            "{} of the {} members that it takes have said yes: `outvote committee approve {id}`",
            list(change, "approved_by").count(),
            report["quorum"]
        ),
        (false, Some(percent @ 1..100)) => format!("It is agreed, and waits: {waits_for} ({percent} %)"),
        (false, _) => format!("It is agreed, and waits: {waits_for}"),
    };
    format!("change {id}: {}. {state}", parts.join(", "))
}

/// H20: two borders of one epoch.
pub(crate) fn fork_in_words(fork: &Value) -> String {
    let signers: Vec<String> = list(fork, "signed_both").map(Value::to_string).collect();
    format!(
        "two different changes are proven for epoch {}: more of its keys lie than can be outvoted. Its members {} signed both",
        fork["epoch"],
        signers.join(" and ")
    )
}

/// All of it, a line each.
pub(crate) fn remarks(report: &Value) -> Vec<String> {
    let mut remarks = Vec::new();
    let can_change = Votes::count(report).supply() == VoteSupply::Enough;
    for replica in list(report, "replicas") {
        let (found, when) = match absence(replica) {
            Some(absence) if is_away(replica) => (absence, "If it is gone for good"),
            None if is_away(replica) && can_change => ("is away".into(), "If it is gone for good"),
            _ if replica["observer"] == true => {
                ("has lost its vote".into(), "Unless its own latest disk comes back")
            }
            _ => continue,
        };
        let cure =
            if can_change { format!(". {when}, {}", replacing(&replica["id"])) } else { String::new() };
        remarks.push(format!("{} {found}{cure}", called(replica)));
    }
    remarks.extend(next_failure(report));
    remarks.extend(list(report, "changes").map(|change| change_in_words(change, report)));
    remarks.extend(list(report, "forks").map(fork_in_words));
    remarks
}
