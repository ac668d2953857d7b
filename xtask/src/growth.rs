//! `cargo xtask bench growth`: builds the program and measures how a cluster scales.

use crate::nightly::build_program;
use crate::tree::Tree;
use std::io;
use std::process::Command;

/// The directory of the recorded measurements, relative to the target directory.
const RECORDS: &str = "growth";

/// Builds the program, runs the benchmark, and returns true on success.
///
/// The report is regenerated from the last full run of each series, or else its last quick run. A
/// series without a recorded run keeps its published figures.
///
/// # Errors
/// Fails if a program cannot be started.
pub(crate) fn growth(tree: &Tree, arguments: &[&str]) -> io::Result<bool> {
    let Some(program) = build_program(tree)? else { return Ok(false) };
    let done = Command::new(program)
        .arg("growth")
        .arg("--record")
        .arg(tree.target().join(RECORDS))
        .arg("--write")
        .arg(tree.path("docs"))
        .args(arguments)
        .current_dir(tree.root())
        .status()?;
    Ok(done.success())
}
