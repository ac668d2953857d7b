//! Reads what the replicas report about their named logic, and works out who must act (E23 to E28).

use super::{Observation, Survey};
use outvote_node::status::LogicStatus;
use serde::Serialize;

/// The active logic, and the next step of an upgrade.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct LogicSummary {
    /// `None` until the cluster has agreed on a logic.
    pub active: Option<String>,
    /// `None` if the replicas that respond all execute commands.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<LogicAction>,
}

/// Something that operators must do.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct LogicAction {
    /// The stage that the upgrade has reached.
    pub reason: LogicReason,
    /// The logic that `needed` of the `replicas` must run.
    pub run: String,
    /// How many of the `replicas` must act.
    pub needed: usize,
    /// The replicas that can act.
    pub replicas: Vec<u16>,
}

/// The reason for a [`LogicAction`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LogicReason {
    /// Fewer than `f + 1` replicas have the state after the last blocks (E26).
    BlocksNotExecuted,
    /// No logic is on a quorum of the replicas.
    NoQuorum,
    /// A quorum has one logic, and the other replicas wait.
    Minority,
    /// A quorum has one logic, but some of its replicas must still copy the state.
    StateNotCopied,
}

/// A responding replica's ID and its logic.
type Reported<'a> = (u16, &'a LogicStatus);

impl LogicSummary {
    /// Returns `None` if no replica reports a named logic.
    #[must_use]
    pub fn of(survey: &Survey) -> Option<Self> {
        let reported: Vec<Reported<'_>> =
            survey.numbered().filter_map(|(id, member)| Some((id, member.logic.as_ref()?))).collect();
        // A replica that skips blocks may not know of the latest switch.
        let current = reported.iter().filter(|(_, logic)| logic.skips_after.is_none());
        let active = most_common(current.filter_map(|(_, logic)| logic.active.as_ref()), None)
            .or_else(|| most_common(reported.iter().filter_map(|(_, logic)| logic.active.as_ref()), None));
        let program = most_common(reported.iter().map(|(_, logic)| &logic.program), active)?;
        let action = LogicAction::of(survey, &reported, program).filter(|action| !action.replicas.is_empty());
        Some(Self { active: active.cloned(), action })
    }
}

/// Returns the most frequent name. In a tie, `old` loses, because operators usually go forward.
fn most_common<'a>(names: impl Iterator<Item = &'a String>, old: Option<&String>) -> Option<&'a String> {
    let names: Vec<_> = names.collect();
    let count = |name: &String| names.iter().filter(|other| **other == name).count();
    names.iter().copied().max_by_key(|name| (count(name), Some(*name) != old))
}

impl LogicAction {
    /// `program` is the logic that most replicas run.
    fn of(survey: &Survey, reported: &[Reported<'_>], program: &str) -> Option<Self> {
        let runs_it = |one: &Observation| one.logic.as_ref().is_some_and(|logic| logic.program == program);
        let others = survey.numbered().filter(|(_, member)| !runs_it(member));
        let install = |reason, needed, replicas| Self { reason, run: program.into(), needed, replicas };
        let all_others: Vec<u16> = others.clone().map(|(id, _)| id).collect();
        let skipping: Vec<_> = reported.iter().filter(|(_, logic)| logic.skips_after.is_some()).collect();
        let go_back = |reason, needed: usize| {
            let run =
                most_common(skipping.iter().filter_map(|(_, logic)| logic.active.as_ref()), None)?.clone();
            let able = skipping.iter().filter(|(_, logic)| logic.active.as_ref() == Some(&run));
            let replicas: Vec<u16> = able.map(|(id, _)| *id).collect();
            Some(Self { reason, run, needed: needed.min(replicas.len()), replicas })
        };
        // An offline replica may have the state, and other warnings ask for it if no quorum
        // responds.
        let can_sign = |member: &&Observation| {
            member.logic.as_ref().is_some_and(|logic| logic.skips_after.is_none()) && !member.own.observer
        };
        let missing = (survey.f + 1).saturating_sub(survey.members.iter().filter(can_sign).count());
        if missing > 0 && !skipping.is_empty() && reported.len() >= survey.quorum {
            return go_back(LogicReason::BlocksNotExecuted, missing);
        }
        let upgraded = survey.members.len() - all_others.len();
        let differing: Vec<u16> = others.filter(|(_, member)| member.responds()).map(|(id, _)| id).collect();
        let is_active = reported.iter().any(|(_, logic)| logic.active.as_deref() == Some(program));
        if upgraded < survey.quorum {
            let is_mere_outage = differing.is_empty() && is_active;
            return (!is_mere_outage)
                .then(|| install(LogicReason::NoQuorum, survey.quorum - upgraded, all_others));
        }
        // A liar may claim to have the state, and still not vouch for it.
        let ready =
            reported.iter().filter(|(_, logic)| logic.program == program && logic.skips_after.is_none());
        if differing.is_empty() || ready.count() < survey.quorum {
            return go_back(LogicReason::StateNotCopied, 1);
        }
        Some(install(LogicReason::Minority, differing.len(), differing))
    }

    /// Returns true if no command is executed until operators have acted.
    #[must_use]
    pub const fn pauses_writes(&self) -> bool {
        matches!(self.reason, LogicReason::BlocksNotExecuted | LogicReason::NoQuorum)
    }

    /// Returns another logic that as many replicas run, because nothing says which is newer.
    #[must_use]
    pub fn alternative<'a>(&self, survey: &'a Survey) -> Option<&'a String> {
        let programs = || survey.members.iter().filter_map(|member| Some(&member.logic.as_ref()?.program));
        let count = |name: &String| programs().filter(|program| *program == name).count();
        let other = most_common(programs().filter(|program| **program != self.run), None);
        other.filter(|other| count(other) == count(&self.run))
    }
}
