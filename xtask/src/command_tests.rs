//! Runs some end-to-end tests, for the commands that CI leaves out.

use crate::process::{cargo, succeeds};
use crate::tree::Tree;
use std::io;
use std::process::Command;

/// Returns a command that runs a test program, with these arguments for the test harness.
pub(crate) fn command(tree: &Tree, program: &str, arguments: &[&str]) -> Command {
    let mut tests = cargo(tree, &["test"]);
    // The default members include `commands`, so it reuses the build of `cargo test --release`.
    let selection = (program != "commands").then_some("--workspace");
    tests.args(selection).args(["--release", "--test", program, "--"]).args(arguments);
    tests
}

/// `cargo xtask files`: runs the tests of 100 MiB files and of push notifications with their real
/// delays, one at a time. They are too slow for CI. Returns true if they pass.
pub(crate) fn files(tree: &Tree) -> io::Result<bool> {
    let mut tests = cargo(tree, &["test", "--release", "--test", "app", "--test", "commands", "--"]);
    succeeds(tests.args(["--ignored", "--nocapture", "--test-threads", "1", "large_files", "push_timing"]))
}

/// `cargo xtask rooms`: runs the randomised test of end-to-end encrypted rooms with more seeds than
/// CI does. Returns true if they pass and every injected bug is detected.
pub(crate) fn rooms(tree: &Tree, seeds: &str) -> io::Result<bool> {
    let mut tests =
        cargo(tree, &["test", "--release", "--package", "outvote-chat", "--features", "injected-bugs"]);
    tests.args(["--test", "app", "--", "rules::sealed::model", "rules::injected_bugs", "--nocapture"]);
    succeeds(tests.env("OUTVOTE_ROOM_SEEDS", seeds))
}
