//! A reusable buffer for each thread, so that encoding a key or a value does not allocate.

use std::cell::Cell;

/// A buffer that has grown beyond this size is freed instead of being kept.
const MAX_KEPT_BYTES: usize = 256 * 1024;

thread_local! {
    static SCRATCH: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// Calls `work` with an empty buffer. A nested call gets a new buffer.
pub(crate) fn with_scratch<T>(work: impl FnOnce(&mut Vec<u8>) -> T) -> T {
    // The buffer is unavailable while the thread exits, in which case a temporary one is used.
    let mut bytes = SCRATCH.try_with(Cell::take).unwrap_or_default();
    let result = work(&mut bytes);
    if bytes.capacity() <= MAX_KEPT_BYTES {
        bytes.clear();
        let _ = SCRATCH.try_with(|scratch| scratch.set(bytes));
    }
    result
}
