//! Plans the import of messages from other chats. The command-line client parses their logs.
//!
//! [`ImportPlan`] packs the messages into multi-operation requests ("envelopes") for a single
//! client session, with each operation signed by its own author's key.
//!
//! The caller generates and stores those keys. A key is never derived from a nickname, because
//! anybody who knows the nickname could then compute the key.

mod deleted;
mod log_time;
mod message;
mod plan;
mod stamp;

#[doc(hidden)]
pub use deleted::DeletedImport;
pub use log_time::{LogDay, LogTime};
pub use message::{LoggedFile, Message};
pub use plan::{Envelope, ImportPlan, Origin, PlannedBlob, PlannedOperation};
pub use stamp::read_stamp;
