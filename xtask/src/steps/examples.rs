//! Runs the documentation's examples that `cargo test --release` leaves out.

use super::tests::judge;
use crate::metadata;
use crate::packages::{self, is_tool};
use crate::process::{capture, cargo};
use crate::report::Report;
use crate::tree::Tree;

const EXAMPLES: &[&str] = &["test", "--doc", "--release", "--no-fail-fast"];

pub(crate) fn run(tree: &Tree) -> Report {
    run_examples(tree).unwrap_or_else(Report::one_failed)
}

fn run_examples(tree: &Tree) -> Result<Report, String> {
    // The program and `workspace-hack` have no examples, but the features depend on them.
    let is_needed = |name: &str| ["outvote-cli", "workspace-hack"].contains(&name);
    let members = metadata::members(tree)?;
    let product = packages::matching(&members, |member| {
        is_needed(&member.name) || !(member.is_default || is_tool(&member.name))
    });
    let mut report = Report::default();
    // One selection of both would give some libraries other features, and compile them again.
    for selection in [product, packages::tools(&members)] {
        let finished = capture(cargo(tree, EXAMPLES).args(selection))?;
        let mut part = judge(&finished.stdout, &[]);
        if part.is_good() {
            part.failures.extend(finished.stdout_or("the documentation examples exited with an error").err());
        }
        report.add(part);
    }
    Ok(report)
}
