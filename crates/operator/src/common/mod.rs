//! Code shared by the operator commands and the other commands of a program: output, exit codes,
//! directories and connections.

// Output and exit codes.
pub(crate) mod command_advice;
pub mod failure;
pub mod output;
pub mod program_name;
pub mod progress;
pub(crate) mod remedy_delay;
pub mod time_format;

// Arguments and input files.
pub mod files;
pub(crate) mod history_report;
pub mod home_dir;
pub(crate) mod logic_report;
pub mod web_address;

// Signals.
pub mod stopping;

// Communication with a cluster.
pub mod cluster_report;
pub mod cluster_status;
pub mod connection;
pub mod evidence_report;
pub mod following;
mod members_report;
pub(crate) mod rules_report;
pub mod sending;
mod status_response;
pub(crate) mod upgrade_report;

pub use outvote_client_dir::{address, clock, discovery, http, seen};
