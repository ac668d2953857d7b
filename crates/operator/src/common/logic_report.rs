//! Reads what the replicas report about their named logic, and works out who must act (E23 to E28).

use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::membership::replica_label;
use outvote_node::status::LogicStatus;
use outvote_text::escape;
use serde::Serialize;

/// The active logic, and the next step of an upgrade.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct LogicReport {
    /// `None` until the cluster has agreed on a logic.
    active: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) action: Option<Action>,
}

/// Something that operators must do.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Action {
    reason: Reason,
    /// The logic that `needed` of the `replicas` must run.
    run: String,
    needed: usize,
    replicas: Vec<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Reason {
    /// Fewer than `f + 1` replicas have the state after the last blocks (E26).
    BlocksNotExecuted,
    /// No logic is on a quorum of the replicas.
    NoQuorum,
    /// A quorum has one logic, and the other replicas wait.
    Minority,
    /// A quorum has one logic, but some of its replicas must still copy the state.
    StateNotCopied,
}

/// A responding replica and its logic.
type Reported<'a> = (&'a MemberStatus, &'a LogicStatus);

impl LogicReport {
    /// Returns `None` if no replica reports a named logic.
    pub(crate) fn of(report: &ClusterStatus) -> Option<Self> {
        let reported: Vec<Reported<'_>> =
            report.replicas.iter().filter_map(|replica| Some((replica, replica.logic.as_ref()?))).collect();
        // A replica that skips blocks may not know of the latest switch.
        let current = reported.iter().filter(|(_, logic)| logic.skips_after.is_none());
        let active = most_common(current.filter_map(|(_, logic)| logic.active.as_ref()), None)
            .or_else(|| most_common(reported.iter().filter_map(|(_, logic)| logic.active.as_ref()), None));
        let program = most_common(reported.iter().map(|(_, logic)| &logic.program), active)?;
        let action = Action::of(report, &reported, program).filter(|action| !action.replicas.is_empty());
        Some(Self { active: active.cloned(), action })
    }

    /// Names the active logic.
    pub(crate) fn to_text(&self) -> String {
        match &self.active {
            Some(active) => format!("application logic {}", escape(active)),
            None => "application logic not agreed yet".into(),
        }
    }
}

/// Returns the most frequent name. In a tie, `old` loses, because operators usually go forward.
fn most_common<'a>(names: impl Iterator<Item = &'a String>, old: Option<&String>) -> Option<&'a String> {
    let names: Vec<_> = names.collect();
    let count = |name: &String| names.iter().filter(|other| **other == name).count();
    names.iter().copied().max_by_key(|name| (count(name), Some(*name) != old))
}

