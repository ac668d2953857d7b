//! Ensures that only the logic to which a block belongs executes it (E23), and records the members'
//! declarations (E24).

use super::Executor;
use crate::error::ExecutionError;
use crate::execution::initial_state::was_created_with_logic;
use crate::execution::logic_record::{LogicRecord, declarations_in};
use crate::state::{Backend, BackendError, Key, layout};
use outvote_application::Application;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::logic::{LogicName, needs_logic};
use outvote_types::{Block, Committee, Sequence, decode, encode};

/// The executor's knowledge of its own logic and of the cluster's.
pub(crate) struct LogicState {
    pub(crate) own: LogicName,
    /// `None` if the cluster does not agree on its logic.
    pub(crate) record: Option<LogicRecord>,
    /// E28: the declarations so far, while the cluster has yet to adopt a logic.
    pub(crate) adoption: Option<LogicRecord>,
    /// The last block with which this process has switched the logic.
    pub(crate) switched_at: Option<Sequence>,
    /// The last block for which this process has needed the logic.
    pub(crate) needed_at: Sequence,
}

impl LogicState {
    /// Reads the record from the durable state.
    pub(super) fn read(backend: &dyn Backend, application: &dyn Application) -> Result<Self, ExecutionError> {
        let read = |key| -> Result<Option<LogicRecord>, ExecutionError> {
            let record = backend.get(key)?.map(|bytes| decode(&bytes)).transpose();
            record.map_err(|_| ExecutionError::Damaged { what: "the record of the logic" })
        };
        Ok(Self {
            own: name_of(application),
            record: read(layout::LOGIC)?,
            adoption: read(layout::ADOPTION)?,
            switched_at: None,
            needed_at: Sequence(0),
        })
    }

    pub(super) fn is_missing(&self) -> bool {
        self.record.as_ref().is_some_and(|record| record.active != Some(self.own))
    }

    /// E28: returns true if the program names its logic, and the cluster has yet to adopt one.
    pub(crate) fn is_adopting(&self) -> bool {
        self.record.is_none() && self.own != LogicName::UNNAMED
    }

    /// Returns the members' declarations, as far as the state records them.
    pub(crate) fn declared(&self) -> Option<&LogicRecord> {
        self.record.as_ref().or(self.adoption.as_ref())
    }
}

pub(super) fn name_of(application: &dyn Application) -> LogicName {
    application.logic().name().unwrap_or(LogicName::UNNAMED)
}

impl Executor {
    /// E28: returns true if the program names its logic, and the cluster has yet to adopt one.
    #[must_use]
    pub fn is_adopting_logic(&self) -> bool {
        self.logic.is_adopting()
    }

    /// Returns true if the next block belongs to another logic than this program's.
    #[must_use]
    pub fn lacks_logic(&self) -> bool {
        self.logic.is_missing()
    }

    /// Returns true if this program may execute `block`, which must be the next one.
    pub(crate) fn can_execute(&self, block: &Block) -> bool {
        !self.lacks_logic() || !needs_logic(block) || injected_bugs::is_on(Bug::OtherLogicExecutes)
    }

    /// E23: fails unless this program may execute `block`. Returns true if the block fires timers,
    /// which one without a request for the application does only while no logic is declared.
    pub(super) fn check_logic(&mut self, block: &Block) -> Result<bool, ExecutionError> {
        let sequence = block.header.body.sequence;
        let Some(record) = &self.logic.record else {
            return Ok(self.logic.adoption.is_none() || needs_logic(block));
        };
        if !self.can_execute(block) {
            let active = record.active.map_or_else(|| "none".into(), |name| name.to_string());
            let message = format!(
                "block {} belongs to the logic {active}, but this program has the logic {}. The data is \
                 intact. Run this command with the program that has executed the block",
                self.config.origin.number_of(sequence),
                self.logic.own
            );
            self.monitor.iter().for_each(|monitor| monitor.on_stop(&message));
            return Err(BackendError(message).into());
        }
        let is_needed = needs_logic(block);
        if is_needed {
            self.logic.needed_at = sequence;
        }
        Ok(is_needed)
    }

    /// E24: records the declarations in `block`. Returns true if they have paused or resumed the
    /// cluster, or switched its logic, which makes a checkpoint due.
    pub(super) fn record_declarations(&mut self, block: &Block) -> Result<bool, ExecutionError> {
        let Some(committee) = self.next_committee() else { return Ok(false) };
        let origin = self.config.origin;
        let before = self.logic.record.as_ref();
        let next = match before {
            Some(record) => record.after(block, committee, origin),
            None if declarations_in(block, committee).any(|(_, declaration, _)| declaration.is_adoption) => {
                self.logic.adoption.clone().unwrap_or_default().after(block, committee, origin)
            }
            None => LogicRecord::adopted_by_all_in(block, committee, origin),
        };
        let Some(next) = next else { return Ok(false) };
        if before.is_none() && next.active.is_none() {
            // E28: no quorum has declared the same name yet.
            self.store.write(&Key::of(&[layout::ADOPTION]), Some(encode(&next).into()))?;
            self.logic.adoption = Some(next);
            return Ok(false);
        }
        let is_switch = before.is_none_or(|before| before.active != next.active);
        // C26: one liar can pause and resume the cluster while another replica waits.
        let is_due = is_switch
            || (before.is_some_and(|before| before.is_paused(committee) != next.is_paused(committee))
                && !self.executed.has_checkpoint_in_second_of(&block.header.body));
        self.store.write(&Key::of(&[layout::LOGIC]), Some(encode(&next).into()))?;
        self.logic.record = Some(next);
        if self.logic.adoption.take().is_some() {
            self.store.write(&Key::of(&[layout::ADOPTION]), None)?;
        }
        if is_switch {
            self.logic.switched_at = Some(block.header.body.sequence);
        }
        Ok(is_due)
    }

    /// Returns the committee that orders the next block.
    pub(crate) fn next_committee(&self) -> Option<&Committee> {
        let latest = self.committees.iter().rfind(|(base, _)| *base <= self.executed.sequence);
        latest.map(|(_, committee)| committee)
    }

    /// Reloads the record after the durable state has been replaced.
    pub(crate) fn reread_logic(&mut self) -> Result<(), ExecutionError> {
        self.logic = LogicState::read(self.store.backend(), &*self.application)?;
        self.start_without_logic_if_founded_so();
        Ok(())
    }

    /// E23: a cluster that was founded with a named logic has no active one before its first
    /// switch.
    pub(super) fn start_without_logic_if_founded_so(&mut self) {
        if self.committees.first().is_some_and(|(_, first)| was_created_with_logic(first)) {
            self.logic.record.get_or_insert_default();
        }
    }
}
