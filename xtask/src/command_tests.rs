//! Runs the end-to-end tests that have their own commands, because they are too slow for CI.

use crate::packages;
use crate::process::{cargo, succeeds};
use crate::tiers::{self, Suite};
use crate::tree::Tree;
use std::io;
use std::process::Command;

/// Returns a command that runs the ignored tests of one of the product's suites.
pub(crate) fn command(tree: &Tree, suite: &Suite) -> Command {
    let mut tests = cargo(tree, &["test", "--release"]);
    tests.args(packages::product());
    tests.args(suite.programs.iter().flat_map(|program| ["--test", program]));
    tests.args(["--", "--ignored"]).args(suite.filters);
    tests
}

/// `cargo xtask files`: runs the tests of 100 MiB files, of whole chat logs, and of push
/// notifications with their real delays, one at a time. Returns true if they pass.
pub(crate) fn files(tree: &Tree) -> io::Result<bool> {
    succeeds(command(tree, &tiers::FILES).args(["--nocapture", "--test-threads", "1"]))
}

/// `cargo xtask reports`: runs each benchmark briefly, and checks that its report is complete.
/// Returns true if the tests pass.
pub(crate) fn reports(tree: &Tree) -> io::Result<bool> {
    let mut tests = cargo(tree, &["test", "--release", "--workspace"]);
    tests.args(tiers::REPORTS.programs.iter().flat_map(|program| ["--test", program]));
    succeeds(tests.args(["--", "--ignored"]))
}

/// The number of seeds that `cargo xtask rooms` tries by default.
pub(crate) const ROOM_SEEDS: &str = "1000";

/// `cargo xtask rooms`: runs the randomised test of end-to-end encrypted rooms with more seeds than
/// CI does. Returns true if they pass and every injected bug is detected.
pub(crate) fn rooms(tree: &Tree, seeds: &str) -> io::Result<bool> {
    let mut tests = cargo(tree, &["test", "--release", "--features", "outvote-chat/injected-bugs"]);
    tests.args(packages::product()).args(["--test", "app", "--"]);
    tests.args(["rules::sealed::model", "rules::injected_bugs", "disabling_any_device_list_rule"]);
    tests.args(["--include-ignored", "--nocapture"]);
    succeeds(tests.env("OUTVOTE_ROOM_SEEDS", seeds))
}
