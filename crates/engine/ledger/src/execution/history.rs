//! The sandbox's record of its operations, with which it runs them again to find non-determinism.

use crate::execution::answer_budget::AnswerBudget;
use crate::execution::block_run::{Call, attempt, difference};
use crate::state::{Authorship, BackendError, Members, Store, Writes};
use outvote_application::{Application, Context};
use outvote_types::{Answer, Operation};
use std::sync::Arc;

/// A hash map with two entries has the same order in every second run. It passes this many further
/// runs once in 65,536 times.
const RUNS: usize = 16;
/// An operation that writes or returns more bytes is too slow to run that often.
const REPEATED_BYTES_MAX: usize = 16 << 10;
/// The limits of the record, so that a long test or a fuzzer does not run out of memory.
const STEPS_MAX: usize = 10_000;
const BYTES_MAX: usize = 64 << 20;

/// One operation with its inputs and its outcome.
struct Step {
    context: Context,
    operation: Operation,
    authorship: Option<Authorship>,
    members: Option<Arc<Members>>,
    effect: Writes,
    answer: Answer,
}

impl Step {
    fn bytes(&self) -> usize {
        let written = self.effect.rows().map(|(key, value)| key.len() + value.map_or(0, <[u8]>::len));
        written.sum::<usize>() + self.answer.length()
    }

    /// Runs the operation repeatedly, and describes the first difference from the recorded outcome.
    /// The last run's writes stay in `store`, and replace those of an unfinished operation.
    fn repeat(
        &self,
        application: &dyn Application,
        store: &mut Store,
    ) -> Result<Option<String>, BackendError> {
        let call = Call { context: &self.context, operation: &self.operation, authorship: self.authorship };
        for _ in 0..if self.bytes() <= REPEATED_BYTES_MAX { RUNS } else { 1 } {
            store.roll_back();
            let again = attempt(application, store, call, AnswerBudget::of_block(1))?;
            if let Some(what) = difference((&self.effect, &self.answer), (&store.effect(), &again.answer)) {
                return Ok(Some(what));
            }
        }
        Ok(None)
    }
}

/// The first operations that a sandbox has run.
#[derive(Default)]
pub(super) struct History {
    steps: Vec<Step>,
    bytes: usize,
    /// The number of operations that are repeated as soon as they are recorded.
    pub(super) repeated_at_once: usize,
    pub(super) members: Option<Arc<Members>>,
}

impl History {
    /// Records the operation that has just run in `store` and has not been ended yet. Describes the
    /// difference if it is repeated and behaves differently.
    pub(super) fn record(
        &mut self,
        application: &dyn Application,
        store: &mut Store,
        Call { context, operation, authorship }: Call<'_>,
        answer: &Answer,
    ) -> Result<Option<String>, BackendError> {
        if self.steps.len() >= STEPS_MAX || self.bytes >= BYTES_MAX {
            return Ok(None);
        }
        let operation = operation.clone();
        let members = self.members.clone();
        let answer = answer.clone();
        let step = Step { context: *context, operation, authorship, members, effect: store.effect(), answer };
        let is_repeated = self.steps.len() < self.repeated_at_once && step.bytes() <= REPEATED_BYTES_MAX;
        let differs = if is_repeated { step.repeat(application, store)? } else { None };
        self.bytes += step.bytes() + step.operation.payload.len();
        self.steps.push(step);
        Ok(differs)
    }

    /// Runs all recorded operations on `store`, which holds the initial state. Describes the first
    /// difference.
    pub(super) fn replay(
        &self,
        application: &dyn Application,
        mut store: Store,
    ) -> Result<Option<String>, BackendError> {
        for (step, number) in self.steps.iter().zip(1..) {
            if let Some(members) = &step.members {
                store.set_members(Members::clone(members));
            }
            if step.context.is_scheduler() {
                store.take_due_timer(step.context.time)?;
            }
            if let Some(what) = step.repeat(application, &mut store)? {
                return Ok(Some(format!("{what} of operation {number}")));
            }
            store.end_operation();
        }
        Ok(None)
    }
}
