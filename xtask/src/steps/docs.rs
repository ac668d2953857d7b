//! Checks that every crate's documentation builds without warnings, and runs the examples that
//! `cargo test --release` leaves out.

use super::clippy::cargo_with_clippy;
use super::tests::{exclusions, judge};
use crate::priority::use_idle_time;
use crate::process::{capture, cargo, output};
use crate::report::Report;
use crate::tree::Tree;
use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;

const RUSTDOC_JSON: &str = "xtask/scripts/rustdoc-json";
/// Selecting the whole workspace reuses the dependencies that clippy has checked.
const DOCUMENT: &[&str] = &["doc", "--quiet", "--workspace", "--no-deps", "--release", "--keep-going"];
const EXAMPLES: &[&str] = &["test", "--doc", "--workspace", "--release", "--no-fail-fast"];

/// Writes rustdoc's JSON for every crate, and returns the directory that holds it. Warnings are
/// errors. This step and the API check share a single run.
pub(crate) fn document(tree: &Tree) -> Result<PathBuf, String> {
    static DOCUMENTED: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let run = || {
        let directory = tree.target().join("doc");
        // Cargo does not know the JSON files, so it would neither remove nor refresh them.
        let _ = fs::remove_dir_all(&directory);
        let mut rustdoc = cargo_with_clippy(tree, DOCUMENT);
        rustdoc.env("RUSTDOC", tree.path(RUSTDOC_JSON)).env("RUSTDOCFLAGS", "-D warnings");
        let hint = "see `cargo doc --workspace --no-deps --document-private-items`";
        output(&mut rustdoc, &format!("rustdoc or clippy reported problems; {hint}")).map(|_| directory)
    };
    DOCUMENTED.get_or_init(run).clone()
}

pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    Report::of(document(tree))
}

pub(crate) fn examples(tree: &Tree) -> Report {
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
