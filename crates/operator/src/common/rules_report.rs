//! Reads what the replicas report about the application's rules version.

use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::membership::replica_label;
use outvote_node::replica_list;
use serde::Serialize;

/// The rules version in force, and the progress of the switch to the next one.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct RulesReport {
    active: u16,
    /// The replicas that say that their program supports the next version.
    upgraded: Vec<u16>,
    /// The replicas whose approval of the next version is missing, if any replica supports it.
    waits_for: Vec<u16>,
}

impl RulesReport {
    /// Returns `None` if no replica reports the version in force.
    pub(crate) fn of(report: &ClusterStatus) -> Option<Self> {
        let reported = || report.replicas.iter().filter_map(|one| Some((one.id, one.rules.as_ref()?)));
        let mut versions: Vec<u16> = reported().filter_map(|(_, rules)| rules.active).collect();
        versions.sort_unstable_by(|a, b| b.cmp(a));
        // Up to `f` liars may exaggerate.
        let active = *versions.get(report.f).or(versions.last())?;
        let upgraded: Vec<_> = reported().filter(|(_, rules)| rules.newest > active).collect();
        // A liar could claim to have approved, so an approval counts only if others have seen it.
        let is_awaited = |id: &u16| {
            let witnesses = upgraded
                .iter()
                .filter(|(_, rules)| rules.active > Some(active) || rules.approved_by.contains(id));
            witnesses.count() < upgraded.len().min(report.f + 1)
        };
        let waits_for = report.replicas.iter().map(|replica| replica.id).filter(is_awaited).collect();
        Some(Self { active, upgraded: upgraded.iter().map(|(id, _)| *id).collect(), waits_for })
    }

    /// Names the version in force, and a newer one that is installed.
    pub(crate) fn to_text(&self) -> String {
        let text = format!("application rules version {}", self.active);
        match self.upgraded[..] {
            [] => text,
            _ => format!("{text} (a newer one is installed on {})", replica_list(&self.upgraded)),
        }
    }

    /// Returns a sentence for each replica that holds up the switch to the next version.
    pub(crate) fn obstacles(&self, report: &ClusterStatus) -> Vec<String> {
        let next = self.active.saturating_add(1);
        let awaited = report.replicas.iter().filter(|replica| self.waits_for.contains(&replica.id));
        let describe = |replica| {
            format!("rules version {next} waits for {}, {}", replica_label(replica), self.reason(replica))
        };
        awaited.map(describe).collect()
    }

    fn reason(&self, replica: &MemberStatus) -> String {
        match &replica.rules {
            _ if !replica.reachable => "which does not respond".into(),
            Some(rules) if rules.newest <= self.active => {
                format!("whose program supports only version {}", rules.newest)
            }
            Some(_) => "whose approval has not arrived yet".into(),
            None => "whose program has no rules versions".into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn cluster(rules: [&Value; 4]) -> ClusterStatus {
        let member = |(id, rules): (u16, &Value)| {
            let mut member = MemberStatus::default();
            member.own.id = id;
            member.own.reachable = !rules.is_null();
            member.rules = serde_json::from_value(rules.clone()).unwrap();
            member
        };
        ClusterStatus { f: 1, replicas: (0..).zip(rules).map(member).collect(), ..ClusterStatus::default() }
    }

    #[test]
    fn the_replica_that_holds_up_a_switch_is_named_even_if_it_lies() {
        let upgraded = json!({"active": 4, "newest": 5, "approved_by": [0, 1, 2]});
        for (last, reason) in [
            (json!({"active": 4, "newest": 4}), "whose program supports only version 4"),
            (Value::Null, "which does not respond"),
            (json!({"active": 9, "newest": 9, "approved_by": [3]}), "whose approval has not arrived yet"),
        ] {
            let report = cluster([&upgraded, &upgraded, &upgraded, &last]);
            let obstacles = RulesReport::of(&report).unwrap().obstacles(&report);
            assert_eq!(obstacles, [format!("rules version 5 waits for replica 3, {reason}")]);
        }
    }

    #[test]
    fn nobody_is_named_without_a_newer_program() {
        let current = json!({"active": 4, "newest": 4});
        let report = cluster([&current, &current, &current, &Value::Null]);
        let rules = RulesReport::of(&report).unwrap();
        assert_eq!(rules.to_text(), "application rules version 4");
        assert_eq!(rules.obstacles(&report), [""; 0]);
    }
}
