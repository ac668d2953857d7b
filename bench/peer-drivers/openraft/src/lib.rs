//! A replicated key-value store on openraft, with only the parts that any user of that crate must
//! write.
//!
//! `types` defines the replicated data. `log_file` stores the log, `log_store` and `state`
//! implement openraft's storage traits, and `network` carries its messages. `groups` batches
//! waiting operations into one log entry.

mod types;

mod log_file;

mod log_store;
mod state;

mod network;

mod groups;

pub use groups::Groups;
pub use log_file::LogFile;
pub use log_store::LogStore;
pub use network::{Network, answer_member};
pub use state::State;
pub use types::{Group, TypeConfig};
