//! The committee that the inviter's plan produces, which every owner is asked to confirm (H29).

use super::Context;
use crate::common::failure::Failure;
use crate::common::output::note;
use outvote::committee::{Committee, Member};
use outvote::membership::{Change, Learner, learner_code};
use outvote_node::joining::newcomer_of;
use outvote_text::escape_name;
use outvote_types::joining::JoinPlan;
use outvote_types::{BoundedVec, Mode, Quorum, WallTime};
use serde_json::{Value, json};

/// The smallest number of replicas that tolerates a liar.
pub(super) const BYZANTINE_MIN: usize = 4;

/// Returns the mode of a new cluster with this many replicas, unless `--mode` is given.
pub(super) const fn usual_mode(replicas: usize) -> Mode {
    if replicas >= BYZANTINE_MIN { Mode::Byzantine } else { Mode::Federated }
}

/// The members and the mode after a planned change.
pub(super) struct Roster {
    pub(super) mode: Mode,
    pub(super) members: Vec<Member>,
    pub(super) newcomers: Vec<Learner>,
    names: Vec<String>,
    quorum: Quorum,
}

impl Roster {
    /// Applies a plan to the committee `present`, whose machines have the given names. The error
    /// says why the plan is invalid.
    pub(super) fn of(plan: &JoinPlan, present: &Committee, names: &[String]) -> Result<Self, String> {
        let newcomers = plan.come.iter().map(newcomer_of).collect::<Option<Vec<_>>>();
        let newcomers = newcomers.ok_or("a machine's name or address is invalid")?;
        let change = Change {
            mode: plan.mode,
            expires: WallTime(0),
            leave: BoundedVec::truncated(plan.leave.into_iter().collect()),
            come: BoundedVec::truncated(newcomers.iter().map(|newcomer| newcomer.member).collect()),
        };
        let members = change.members_after(present).map_err(|error| error.to_string())?;
        let quorum = Quorum::of(plan.mode, members.len()).map_err(|error| error.to_string())?;
        let name_of = |member: &Member| {
            let new = newcomers.iter().map(|newcomer| (&newcomer.member, &newcomer.name));
            let mut named = present.members.iter().zip(names).chain(new);
            named.find(|(other, _)| *other == member).map(|(_, name)| name.clone()).unwrap_or_default()
        };
        Ok(Self { mode: plan.mode, names: members.iter().map(name_of).collect(), members, newcomers, quorum })
    }

    /// Returns true if `codes` names only machines in this roster, and all of them except those in
    /// `trusted`.
    pub(super) fn matches(&self, codes: &[String], trusted: &[Member]) -> bool {
        let listed: Vec<String> = self.members.iter().map(learner_code).collect();
        let is_expected = |(member, code)| trusted.contains(member) || codes.contains(code);
        codes.iter().all(|code| listed.contains(code)) && self.members.iter().zip(&listed).all(is_expected)
    }

    /// Prints the machines with their codes, which are computed here from the keys.
    pub(super) fn show(&self, context: &Context<'_>) -> Result<(), Failure> {
        let names: Vec<String> = self.names.iter().map(|name| display_name(name)).collect();
        let width = names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
        let row = |(member, name): (&Member, &String)| {
            let mark = if *member == context.dir.own { "  (this machine)" } else { "" };
            // The code comes first, so that a name cannot imitate one.
            format!("\n  {}  {name:width$}{mark}", learner_code(member)).trim_end().to_string()
        };
        let count = self.members.len();
        let guarantee = match self.quorum.f() {
            0 => "They cannot outvote a liar, so you must trust every owner (crash-tolerant mode)".into(),
            1 => "Together they can outvote one liar (Byzantine mode)".into(),
            liars => format!("Together they can outvote {liars} liars (Byzantine mode)"),
        };
        let text = format!(
            "The cluster will have {count} machines. {guarantee}.\n\
             Talk by phone or in person. Each owner reads out the code of their own machine:{}",
            self.members.iter().zip(&names).map(row).collect::<String>()
        );
        let machine = |(member, name)| json!({"code": learner_code(member), "name": name});
        let machines: Vec<Value> = self.members.iter().zip(&self.names).map(machine).collect();
        context
            .terminal
            .event(json!({"event": "codes", "mode": self.mode.name(), "machines": machines}), &text)
    }

    /// Asks the owner whether the codes were read out. `checked` is the number of codes that this
    /// owner has to hear, counting their own.
    pub(super) async fn ask(&self, context: &Context<'_>, checked: usize) -> Result<bool, Failure> {
        let question = match &self.newcomers[..] {
            [new] if checked == 1 => {
                note("The new machine's owner needs to hear all of these codes.");
                format!("Did the new machine's owner read out exactly {}?", learner_code(&new.member))
            }
            _ => format!("Did {checked} different people read out exactly these codes?"),
        };
        context.terminal.confirm(&question, None).await.ok_or_else(|| {
            Failure::usage(
                "the codes need your confirmation. Run this command again in a terminal, or pass the \
                 codes that the other owners gave you with --expect CODE,CODE,...",
            )
        })
    }
}

/// Formats a machine's name, which its owner or the inviter chose.
pub(super) fn display_name(name: &str) -> String {
    if name.is_empty() { "(no name)".into() } else { escape_name(name).to_string() }
}

/// Prints the machines that have arrived so far. `wanted` is their final number, if it is known.
pub(super) fn show_waiting(
    context: &Context<'_>,
    names: &[String],
    wanted: Option<usize>,
) -> Result<(), Failure> {
    let shown = names.iter().map(|name| display_name(name)).collect::<Vec<_>>().join(", ");
    let text = match wanted.filter(|wanted| names.len() < *wanted) {
        Some(wanted) => format!("Waiting: {} of {wanted} machines are here ({shown}).", names.len()),
        None => "Waiting for the inviter to choose the machines that join.".into(),
    };
    context.terminal.event(json!({"event": "waiting", "machines": names}), &text)
}
