//! Runs other programs.

use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

/// How many of the last lines of a failed program's output are shown.
const SHOWN_LINES: usize = 60;

/// A program's output, and whether it succeeded.
#[derive(Clone, Debug)]
pub(crate) struct Finished {
    pub(crate) success: bool,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Finished {
    /// Returns the last lines of the output, for a failure message.
    pub(crate) fn tail(&self) -> String {
        let all: Vec<&str> = self.stderr.lines().chain(self.stdout.lines()).collect();
        let start = all.len().saturating_sub(SHOWN_LINES);
        all[start..].join("\n")
    }
}

/// Runs a program in `folder` and captures its output.
pub(crate) fn run(folder: &Path, program: &str, arguments: &[&str]) -> io::Result<Finished> {
    run_with(folder, program, arguments, &[])
}

/// Runs a program in `folder` with extra environment variables and captures its output.
pub(crate) fn run_with(
    folder: &Path,
    program: &str,
    arguments: &[&str],
    environment: &[(&str, &str)],
) -> io::Result<Finished> {
    let mut command = Command::new(program);
    remove_package_variables(&mut command);
    let output = command
        .args(arguments)
        .envs(environment.iter().copied())
        .current_dir(folder)
        .stdin(Stdio::null())
        .output()?;
    Ok(Finished {
        success: output.status.success(),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}

/// Like [`run_with`], but at the lowest CPU priority, so that tests with timeouts go first.
pub(crate) fn run_low_priority(
    folder: &Path,
    program: &str,
    arguments: &[&str],
    environment: &[(&str, &str)],
) -> io::Result<Finished> {
    run_with(folder, "nice", &[&["-n", "19", program], arguments].concat(), environment)
}

/// Returns the path of the Cargo that started xtask, so that both use the same toolchain.
pub(crate) fn cargo() -> String {
    std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned())
}

/// Returns true in CI, where a test may be skipped only if it needs a special host.
pub(crate) fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| value == "true")
}

/// Returns a command that runs Cargo.
pub(crate) fn cargo_command() -> Command {
    let mut command = Command::new(cargo());
    remove_package_variables(&mut command);
    command
}

/// Cargo describes the xtask package in these variables. The build script of `ring` watches them,
/// so alternating between `cargo xtask` and plain Cargo would otherwise rebuild most crates.
fn remove_package_variables(command: &mut Command) {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    for name in names.filter(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")) {
        command.env_remove(name);
    }
}
