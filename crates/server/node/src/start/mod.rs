//! Starts and stops a replica's threads, and moves them from one epoch to the next.

mod backups;
mod epoch_runtime;
mod epochs;
mod evidence_files;
mod execution;
mod maintenance;
mod node;
mod rejoining;
mod running;
mod sockets;
mod start_thread;
#[cfg_attr(not(feature = "http"), path = "no_web.rs")]
mod web;
mod web_announcement;

#[cfg(test)]
pub(crate) use epoch_runtime::{Ports, queues};
pub use node::Node;
pub use running::RunningNode;
pub use sockets::Listeners;
