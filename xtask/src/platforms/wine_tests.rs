//! Builds the programs and the libraries' tests for Windows, and runs them under Wine.

use super::standard_library::cargo_for;
use super::wine::Wine;
use crate::libtest;
use crate::process::{capture, cargo, output};
use crate::programs::programs_in;
use crate::report::Report;
use crate::steps::tests::judge;
use crate::system_package::SystemPackage;
use crate::tiers::SLOW_REASON;
use crate::tree::Tree;
use std::io::{self, Write as _};
use std::path::PathBuf;

/// The C compiler and linker for Windows.
pub(crate) const MINGW: SystemPackage =
    SystemPackage { name: "gcc-mingw-w64-x86-64-win32", programs: &["x86_64-w64-mingw32-gcc"] };
const TRIPLE: &str = "x86_64-pc-windows-gnu";
/// Both builds select the same packages and a test, so that they share their dependencies.
const SELECTION: &str = "-p outvote-cli -p outvote -p outvote-storage -p outvote-transport -p my-chat --features outvote-cli/overlay --test storage";
const MORE_TESTS: &str = "--test promise_stories --test transport --test chaos --test cluster";
/// The tests that Wine cannot run, and what it does differently from Windows.
const GAPS: &[(&str, &str)] = &[
    ("many_silent_strangers_cannot_lock_out_a_member", SLOW_SOCKETS),
    ("many_connections_from_one_members_address_cannot_lock_out_another_member", SLOW_SOCKETS),
    (
        "a_client_that_queries_and_never_reads_is_disconnected_while_others_continue",
        "Wine keeps a closed socket connected until its queued data is sent",
    ),
];
const SLOW_SOCKETS: &str = "Wine can take longer than the handshake timeout to open 300 connections";

fn build(tree: &Tree, subcommand: &str, arguments: &str) -> Result<String, String> {
    MINGW.find_or_install(tree)?;
    let mut build = cargo_for(tree, TRIPLE, subcommand)?;
    build
        .args(SELECTION.split(' '))
        .args(arguments.split(' '))
        .arg("--message-format=json-render-diagnostics");
    let built = capture(&mut build)?;
    if built.success {
        Ok(built.stdout)
    } else {
        Err(format!("the build for Windows failed\n{}", built.stderr))
    }
}

/// Uses the programs as a user does, also together with the Linux program.
pub(super) fn scenarios(tree: &Tree) -> Result<Report, String> {
    let wine = Wine::install(tree)?;
    build(tree, "build", "--bins")?;
    let mut script = wine.session(tree.root(), "python3");
    script.arg("xtask/scripts/wine_scenarios.py").arg(tree.target().join(TRIPLE).join("cross"));
    let printed = output(script.arg(linux_program(tree)?), "a scenario failed")?;
    Ok(Report { passed: printed.lines().count() as u64, ..Report::default() })
}

/// Returns the program that `LINUX_PROGRAM` names, such as an earlier release, or else builds one.
fn linux_program(tree: &Tree) -> Result<PathBuf, String> {
    if let Some(program) = std::env::var_os("LINUX_PROGRAM") {
        return Ok(program.into());
    }
    output(&mut cargo(tree, &["build", "--release", "--bin=outvote"]), "the build for Linux failed")?;
    Ok(tree.target().join("release/outvote"))
}

/// Runs the tests of storage, transport and the library.
pub(super) fn libraries(tree: &Tree) -> Result<Report, String> {
    let wine = Wine::install(tree)?;
    let mut out = String::new();
    let mut errors = String::new();
    let mut crashes = Vec::new();
    for program in programs_in(&build(tree, "test", &format!("--no-run {MORE_TESTS}"))?) {
        let _ = writeln!(io::stderr(), "Running {} under Wine", program.name());
        let run = |arguments: &[&str]| {
            let mut tests = wine.session(&program.folder, "wine");
            tests.arg(&program.path).args(GAPS.iter().flat_map(|(test, _)| ["--skip", test]));
            // One thread of Wine's server handles all sockets, so concurrent clusters time out.
            capture(tests.arg("--test-threads=1").args(arguments))
        };
        // The first run names the slow tests, and the second one runs them.
        let mut finished = run(&[])?;
        let ignored = libtest::ignored(&finished.stdout);
        let slow = ignored.iter().filter(|test| test.reason == SLOW_REASON);
        let slow: Vec<&str> = slow.map(|test| test.name.as_str()).collect();
        if !slow.is_empty() {
            let second = run(&[&["--ignored", "--exact"], &slow[..]].concat())?;
            finished.stdout = finished.stdout.replace(&format!("... ignored, {SLOW_REASON}"), "runs later");
            finished.success &= second.success;
            finished.stdout += &second.stdout;
            finished.stderr += &second.stderr;
        }
        if !finished.success && libtest::counts(&finished.stdout).failed == 0 {
            crashes.push(format!("{} exited with an error\n{}", program.name(), finished.tail()));
        }
        out += &finished.stdout;
        errors += &finished.stderr;
    }
    let mut report = judge(&out, &libtest::skipped(&errors));
    report.failures.extend(crashes);
    report.skipped.extend(GAPS.iter().map(|(test, gap)| format!("{test}: {gap}")));
    Ok(report)
}
