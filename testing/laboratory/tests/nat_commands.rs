//! The tests of the `outvote` program that check more with NAT traversal. The laboratory's program
//! has that feature, so the checks need not build `outvote` a second time. The other tests in these
//! files have run already, and `xtask/src/steps/tool_tests.rs` names the ones to repeat.

#![allow(dead_code, reason = "the files also have helpers for the program's other tests")]
#![allow(clippy::disallowed_methods, reason = "tests change files as other programs do")]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test stops at the first surprise")]

#[path = "../../../crates/cli/tests/commands/door.rs"]
mod door;
#[path = "../../../crates/cli/tests/commands/gather.rs"]
mod gather;
#[path = "../../../crates/cli/tests/commands/guides.rs"]
mod guides;
#[path = "../../../crates/cli/tests/commands/hosts.rs"]
mod hosts;
#[path = "../../../crates/cli/tests/commands/join_tokens.rs"]
mod join_tokens;
#[path = "../../../crates/cli/tests/commands/key_addresses.rs"]
mod key_addresses;
#[path = "../../../crates/cli/tests/commands/own_machines.rs"]
mod own_machines;
#[path = "../../../crates/cli/tests/commands/released.rs"]
mod released;

const PROGRAM: &str = env!("CARGO_BIN_EXE_outvote-laboratory");
