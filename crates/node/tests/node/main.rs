//! Tests of the node's individual components. Whole nodes are tested in the `outvote` crate.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test stops at the first surprise"
)]
#![allow(unreachable_pub, reason = "the included source files are public in their own crate")]

#[path = "../../src/sync.rs"]
#[allow(unused_imports, reason = "what others share")]
mod sync;

/// Where the node has it.
mod process {
    pub(crate) use crate::client_pieces::activity::Activity;
}

mod archive;
mod blob_fetches;
mod blob_pieces;
mod blob_rate;
mod client_pieces;
mod clocks;
mod config;
mod connection_slots;
mod crowds;
mod fetch_scheduling;
mod guard;
mod held_copies;
mod http;
mod https;
mod leading;
mod members_frames;
mod new_folders;
mod newcomers;
mod recorder;
mod retention_hold;
mod silent_members;
mod state_commits;
mod supervision;
mod text_files;
