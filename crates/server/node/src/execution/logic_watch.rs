//! Publishes a replica's position in a change of logic, and tells its operator who must act.

use crate::process::{LogicStatus, SharedStatus};
use outvote_ledger::{Ledger, LogicPosition};
use outvote_types::SequenceOffset;
use outvote_util::words::replica_list;

/// What was last published.
pub(crate) struct LogicWatch {
    origin: SequenceOffset,
    position: Option<LogicPosition>,
    /// The last warning, which is logged only when it changes.
    warning: Option<String>,
}

impl LogicWatch {
    pub(crate) const fn new(origin: SequenceOffset) -> Self {
        Self { origin, position: None, warning: None }
    }

    pub(crate) fn update<T>(&mut self, ledger: &Ledger<T>, status: &SharedStatus) {
        let Some(position) = ledger.logic_position() else { return };
        let previous = self.position.replace(position);
        if previous != Some(position) {
            status.set_logic(LogicStatus::of(&position, self.origin));
        }
        let Some(active) = position.active else { return };
        if previous.is_some_and(|previous| previous.active != Some(active)) {
            tracing::info!("the logic {active} is active");
        }
        let is_held_up = active != position.own || position.is_paused;
        let warning = is_held_up.then(|| warning(ledger, &position)).flatten();
        if let Some(text) = warning.as_ref().filter(|_| warning != self.warning) {
            tracing::warn!("{text}");
        }
        self.warning = warning;
    }
}

/// Returns `None` if nobody has to act, because the switch is about to happen.
fn warning<T>(ledger: &Ledger<T>, position: &LogicPosition) -> Option<String> {
    let own = position.own;
    let others: Vec<u16> = ledger.members_with_other_logic().iter().map(|id| id.0).collect();
    let Some(active) = position.active.filter(|active| *active != own) else {
        return Some(format!(
            "writes are paused, because the logic {own} is missing on {}. They continue once a quorum runs \
             the same program, so install their program here too, or have them go back to this one",
            replica_list(&others)
        ));
    };
    let advice = if others.is_empty() {
        position.skips_after?;
        "All replicas have this program. If the switch does not follow, too few of them have executed the \
         last blocks, and `Health` says where to run the previous program once more"
            .into()
    } else {
        format!(
            "It continues once a quorum runs the same program, which is missing on {}",
            replica_list(&others)
        )
    };
    Some(format!(
        "this replica executes no commands, because its logic is {own} and the active one is {active}. {advice}"
    ))
}
