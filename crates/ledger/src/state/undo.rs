//! What one operation wrote, to be taken back if it is refused.

use crate::state::backend::Value;
use std::hint::black_box;
use std::sync::Arc;

/// Room for so many writes stays for the next operation. One may write millions of times.
const WRITES_KEPT_MAX: usize = 1 << 12;

/// Bytes that a processor fetches from memory at once.
const LINE_BYTES: usize = 64;
/// So much of a value is fetched before it is overwritten.
const FETCHED_LINES_MAX: usize = 16;

/// What one operation changed.
#[derive(Default)]
pub(crate) struct Undo {
    /// Where each entry lies that was written, with its value before, in the order of the writes.
    pub(crate) writes: Vec<(usize, Option<Value>)>,
    /// A value that was overwritten. If nobody else has it, a new one may lie where it lies.
    spare: Option<Value>,
}

impl Undo {
    /// Nothing is taken back any more. The room is used again by the next operation.
    pub(crate) fn clear(&mut self) {
        self.spare = self.writes.pop().and_then(|(_, before)| before);
        self.writes.clear();
        self.writes.shrink_to(WRITES_KEPT_MAX);
        if let Some(spare) = &self.spare {
            fetch(spare);
        }
    }

    /// A block is through. The value stays in memory for nobody: who knows when the next one comes.
    pub(crate) fn end_block(&mut self) {
        self.spare = None;
    }

    /// A value with these bytes. Many values are as long as those that they overwrite. To let one
    /// of these go its memory is touched anyway, and that of a new one would be as cold.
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

/// Reads a little of each part of a value: it was written long ago, and memory brings it while the
/// processor goes on with what does not need it. Whoever asks whether the value is nobody else's,
/// and overwrites it, would wait for it with nothing else to do.
fn fetch(value: &Value) {
    let lines = value.iter().step_by(LINE_BYTES).take(FETCHED_LINES_MAX);
    black_box((Arc::strong_count(value), lines.fold(0, |all, byte| all ^ byte)));
}
