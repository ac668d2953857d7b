//! Describes the replicas' named logic, and the next step of an upgrade (E23 to E28).

use crate::common::cluster_status::ClusterStatus;
use crate::membership::replica_label;
use outvote::health::{LogicAction, LogicReason, LogicSummary};
use outvote_text::escape;

/// Names the active logic.
pub(crate) fn describe(logic: &LogicSummary) -> String {
    match &logic.active {
        Some(active) => format!("application logic {}", escape(active)),
        None => "application logic not agreed yet".into(),
    }
}

fn other_direction(action: &LogicAction, report: &ClusterStatus) -> String {
    action.alternative(&report.survey()).map_or_else(String::new, |other| {
        format!(". If you want the logic {} instead, run that on the other replicas", escape(other))
    })
}

/// Returns the problem and its remedy.
pub(crate) fn describe_action(action: &LogicAction, report: &ClusterStatus) -> (String, String) {
    let named = report.replicas.iter().filter(|replica| action.replicas.contains(&replica.id));
    let labels: Vec<String> = named.map(replica_label).collect();
    let machines = labels.join(", ");
    let chosen = if action.needed < labels.len() {
        format!("{} of these: {machines}", action.needed)
    } else {
        machines.clone()
    };
    let run = escape(&action.run);
    let go_back = format!(
        "start the previous program (logic {run}) on {chosen}. Install the new one again when this \
             message is gone"
    );
    match action.reason {
        LogicReason::BlocksNotExecuted => (
            format!(
                "writes are paused, because too few replicas have executed the last blocks of the logic {run}"
            ),
            go_back,
        ),
        LogicReason::NoQuorum => (
            format!("writes are paused until {} replicas run the same logic", report.quorum),
            format!("run the program with the logic {run} on {chosen}{}", other_direction(action, report)),
        ),
        LogicReason::Minority => (
            format!("another logic than {run} runs on {machines}, which executes no commands"),
            "go on with the upgrade, until all replicas run the same program".into(),
        ),
        LogicReason::StateNotCopied => (
            format!("the state must still be copied to {machines}"),
            format!("wait a minute. If writes stay paused, {go_back}"),
        ),
    }
}
