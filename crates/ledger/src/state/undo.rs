//! The undo log, which rolls back the writes of a rejected operation.

use crate::state::backend::Value;
use std::hint::black_box;
use std::sync::Arc;

/// The undo log keeps capacity for at most this many writes between operations, because a single
/// operation may write millions of times.
const WRITES_KEPT_MAX: usize = 1 << 12;

/// The size of a CPU cache line in bytes.
const LINE_BYTES: usize = 64;
/// Maximum number of cache lines of a value to prefetch before overwriting it.
const FETCHED_LINES_MAX: usize = 16;

/// The undo log of one operation.
#[derive(Default)]
pub(crate) struct UndoLog {
    /// The overlay position and previous value for each write, in the order of the writes.
    pub(crate) writes: Vec<(usize, Option<Value>)>,
    /// An overwritten value whose allocation can be reused if nothing else references it.
    spare: Option<Value>,
}

impl UndoLog {
    /// Discards the log, which makes the operation's writes final. The next operation reuses the
    /// allocation.
    pub(crate) fn clear(&mut self) {
        self.spare = self.writes.pop().and_then(|(_, before)| before);
        self.writes.clear();
        self.writes.shrink_to(WRITES_KEPT_MAX);
        if let Some(spare) = &self.spare {
            fetch(spare);
        }
    }

    /// Frees the spare value at the end of a block, because the next block may be a long time away.
    pub(crate) fn end_block(&mut self) {
        self.spare = None;
    }

    /// Returns a `Value` that contains `bytes`, reusing the spare allocation if it has the same
    /// length, as it often does. Freeing the old value would touch its memory anyway, and a new
    /// allocation would be just as cold in the CPU cache.
    pub(crate) fn value(&mut self, bytes: &[u8]) -> Value {
        if let Some(mut spare) = self.spare.take()
            && spare.len() == bytes.len()
            && let Some(place) = Arc::get_mut(&mut spare)
        {
            place.copy_from_slice(bytes);
            return spare;
        }
        bytes.into()
    }
}

/// Prefetches a value by reading one byte from each cache line. The value was written long ago, and
/// the CPU can load it while doing other work. Otherwise the reference count check and the
/// overwrite in `UndoLog::value` would stall.
fn fetch(value: &Value) {
    let lines = value.iter().step_by(LINE_BYTES).take(FETCHED_LINES_MAX);
    black_box((Arc::strong_count(value), lines.fold(0, |all, byte| all ^ byte)));
}
