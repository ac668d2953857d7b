//! `cargo xtask schedules`: runs each test of `testing/schedules` under a million thread schedules,
//! or the requested number.

use crate::process::cargo;
use crate::tree::Tree;
use std::io::{self, BufRead, BufReader, Write};
use std::process::Stdio;

/// The directory of the tests. Each file is a separate test program.
const TESTS: &str = "testing/schedules/tests/";
/// The default number of schedules per test.
const COUNT: &str = "1000000";
/// The end of the line that a test prints when all its schedules pass.
const PASSED_MARK: &str = " schedules, none failed";
/// Part of the line that a test prints when a schedule fails.
const FAILED_MARK: &str = ": failed under schedule ";

const USAGE: &str = "cargo xtask schedules [--count N] [--seed S] [--only TEST]";

/// Runs the command, and returns true if every schedule passed.
///
/// # Errors
/// Fails if writing the output fails or Cargo cannot be started.
pub(crate) fn run(tree: &Tree, arguments: &[&str], out: &mut impl Write) -> io::Result<bool> {
    let mut count = COUNT;
    let mut seed = "0";
    let mut only = None;
    let (pairs, rest) = arguments.as_chunks();
    for [option, value] in pairs {
        match *option {
            "--count" => count = value,
            "--seed" => seed = value,
            "--only" => only = Some(*value),
            _ => return writeln!(out, "{USAGE}").map(|()| false),
        }
    }
    let is_some = count.parse::<u64>().is_ok_and(|count| count > 0);
    if !rest.is_empty() || !is_some || seed.parse::<u64>().is_err() {
        return writeln!(out, "{USAGE}").map(|()| false);
    }
    // Selecting the whole workspace avoids rebuilding dependencies with different features.
    let mut command = cargo(tree, &["test", "--workspace", "--release", "--no-fail-fast"]);
    command.args(programs(tree).iter().flat_map(|name| ["--test", name]));
    command.arg("--").args(only).args(["--nocapture", "--test-threads", "1"]);
    command.env("OUTVOTE_SCHEDULES", count).env("OUTVOTE_SCHEDULES_SEED", seed);
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
    let mut passed = 0u64;
    let mut failures = Vec::new();
    for line in child.stdout.take().into_iter().flat_map(|stdout| BufReader::new(stdout).lines()) {
        let line = line?;
        if line.ends_with(PASSED_MARK) {
            passed += 1;
            writeln!(out, "{}", line.rsplit(" ... ").next().unwrap_or(&line))?;
        } else if line.contains(FAILED_MARK) {
            failures.push(line.rsplit(" ... ").next().unwrap_or(&line).to_owned());
            writeln!(out, "{line}")?;
        } else if line.starts_with("OUTVOTE_SCHEDULE=") {
            writeln!(out, "{line}")?;
        }
        out.flush()?;
    }
    let is_good = child.wait()?.success() && failures.is_empty() && passed > 0;
    let detail = match failures.first() {
        None => format!("{passed} tests, {count} schedules each"),
        Some(first) => first.clone(),
    };
    writeln!(out, "{detail}")?;
    Ok(is_good)
}

/// The names of the test programs.
fn programs(tree: &Tree) -> Vec<String> {
    let files = tree.files().into_iter();
    let names = files.filter_map(|path| Some(path.strip_prefix(TESTS)?.strip_suffix(".rs")?.to_owned()));
    names.filter(|name| !name.contains('/')).collect()
}
