//! The undo log, which rolls back the writes of a rejected operation.

use crate::state::backend::Value;
use crate::state::store::Store;
use outvote_types::Digest;
use std::hint::black_box;
use std::sync::Arc;

/// The undo log keeps capacity for at most this many writes between operations, because a single
/// operation may write millions of times.
const WRITES_KEPT_MAX: usize = 1 << 12;

/// The size of a CPU cache line in bytes.
const LINE_BYTES: usize = 64;
/// Maximum size of a value whose allocation is reused.
const REUSED_BYTES_MAX: usize = 2048;
/// The number of overwritten values that are prefetched together, so that the CPU waits for all of
/// them at once.
const FETCHED_TOGETHER: usize = 16;

/// The undo log of one operation.
#[derive(Default)]
pub(crate) struct UndoLog {
    /// The overlay position and previous value for each write, in the order of the writes.
    pub(crate) writes: Vec<(usize, Option<Value>)>,
    /// During a preview, the writes of the finished operations, which are all rolled back at its
    /// end.
    pub(super) previewed: Option<Vec<(usize, Option<Value>)>>,
    /// The overwritten values that have not been prefetched yet.
    overwritten: Vec<Value>,
    /// Prefetched values whose allocations can be reused if nothing else references them.
    spares: Vec<Value>,
    /// Reusable space for sorting the written positions. `writes` must keep its order, so that each
    /// recycled buffer goes to a value of a similar size.
    pub(super) positions: Vec<usize>,
    /// Reusable space for the input of the operation's checksum.
    pub(super) checksum_input: Vec<u8>,
}

impl UndoLog {
    /// Discards the log, which makes the operation's writes final. Later operations reuse the
    /// allocations.
    pub(crate) fn clear(&mut self) {
        if let Some(previewed) = &mut self.previewed {
            previewed.append(&mut self.writes);
        }
        while let Some((_, before)) = self.writes.pop() {
            let Some(before) = before.filter(|before| before.len() <= REUSED_BYTES_MAX) else { continue };
            self.overwritten.push(before);
            if self.overwritten.len() == FETCHED_TOGETHER {
                fetch(&self.overwritten);
                self.spares.clear();
                std::mem::swap(&mut self.spares, &mut self.overwritten);
            }
        }
        self.writes.shrink_to(WRITES_KEPT_MAX);
        self.positions.shrink_to(WRITES_KEPT_MAX);
    }

    /// Frees the spare values at the end of a block, because the next block may be far away.
    pub(crate) fn end_block(&mut self) {
        self.overwritten.clear();
        self.spares.clear();
    }

    /// Returns a `Value` that contains `bytes`, reusing a spare allocation if it has the same
    /// length, as it often does. Freeing the old value would touch its memory anyway, and a new
    /// allocation would be just as cold in the CPU cache.
    pub(crate) fn value(&mut self, bytes: &[u8]) -> Value {
        if let Some(mut spare) = self.spares.pop()
            && spare.len() == bytes.len()
            && let Some(place) = Arc::get_mut(&mut spare)
        {
            place.copy_from_slice(bytes);
            return spare;
        }
        bytes.into()
    }
}

impl Store {
    /// Runs `operations`, and returns the resulting state root. All their writes are then rolled
    /// back, so they must use the undo log, and must not start or await a flush.
    pub(crate) fn preview<E>(
        &mut self,
        operations: impl FnOnce(&mut Self) -> Result<(), E>,
    ) -> Result<Digest, E> {
        let time = self.time;
        self.undo.previewed = Some(Vec::new());
        let previewed = operations(self).map(|()| self.root());
        self.roll_back();
        self.undo.writes = self.undo.previewed.take().unwrap_or_default();
        self.roll_back();
        self.forget_earliest_timer();
        self.time = time;
        // The bucket hashes must not keep the preview's values, even if the overlay is dropped.
        let _ = self.root();
        previewed
    }
}

/// Prefetches values by reading one byte from each cache line. They were written long ago, so the
/// reference count check and the overwrite in `UndoLog::value` would otherwise stall for each.
fn fetch(values: &[Value]) {
    // Read the reference counts first. That loop is short enough for all its loads to overlap.
    black_box(values.iter().fold(0, |all, value| all ^ Arc::strong_count(value)));
    let line_ends = |value: &Value| value.chunks(LINE_BYTES).fold(0, |all, line| all ^ line[line.len() - 1]);
    black_box(values.iter().fold(0, |all, value| all ^ line_ends(value)));
}
