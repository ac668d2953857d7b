//! Runs the documentation's examples that `cargo test --release` leaves out.

use super::tests::{exclusions, judge};
use crate::process::{capture, cargo};
use crate::report::Report;
use crate::tree::Tree;

const EXAMPLES: &[&str] = &["test", "--doc", "--workspace", "--release", "--no-fail-fast"];

pub(crate) fn run(tree: &Tree) -> Report {
    run_examples(tree).unwrap_or_else(Report::one_failed)
}

fn run_examples(tree: &Tree) -> Result<Report, String> {
    let finished = capture(cargo(tree, EXAMPLES).args(exclusions(tree)?))?;
    let mut report = judge(&finished.stdout, &[]);
    if report.is_good() {
        report.failures.extend(finished.stdout_or("the documentation examples exited with an error").err());
    }
    Ok(report)
}
