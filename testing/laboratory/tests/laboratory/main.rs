//! Tests the output of the testing commands, and that it is deterministic.

#[path = "../../../../crates/cli/tests/common/mod.rs"]
mod common;

mod advise;
mod scenarios;
mod sim;
