//! Runs the README's test command. `.ci/run` runs that command itself instead.

use super::tests::count_results;
use crate::libtest;
use crate::process::{capture, cargo};
use crate::report::Report;
use crate::tree::Tree;

pub(crate) fn run(tree: &Tree) -> Report {
    let finished = match capture(&mut cargo(tree, &["test", "--release", "--no-fail-fast"])) {
        Ok(finished) => finished,
        Err(reason) => return Report::one_failed(reason),
    };
    let mut report = count_results(&finished.stdout, &libtest::skipped(&finished.stderr));
    if !finished.success && libtest::counts(&finished.stdout).failed == 0 {
        report.failures = vec![format!("`cargo test --release` failed\n{}", finished.stderr)];
    }
    report
}
