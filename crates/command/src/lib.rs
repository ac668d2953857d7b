//! Code shared by the operator commands and the chat commands of the `outvote` program: output,
//! exit codes, directories, identities and connections.
//!
//! This crate is internal to Outvote and has no stable interface. Applications use the `outvote`
//! crate.

// Output and exit codes.
pub mod failure;
pub mod output;
pub mod progress;
pub mod time_words;

// Arguments and input files.
pub mod address;
pub mod files;
pub mod home_folder;
pub mod text_arguments;
pub mod web_address;

// Signals.
pub mod first_process;
pub mod stopping;

// Communication with a cluster.
pub mod cluster_clock;
pub mod cluster_report;
pub mod connection;
pub mod discovery;
pub mod evidence_report;
pub mod following;
pub mod http;
pub mod identities;
pub mod members_report;
pub mod seen;
pub mod sending;
