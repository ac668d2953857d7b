//! Starts and stops a replica's threads, and moves them from one epoch to the next.
//!
//! # The threads of a replica
//!
//! If any of these threads except `overlay` fails or panics, the process exits. A membership change
//! restarts `core`, `log`, `answers`, `lookups` and `audit` (`epochs.rs`), while the other threads
//! keep running.
//!
//! | Thread | Work | Blocks on |
//! | --- | --- | --- |
//! | `start` | Opens the data and starts the other threads, and then ends | The disk |
//! | `core` | Runs layers 1 and 2 and the connections that carry votes | Its queue and its sockets, but never the disk or bulk cryptography |
//! | `log` | Writes the log | The disk, with one write and one flush for all pending records |
//! | `execution` | Runs the ledger: state, archive, checkpoints and state transfer | Reads from the state database |
//! | `queries` | Four threads answer queries on snapshots of the state, at low priority, if the application allows it | Reads from the state database |
//! | `answers` | Reads the blocks and state that lagging peers ask for | The archive and snapshots |
//! | `state` | Commits to the state database, as its only writer, and copies it to a new file to erase deleted data | The disk |
//! | `lookups` | Serves receipts, block streams and reports to clients, at low priority | The archive |
//! | `audit` | Verifies the client signatures that the replica skipped when it voted (X6), at low priority | The archive |
//! | `blobs` | Reads and writes the chunks of blobs, at low priority | The disk |
//! | `backup` | Writes backups, at low priority | The disks |
//! | `verify-N` | Verifies signatures in batches | Its queue |
//! | Tokio workers | Handle handshakes, bulk transfers and client connections | The network |
//! | `overlay` | Owns the UDP socket, if a member has no public address. It restarts itself instead of ending the process. | The network |
//! | `http` | Serves the web app, the API and metrics, at low priority | The network |
//!
//! Each producer limits how much it adds to a queue, so overload causes backpressure instead of
//! unbounded memory use. Rate limits reduce the harm that a flooding client can do, but other users
//! still slow down under some floods. `outvote attack` measures by how
//! much.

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
