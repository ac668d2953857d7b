//! Runs `cargo clippy` and `cargo doc`.

use crate::priority::use_idle_time;
use crate::process::{capture, low_priority_cargo, output};
use crate::report::Report;
use crate::tree::Tree;

/// The release profile reuses the macros and C libraries that were built for the tests.
const PROFILE: &[&str] = &["--quiet", "--release"];
/// Every warning is an error, except that a reviewer decides whether a long function is too long.
const LINT_LEVELS: &[&str] = &["--", "-D", "warnings", "--force-warn", "clippy::too_many_lines"];

/// Checks every target of every crate, with all the features that the workspace enables.
pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    let check = || {
        // `--all-targets` would also check each library as a benchmark, even one without tests.
        let warnings = lint(tree, &["--workspace", "--lib", "--bins", "--tests", "--examples"])?;
        document(tree)?;
        Ok::<_, String>(Report { warnings, ..Report::one_passed() })
    };
    check().unwrap_or_else(Report::one_failed)
}

/// Checks the packaged build, which lacks the `demo` feature, and the library without its HTTP
/// server and without `unstable`, which the chat enables in the whole workspace.
pub(crate) fn fewer_features(tree: &Tree) -> Report {
    use_idle_time();
    let check = || {
        lint(tree, &["--workspace", "--no-default-features"])?;
        lint(tree, &["--package=outvote", "--no-default-features"])?;
        lint(tree, &["--package=outvote-operator"])
    };
    check().map_or_else(Report::one_failed, |_| Report::one_passed())
}

/// Runs Clippy, and returns its warnings.
fn lint(tree: &Tree, selection: &[&str]) -> Result<Vec<String>, String> {
    let arguments =
        [&["clippy", "--keep-going", "--message-format=short"], PROFILE, selection, LINT_LEVELS].concat();
    let finished = capture(&mut low_priority_cargo(tree, &arguments))?;
    let warnings =
        finished.stderr.lines().filter(|line| line.contains(": warning: ")).map(str::to_owned).collect();
    finished.stdout_or(&format!("`cargo {}` failed", arguments.join(" "))).map(|_| warnings)
}

/// Checks the documentation of every library, including that of private items.
fn document(tree: &Tree) -> Result<(), String> {
    let arguments =
        [&["doc", "--workspace", "--no-deps", "--lib", "--document-private-items"], PROFILE].concat();
    let mut command = low_priority_cargo(tree, &arguments);
    command.env("RUSTDOCFLAGS", "-D warnings");
    output(&mut command, "`cargo doc --document-private-items` reported problems").map(drop)
}
