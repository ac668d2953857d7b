//! What the replicas' reports say of the members and their changes, as far as no liar made it up.

use outvote::Committee;
use serde_json::Value;

/// Entries of a list that are looked at in each report.
const LISTED_MAX: usize = 256;

/// Adds to the joined report what `reports`, one for each member, say of this committee.
pub(crate) fn add(joined: &mut Value, committee: &Committee, reports: &[Option<Value>], f: usize) {
    let name = committee.config_digest().to_hex();
    let present: Vec<&Value> =
        reports.iter().flatten().filter(|report| report["committee"] == name).collect();
    let mut entered = Vec::new();
    for (id, replica) in joined["replicas"].as_array_mut().into_iter().flatten().enumerate() {
        let own = reports.get(id).and_then(Option::as_ref).unwrap_or(&Value::Null);
        // A program that knows no changes says nothing.
        let standing = own["standing"]
            .as_str()
            .map(|said| if said == "member" && own["committee"] == name { "member" } else { "behind" });
        entered.extend((standing == Some("member")).then_some(id));
        replica["standing"] = standing.into();
        let mut since: Vec<u64> =
            present.iter().filter_map(|report| report["replicas"][id]["away_since_us"].as_u64()).collect();
        since.sort_unstable();
        let is_away = replica["reachable"] != true;
        replica["away_since_us"] = since.get(f).copied().filter(|_| is_away).into();
    }
    joined["entered"] = entered.into();
    joined["changes"] = backed(&present, "changes", "id", f).into();
    joined["forks"] = backed(&present, "forks", "epoch", f).into();
    joined["committee"] = name.into();
}

/// The entries of a list that more than `f` reports have. Of their versions the `f` with the most
/// approvals may be boasts.
fn backed(reports: &[&Value], list: &str, key: &str, f: usize) -> Vec<Value> {
    let lists = reports.iter().filter_map(|report| report[list].as_array());
    let lists: Vec<&[Value]> = lists.map(|all| &all[..all.len().min(LISTED_MAX)]).collect();
    let mut found: Vec<Value> = Vec::new();
    for entry in lists.iter().copied().flatten() {
        if found.iter().any(|known| known[key] == entry[key]) {
            continue;
        }
        let mut versions: Vec<&Value> =
            lists.iter().filter_map(|all| all.iter().find(|other| other[key] == entry[key])).collect();
        versions.sort_by_key(|version| std::cmp::Reverse(version["approved_by"].as_array().map(Vec::len)));
        found.extend(versions.get(f).copied().cloned());
    }
    found
}
