//! Tests of the node's public components. Whole nodes are tested in the `outvote` crate.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test stops at the first surprise"
)]

mod build_settings;
mod clocks;
mod config;
mod guard;
mod http;
mod https;
mod new_folders;
mod supervision;
mod text_files;
