//! The commands that operate replicas, for any application.

mod log_lines;
mod members;
mod moved;
mod parameters;
mod split;
mod votes;

// These modules are public only for the `outvote` program, and have no stable interface.
#[doc(hidden)]
pub mod arguments;
#[doc(hidden)]
pub mod cluster_folder;
#[doc(hidden)]
pub mod commands;
#[doc(hidden)]
pub mod hooks;
#[doc(hidden)]
pub mod medium;
#[doc(hidden)]
pub mod memory;
#[doc(hidden)]
pub mod proof_file;
#[doc(hidden)]
pub mod snapshot_source;
#[doc(hidden)]
pub mod trust;

