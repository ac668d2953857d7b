//! Fires the application's due timers at the start of a block (E14).

use crate::error::ExecutionError;
use crate::execution::answer_budget::AnswerBudget;
use crate::execution::block_run::{BlockRun, Call};
use crate::result::Alarm;
use crate::state::{BackendError, Store};
use outvote_application::{Context, TimerId};
use outvote_types::{Answer, Blob, Operation, Sequence, WallTime};

/// The number of timers that a block may fire in addition to one for each of its operations.
const TIMERS_PER_BLOCK: usize = 1024;
/// A block fires no further timer once those that it has fired have this many bytes.
const BYTES_PER_BLOCK: usize = 4 << 20;
/// The position of a block's first timer. No block has this many results, so the pair of block and
/// position still identifies each call of `apply`.
pub const FIRST_TIMER_POSITION: u32 = 1 << 31;

/// Takes the timers that one block fires from the store, one at a time, because a timer may cancel
/// a later one.
pub(super) struct DueTimers {
    next: Context,
    timers_left: usize,
    bytes_left: usize,
}

impl DueTimers {
    /// `sequence` and `time` are the block's, as the application sees them.
    pub(super) const fn of_block(sequence: Sequence, time: WallTime, operations: usize) -> Self {
        let session = Context::SCHEDULER;
        let author = Context::SCHEDULER;
        let next = Context { time, sequence, position: FIRST_TIMER_POSITION, session, author };
        Self { next, timers_left: TIMERS_PER_BLOCK + operations, bytes_left: BYTES_PER_BLOCK }
    }

    pub(super) fn take(
        &mut self,
        store: &mut Store,
    ) -> Result<Option<(TimerId, Context, Operation)>, BackendError> {
        if self.timers_left == 0 || self.bytes_left == 0 {
            return Ok(None);
        }
        let Some((id, bytes)) = store.take_due_timer(self.next.time)? else { return Ok(None) };
        let context = self.next;
        self.next.position += 1;
        self.timers_left -= 1;
        self.bytes_left = self.bytes_left.saturating_sub(bytes.len());
        // The size was checked when the timer was scheduled.
        let payload = Blob::new(bytes.to_vec()).unwrap_or_default();
        Ok(Some((id, context, Operation { author: None, query: false, payload })))
    }
}

impl BlockRun<'_> {
    /// E14: applies the due timers' operations. They get no result leaves, so no client sees them.
    /// Returns true if any timer was due.
    pub(crate) fn fire_timers(&mut self, operations: usize) -> Result<bool, ExecutionError> {
        let mut due = DueTimers::of_block(self.origin.number_of(self.sequence), self.time, operations);
        let clients_room = self.room;
        while let Some((id, context, operation)) = due.take(self.store)? {
            // A timer's result is not stored, so it takes no room from other results (E12).
            self.room = AnswerBudget::of_block(1);
            let (answer, _) =
                self.apply(Call { context: &context, operation: &operation, authorship: None })?;
            if let Answer::Refused { code, .. } = answer {
                self.alarms.push(Alarm::TimerRejected { id, code });
            }
        }
        self.room = clients_room;
        Ok(due.next.position > FIRST_TIMER_POSITION)
    }
}
