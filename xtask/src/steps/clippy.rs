//! Runs clippy on every target of every crate, and on the packaged build, which lacks the `demo`
//! feature.

use crate::priority::use_idle_time;
use crate::process::{low_priority_cargo, output};
use crate::report::Report;
use crate::tree::Tree;
use std::process::Command;

const WRAPPER: &str = "xtask/scripts/clippy";
/// All code. `--all-targets` would check every library a second time, as an empty benchmark. The
/// release profile lets clippy share build scripts and macros with the tests.
const EVERYTHING: &[&str] = &["--workspace", "--lib", "--bins", "--tests", "--examples", "--release"];
/// The code without optional features such as `demo`, which lets a replica lie. Selecting the whole
/// workspace keeps the dependencies' features, so only the affected crates are checked again.
const WITHOUT_DEMO: &[&str] = &["--workspace", "--lib", "--bins", "--no-default-features", "--release"];

pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    let mut report = Report::default();
    for selection in [EVERYTHING, WITHOUT_DEMO] {
        let problem = format!("clippy reported problems; see `cargo clippy {}`", selection.join(" "));
        report.add(Report::of(output(
            cargo_with_clippy(tree, &["check", "--quiet"]).args(selection),
            &problem,
        )));
    }
    report
}

/// Returns a command that runs Cargo at low priority, with clippy in place of the compiler for the
/// workspace's crates. Warnings are errors.
pub(crate) fn cargo_with_clippy(tree: &Tree, arguments: &[&str]) -> Command {
    let mut command = low_priority_cargo(tree, arguments);
    command.env("RUSTC_WORKSPACE_WRAPPER", tree.path(WRAPPER));
    command
}
