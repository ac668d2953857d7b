//! Runs other programs.

use crate::tree::Tree;
use std::ffi::OsStr;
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

    /// Returns the standard output if the program succeeded, and otherwise `problem` followed by
    /// the last lines of the output.
    pub(crate) fn stdout_or(self, problem: &str) -> Result<String, String> {
        if self.success { Ok(self.stdout) } else { Err(format!("{problem}\n{}", self.tail())) }
    }
}

/// Returns a command that runs a program in `folder`.
pub(crate) fn command(folder: &Path, program: impl AsRef<OsStr>, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(folder);
    // Cargo describes the xtask package in these variables. The build script of `ring` watches
    // them, so alternating between `cargo xtask` and plain Cargo would rebuild most crates.
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    for name in names.filter(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")) {
        command.env_remove(name);
    }
    command
}

/// Returns a command that runs Cargo in the checkout.
pub(crate) fn cargo(tree: &Tree, arguments: &[&str]) -> Command {
    command(tree.root(), cargo_path(), arguments)
}

/// Like [`cargo`], but at a low CPU priority, so that tests with timeouts go first.
pub(crate) fn low_priority_cargo(tree: &Tree, arguments: &[&str]) -> Command {
    command(tree.root(), "nice", &[&["-n", "19", &cargo_path()], arguments].concat())
}

/// Runs a command and captures its output. Fails only if the program cannot be started.
pub(crate) fn capture(command: &mut Command) -> Result<Finished, String> {
    let output = command.stdin(Stdio::null()).output().map_err(|error| {
        format!("cannot start {}: {error}; check that it is installed", command.get_program().display())
    })?;
    Ok(Finished {
        success: output.status.success(),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}

/// Runs a program in `folder` and captures its output.
pub(crate) fn run(folder: &Path, program: &str, arguments: &[&str]) -> Result<Finished, String> {
    capture(&mut command(folder, program, arguments))
}

/// Runs a command that must succeed, and returns its standard output.
pub(crate) fn output(command: &mut Command, problem: &str) -> Result<String, String> {
    capture(command)?.stdout_or(problem)
}

/// Runs a command that prints to the terminal, and returns true if it succeeds.
pub(crate) fn succeeds(command: &mut Command) -> io::Result<bool> {
    Ok(command.status()?.success())
}

/// Returns the path of the Cargo that started xtask, so that both use the same toolchain.
pub(crate) fn cargo_path() -> String {
    std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned())
}

/// Returns true in CI, where a test may be skipped only if it needs a special host.
pub(crate) fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| value == "true")
}
