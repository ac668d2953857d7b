//! The tools that Outvote's tests and benchmarks share. This crate is internal to Outvote.
//!
//! `wait` polls conditions, `ports` reserves ports, and `child` ends child processes. `files` and
//! `host` prepare the host, and `skipped` reports the tests that it cannot run. [`http`] is a
//! minimal client, and [`proxy`] injects network faults.
//!
//! Three parts need more dependencies, so each has a feature of the same name. `program` runs the
//! `outvote` program as a user does, and panics on failure. `impostor` forges a replica's
//! responses, and counts round trips with `rounds`. `cluster` controls replica processes for
//! benchmarks and fault injection, and returns errors. It exists only on Unix.

mod wait;

mod child;
mod file_search;
mod files;
mod host;
mod ports;
mod skipped;

pub mod http;
pub mod proxy;

#[cfg(all(feature = "cluster", unix))]
pub mod cluster;
#[cfg(feature = "impostor")]
pub mod impostor;
#[cfg(feature = "program")]
mod program;
#[cfg(feature = "impostor")]
pub mod rounds;

pub use child::{KillOnDrop, signal};
pub use file_search::{contains_bytes, files_containing};
pub use files::{assert_mode, copy_all, os_string, set_mode, symlink};
pub use host::{clock_library, raise_open_file_limit};
pub use ports::{LINKS_ABOVE, free_ports, reserve_ports};
#[cfg(feature = "program")]
pub use program::*;
pub use skipped::{can_trace, cannot_be_done_here};
pub use wait::{holds_within, holds_within_async, until, until_async};