impl Action {
    /// `program` is the logic that most replicas run.
    fn of(report: &ClusterStatus, reported: &[Reported<'_>], program: &str) -> Option<Self> {
        let runs_it =
            |replica: &MemberStatus| replica.logic.as_ref().is_some_and(|logic| logic.program == program);
        let others = report.replicas.iter().filter(|replica| !runs_it(replica));
        let install = |reason, needed, replicas| Self { reason, run: program.into(), needed, replicas };
        let all_others: Vec<u16> = others.clone().map(|replica| replica.id).collect();
        let skipping: Vec<_> = reported.iter().filter(|(_, logic)| logic.skips_after.is_some()).collect();
        let go_back = |reason, needed: usize| {
            let run =
                most_common(skipping.iter().filter_map(|(_, logic)| logic.active.as_ref()), None)?.clone();
            let able = skipping.iter().filter(|(_, logic)| logic.active.as_ref() == Some(&run));
            let mut replicas: Vec<u16> = able.map(|(replica, _)| replica.id).collect();
            replicas.sort_unstable();
            Some(Self { reason, run, needed: needed.min(replicas.len()), replicas })
        };
        // An offline replica may have the state, and other warnings ask for it if no quorum
        // responds.
        let can_sign = |(replica, logic): &&Reported<'_>| logic.skips_after.is_none() && !replica.observer;
        let missing = (report.f + 1).saturating_sub(reported.iter().filter(can_sign).count());
        if missing > 0 && !skipping.is_empty() && reported.len() >= report.quorum {
            return go_back(Reason::BlocksNotExecuted, missing);
        }
        let upgraded = report.replicas.len() - all_others.len();
        let differing: Vec<u16> =
            others.filter(|replica| replica.reachable).map(|replica| replica.id).collect();
        let is_active = reported.iter().any(|(_, logic)| logic.active.as_deref() == Some(program));
        if upgraded < report.quorum {
            let is_mere_outage = differing.is_empty() && is_active;
            return (!is_mere_outage)
                .then(|| install(Reason::NoQuorum, report.quorum - upgraded, all_others));
        }
        // A liar may claim to have the state, and still not vouch for it.
        let ready =
            reported.iter().filter(|(_, logic)| logic.program == program && logic.skips_after.is_none());
        if differing.is_empty() || ready.count() < report.quorum {
            return go_back(Reason::StateNotCopied, 1);
        }
        Some(install(Reason::Minority, differing.len(), differing))
    }

    /// Returns true if no command is executed until operators have acted.
    pub(crate) const fn pauses_writes(&self) -> bool {
        matches!(self.reason, Reason::BlocksNotExecuted | Reason::NoQuorum)
    }

    /// Offers the other logic too if as many replicas run it, because nothing says which is newer.
    fn other_direction(&self, report: &ClusterStatus) -> String {
        let programs = || report.replicas.iter().filter_map(|replica| Some(&replica.logic.as_ref()?.program));
        let count = |name: &String| programs().filter(|program| *program == name).count();
        let other = most_common(programs().filter(|program| **program != self.run), None);
        other.filter(|other| count(other) == count(&self.run)).map_or_else(String::new, |other| {
            format!(". If you want the logic {} instead, run that on the other replicas", escape(other))
        })
    }

    /// Returns the problem and its remedy.
    pub(crate) fn describe(&self, report: &ClusterStatus) -> (String, String) {
        let named = report.replicas.iter().filter(|replica| self.replicas.contains(&replica.id));
        let labels: Vec<String> = named.map(replica_label).collect();
        let machines = labels.join(", ");
        let chosen = if self.needed < labels.len() {
            format!("{} of these: {machines}", self.needed)
        } else {
            machines.clone()
        };
        let run = escape(&self.run);
        let go_back = format!(
            "start the previous program (logic {run}) on {chosen}. Install the new one again when this \
             message is gone"
        );
        match self.reason {
            Reason::BlocksNotExecuted => (
                format!(
                    "writes are paused, because too few replicas have executed the last blocks of the logic {run}"
                ),
                go_back,
            ),
            Reason::NoQuorum => (
                format!("writes are paused until {} replicas run the same logic", report.quorum),
                format!("run the program with the logic {run} on {chosen}{}", self.other_direction(report)),
            ),
            Reason::Minority => (
                format!("another logic than {run} runs on {machines}, which executes no commands"),
                "go on with the upgrade, until all replicas run the same program".into(),
            ),
            Reason::StateNotCopied => (
                format!("the state must still be copied to {machines}"),
                format!("wait a minute. If writes stay paused, {go_back}"),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Each replica is written as its program, the active logic, and `!` if it skips blocks.
    fn status(replicas: [&str; 4]) -> ClusterStatus {
        let member = |(id, text): (u16, &str)| {
            let mut member = MemberStatus::default();
            member.own.id = id;
            member.own.reachable = text != "offline";
            member.logic = text.split_once(' ').map(|(program, active)| {
                let logic = json!({
                    "program": program,
                    "is_agreed": active != "-",
                    "active": Some(active.trim_end_matches('!')).filter(|active| *active != "-"),
                    "skips_after": active.ends_with('!').then_some(7),
                });
                serde_json::from_value(logic).unwrap()
            });
            member
        };
        let replicas = (0..).zip(replicas).map(member).collect();
        ClusterStatus { f: 1, quorum: 3, replicas, ..ClusterStatus::default() }
    }

    fn action(replicas: [&str; 4]) -> Option<(Reason, String, usize, Vec<u16>)> {
        let Action { reason, run, needed, replicas } = LogicReport::of(&status(replicas))?.action?;
        Some((reason, run, needed, replicas))
    }

    // E24, E26, E28
    #[test]
    fn the_machines_that_must_act_are_named_in_each_stage_of_an_upgrade() {
        use Reason::{BlocksNotExecuted, Minority, NoQuorum, StateNotCopied};
        let cases = [
            (["a a", "a a", "a a", "b a!"], Minority, "a", 1, vec![3]),
            (["a a", "a a", "b a", "b a!"], NoQuorum, "b", 1, vec![0, 1]),
            (["offline", "a a", "b a", "b a"], NoQuorum, "b", 1, vec![0, 1]),
            (["a b!", "b b", "b b", "b b"], Minority, "b", 1, vec![0]),
            (["b a!", "b a!", "b a!", "b a!"], BlocksNotExecuted, "a", 2, vec![0, 1, 2, 3]),
            (["a b", "b a!", "b a!", "b a!"], BlocksNotExecuted, "a", 1, vec![1, 2, 3]),
            (["b b", "b b", "b a!", "offline"], StateNotCopied, "a", 1, vec![2]),
            // Replica 0 lies.
            (["a a", "b b", "b a!", "b a!"], StateNotCopied, "a", 1, vec![2, 3]),
            (["x x!", "b a!", "b a!", "b a!"], BlocksNotExecuted, "a", 2, vec![1, 2, 3]),
            (["a -", "a -", "unnamed", "offline"], NoQuorum, "a", 1, vec![2, 3]),
        ];
        for (replicas, reason, run, needed, named) in cases {
            assert_eq!(action(replicas), Some((reason, run.into(), needed, named)), "{replicas:?}");
        }
    }

    #[test]
    fn a_tie_offers_both_logics_because_the_active_one_may_be_the_newer() {
        let remedy = |replicas| {
            let report = status(replicas);
            LogicReport::of(&report).unwrap().action.unwrap().describe(&report).1
        };
        assert!(remedy(["a b", "a b", "b b", "b b"]).contains("If you want the logic b instead"));
        assert!(!remedy(["offline", "a a", "b a", "b a"]).contains("instead"));
    }

    #[test]
    fn an_outage_is_not_blamed_on_the_logic() {
        assert_eq!(action(["a a", "a a", "a a", "offline"]), None);
        assert_eq!(action(["a a", "a a", "offline", "offline"]), None);
    }
}
