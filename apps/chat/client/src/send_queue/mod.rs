//! Sends operations in order, exactly once, and encrypted if their room is.
//!
//! `delivery` manages the queue, `attempt` makes one attempt, and `retry` repeats attempts. `batch`
//! puts many messages in each request, for imports.

mod attempt;
mod batch;
mod delivery;
mod retry;

pub use batch::EncryptedBatch;
