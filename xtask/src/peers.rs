//! `cargo xtask bench peers`: builds and runs the comparison benchmark, which itself fetches and
//! builds the other systems.

use crate::nightly::{build, build_program};
use crate::process::cargo;
use crate::tree::Tree;
use std::io;
use std::process::Command;

/// The drivers for the other systems. They are a separate workspace, which keeps their dependencies
/// out of ours.
const SOURCES: &str = "bench/peer-drivers";
/// The directory of the other systems' binaries, relative to the target directory.
const TOOLS: &str = "peers";

/// Builds the programs, runs the benchmark, and returns true on success.
///
/// # Errors
/// Fails if a program cannot be started.
pub(crate) fn peers(tree: &Tree, arguments: &[&str]) -> io::Result<bool> {
    let Some(release) = build(tree)? else { return Ok(false) };
    let Some(program) = build_program(tree)? else { return Ok(false) };
    let done = Command::new(release.join("outvote-peers"))
        .arg("--program")
        .arg(program)
        .arg("--tools")
        .arg(tree.target().join(TOOLS))
        .arg("--sources")
        .arg(tree.path(SOURCES))
        .arg("--docs")
        .arg(tree.path("docs"))
        .args(arguments)
        .env("CARGO", cargo())
        .current_dir(tree.root())
        .status()?;
    Ok(done.success())
}
