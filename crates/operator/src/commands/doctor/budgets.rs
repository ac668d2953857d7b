//! Names the replicas and accounts that have used up a budget for rejected requests (P17, P20).

use super::Finding;
use crate::common::cluster_status::ClusterStatus;
use outvote_node::status::BudgetOwner;
use std::collections::BTreeMap;

const CHECK_REPLICA: &str = "ask that replica's operator whether it runs an unmodified program with a correct clock. \
    If it keeps doing this, replace it (see docs/members.md)";

/// Reports each used-up budget once, with the replicas that say so.
pub(super) fn examine(report: &ClusterStatus) -> Vec<Finding> {
    let mut witnesses: BTreeMap<(BudgetOwner, &str), Vec<String>> = BTreeMap::new();
    for replica in &report.replicas {
        // A name comes from a replica that may be lying, so it must not reach the terminal as it
        // is.
        let is_plain = |name: &str| name.len() <= 8 && name.bytes().all(|byte| byte.is_ascii_hexdigit());
        for budget in replica.used_up_budgets.iter().filter(|budget| is_plain(&budget.name)) {
            let known = witnesses.entry((budget.owner, &budget.name)).or_default();
            let id = replica.id.to_string();
            known.extend((!known.contains(&id)).then_some(id));
        }
    }
    let describe = |((owner, name), ids): ((BudgetOwner, &str), Vec<String>)| {
        let (problem, fix) = explain(owner, name)?;
        let noun = if ids.len() == 1 { "replica" } else { "replicas" };
        let message = format!("{problem}, according to {noun} {}", ids.join(", "));
        // One replica's word proves nothing, and clients cannot harm the cluster in this way.
        let is_certain_liar = owner == BudgetOwner::Leader && ids.len() > report.f;
        Some(if is_certain_liar { Finding::fail } else { Finding::note }("budgets", message, fix))
    };
    witnesses.into_iter().filter_map(describe).collect()
}

fn explain(owner: BudgetOwner, name: &str) -> Option<(String, &'static str)> {
    Some(match owner {
        BudgetOwner::Leader => (
            format!("replica {name} has used up its disk budget by proposing junk as the leader"),
            CHECK_REPLICA,
        ),
        BudgetOwner::Forwarder => (
            format!("replica {name} has used up its disk budget by forwarding junk to the leader"),
            CHECK_REPLICA,
        ),
        BudgetOwner::Account => (
            format!("the account of the key {name}... has used up its budget for rejected requests"),
            "fix or remove that user's program. Its requests wait until the budget has recovered",
        ),
        BudgetOwner::Strangers => (
            String::from("keys without an account have used up their shared budget for rejected requests"),
            "no action is needed for existing users. A new user without an invitation may have to wait",
        ),
        BudgetOwner::Replays => (
            String::from("repeated requests have used up their shared budget"),
            "no action is needed, because new requests are not affected",
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::cluster_status::MemberStatus;

    /// Examines four replicas, each of which reports the budgets in one JSON list.
    fn findings(lists: [&str; 4]) -> Vec<(bool, String)> {
        let member = |(id, list)| {
            let mut member = MemberStatus::default();
            member.own.id = id;
            member.used_up_budgets = serde_json::from_str(list).unwrap();
            member
        };
        let replicas = (0..).zip(lists).map(member).collect();
        let report = ClusterStatus { n: 4, f: 1, quorum: 3, replicas, ..ClusterStatus::default() };
        examine(&report).into_iter().map(|finding| (finding.ok, finding.message)).collect()
    }

    #[test]
    fn a_leader_fails_the_check_only_if_more_replicas_name_it_than_could_be_lying() {
        let once = r#"[{"owner": "leader", "name": "3"}]"#;
        let twice = r#"[{"owner": "leader", "name": "3"}, {"owner": "leader", "name": "3"}]"#;
        let problem = "replica 3 has used up its disk budget by proposing junk as the leader";
        assert_eq!(
            findings([twice, "[]", "[]", "[]"]),
            [(true, format!("{problem}, according to replica 0"))]
        );
        assert_eq!(
            findings([once, "[]", once, "[]"]),
            [(false, format!("{problem}, according to replicas 0, 2"))]
        );
    }

    #[test]
    fn unknown_owners_and_names_with_other_characters_are_left_out() {
        let odd = r#"[{"owner": "later"}, {"owner": "account", "name": "\u001b[2J"}]"#;
        assert_eq!(findings([odd, "[]", "[]", "[]"]), []);
    }
}
