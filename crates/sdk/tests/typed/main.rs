//! The typed layer without a cluster. `crates/outvote/tests/cluster/typed.rs` tests it with one.
#![allow(clippy::unwrap_used, reason = "tests")]

mod support;

mod codec;
mod determinism;
mod files;
mod keys;
mod state_machine;
mod tables;
mod unstable;
