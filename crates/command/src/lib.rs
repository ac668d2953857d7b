//! What the commands of the `outvote` program share, those of operators and those of the chat.
//!
//! This crate is a part of that program and promises no stable interface. Applications use the
//! crate `outvote`.

// What a command says, and how it ends.
pub mod failure;
pub mod output;
pub mod progress;
pub mod time_words;

// What it is given.
pub mod address;
pub mod files;
pub mod home_folder;
pub mod text_arguments;
pub mod web_address;

// Signals.
pub mod first_process;
pub mod stopping;

// How it talks to a cluster.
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
