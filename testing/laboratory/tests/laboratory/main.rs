//! What the laboratory's commands say, and that the same input gives the same again.

#[path = "../../../../crates/cli/tests/common/mod.rs"]
mod common;

mod advise;
mod games;
mod sim;
