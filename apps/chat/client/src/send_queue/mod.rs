//! Sends operations in order, exactly once, and encrypted if their room is.
//!
//! [`ChatSession::send`](crate::session::ChatSession::send) sends one operation, and [`Importer`]
//! sends many.

// `delivery` manages the queue, `attempt` makes one attempt, and `retry` repeats attempts. `import`
// sends many messages at once through `pipeline`, and `batch` encrypts them. `import_blob` uploads
// their large files, and `pace` limits their rate. `hand_over` leaves texts with the replicas while
// there is no quorum.
mod attempt;
mod batch;
mod busy;
mod delivery;
mod hand_over;
mod import;
mod import_blob;
mod new_room;
mod order;
mod pace;
mod pipeline;
mod retry;

pub(crate) use delivery::flush;
pub use import::{ImportMode, ImportOutcome, Importer};
