//! Counts expensive work, so that tests can put a limit on the cost of an operation.
//!
//! The counters exist only with the feature `injected-bugs`, which releases never have. Without
//! it, `add` is empty and the compiler removes its calls.

#[cfg(feature = "injected-bugs")]
mod per_thread;

#[cfg(feature = "injected-bugs")]
pub use per_thread::{add, take};

/// A kind of work that is counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Counter {
    /// Calls of SHA-256's compression function, each of which hashes 64 bytes.
    Compressions,
    /// Key-value pairs that were expanded into an element of the state digest.
    Expansions,
    /// The bytes of keys and values that were committed to an in-memory state or archive.
    StoredBytes,
}

/// Does nothing, because this build has no counters.
#[cfg(not(feature = "injected-bugs"))]
#[inline]
pub const fn add(_: Counter, _: usize) {}
