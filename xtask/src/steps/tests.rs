//! Builds and runs the Rust tests that `cargo test --release` leaves out: those of the packages
//! that are not default members of the workspace, and those that need NAT traversal.

use crate::libtest::{self, Ignored};
use crate::metadata;
use crate::priority::use_idle_time;
use crate::process::is_ci;
use crate::programs::{self, Program, ProgramRun};
use crate::report::Report;
use crate::tree::Tree;
use std::fs;
use std::sync::OnceLock;

/// How many lines of one failed test are shown; the rest is in the log.
const SHOWN_LINES: usize = 40;
/// The suffix of the file with a step's full output, in the target directory.
const LOG: &str = "xtask-tests.log";
/// The number of test programs that run concurrently. Most of them spend much of their time
/// waiting.
const CONCURRENCY: usize = 2;
/// The test programs that measure time. Other steps get only the CPU time that they leave.
const TIMING_SENSITIVE: &[&str] = &[
    "laboratory tests/attack.rs",
    "laboratory tests/bench.rs",
    "laboratory tests/flood.rs",
    "laboratory tests/growth.rs",
];
/// CI accepts a skipped test only if its reason starts with this text.
pub(super) const HOST_REASON: &str = "needs a host";
/// The tests of default members that check more with NAT traversal or the tools: the package, the
/// test program, and parts of the tests' names.
const PARTLY_REPEATED: [(&str, &str, &[&str]); 2] = [
    (
        "outvote-cli",
        "cli tests/commands/main.rs",
        &[
            "gather::the_defaults",
            "guides::the_readme",
            "help::every_command",
            "help::help_for_a_command",
            "join_tokens::a_bad_token",
            "key_addresses::",
            "tools::",
        ],
    ),
    ("outvote-operator", "operator tests/custom_application.rs", &["key_address"]),
];

/// Caches the build result. Running Cargo again could block on a lock that another step holds.
static BUILT: OnceLock<Result<Vec<Program>, String>> = OnceLock::new();

fn built(tree: &Tree) -> Result<Vec<Program>, String> {
    let is_reported = BUILT.get().is_some();
    let built = BUILT.get_or_init(|| build_selected(tree)).clone();
    built.map_err(|reason| {
        if is_reported { "the tests did not compile; see the step `build`".to_owned() } else { reason }
    })
}

/// Returns the arguments that narrow `--workspace` to the packages with tests for this step.
pub(super) fn exclusions(tree: &Tree) -> Result<Vec<String>, String> {
    let mut names = metadata::default_members(tree)?;
    // Without this package, the dependencies would get other features and be compiled again.
    names.retain(|name| name != "workspace-hack");
    names.retain(|name| PARTLY_REPEATED.iter().all(|(package, ..)| package != name));
    Ok(names.iter().map(|name| format!("--exclude={name}")).collect())
}

fn build_selected(tree: &Tree) -> Result<Vec<Program>, String> {
    let exclusions = exclusions(tree)?;
    let mut programs = programs::build(tree, &exclusions.iter().map(String::as_str).collect::<Vec<_>>())?;
    for (_, name, filters) in PARTLY_REPEATED {
        let program = programs.iter_mut().find(|program| program.name() == name);
        program.ok_or_else(|| format!("there is no test program `{name}`"))?.filters = filters;
    }
    Ok(programs)
}

/// Builds as much as possible without replacing a program that `cargo test` may be running.
pub(crate) fn build_tools(tree: &Tree) -> Report {
    use_idle_time();
    let build = || {
        let mut selection = exclusions(tree)?;
        selection.extend(metadata::tool_tests(tree)?.iter().map(|name| format!("--test={name}")));
        programs::build(tree, &selection.iter().map(String::as_str).collect::<Vec<_>>())
    };
    Report::of(build())
}

/// Builds the remaining binaries and test programs.
pub(crate) fn build(tree: &Tree) -> Report {
    match built(tree) {
        Ok(programs) if programs.is_empty() => Report::one_failed("there is no test program"),
        Ok(_) => Report::one_passed(),
        Err(reason) => Report::one_failed(reason),
    }
}

/// Runs all tests except the timing-sensitive ones.
pub(crate) fn run(tree: &Tree) -> Report {
    selected(tree, "tests", CONCURRENCY, |program| !TIMING_SENSITIVE.contains(&program.name().as_str()))
}

/// Runs the timing-sensitive tests.
pub(crate) fn measuring(tree: &Tree) -> Report {
    selected(tree, "measuring", 1, |program| TIMING_SENSITIVE.contains(&program.name().as_str()))
}

fn selected(tree: &Tree, part: &str, concurrency: usize, is_wanted: impl Fn(&Program) -> bool) -> Report {
    match built(tree) {
        Ok(programs) => {
            run_programs(tree, part, programs.into_iter().filter(is_wanted).collect(), concurrency)
        }
        Err(reason) => Report::one_failed(reason),
    }
}

/// Runs the test programs, and saves their output.
pub(crate) fn run_programs(tree: &Tree, part: &str, programs: Vec<Program>, concurrency: usize) -> Report {
    let (mut report, mut output) = (Report::default(), Output::default());
    programs::run_programs(programs, concurrency, |program_run| {
        report.failures.extend(output.take(program_run));
    });
    let skipped = libtest::skipped(&output.log);
    report.add(judge(&output.out, &skipped));
    let log = tree.target().join(format!("{part}-{LOG}"));
    if let Err(error) = fs::write(&log, output.log) {
        report.warnings.push(format!("cannot save the output of the tests: {error}"));
    }
    if !report.is_good() {
        report.warnings.push(format!("the full output is in {}", log.display()));
    }
    report
}

/// The collected output of all test programs.
#[derive(Default)]
struct Output {
    out: String,
    /// Standard output and standard error together.
    log: String,
}

impl Output {
    /// Adds a program's output. Returns an error message if the program failed although none of its
    /// tests did.
    fn take(&mut self, program_run: ProgramRun) -> Option<String> {
        let name = program_run.program.name();
        let finished = match program_run.output {
            Ok(finished) => finished,
            Err(error) => return Some(format!("{name}: {error}")),
        };
        let heading =
            format!("Running {} ({name}, {:.1} s)", program_run.program.source, program_run.seconds);
        self.out.extend([&finished.stdout, "\n"]);
        self.log.extend([&heading, "\n", &finished.stdout, "\n", &finished.stderr, "\n"]);
        let counts = libtest::counts(&finished.stdout);
        let has_run = |filter: &&str| finished.stdout.contains(*filter);
        if let Some(filter) = program_run.program.filters.iter().find(|filter| !has_run(filter)) {
            return Some(format!("{name} has no test named `{filter}`; update PARTLY_REPEATED in xtask"));
        }
        let is_explained = finished.success || counts.failed > 0;
        (!is_explained).then(|| format!("{name} exited with an error\n{}", finished.tail()))
    }
}

/// Builds a report from the output of test programs.
pub(crate) fn judge(out: &str, skipped: &[Ignored]) -> Report {
    let counts = libtest::counts(out);
    // libtest counts a test that skipped itself as passed.
    let passed = counts.passed.saturating_sub(skipped.len() as u64);
    let mut report = Report { passed, ..Report::default() };
    report.failures = libtest::failures(out, SHOWN_LINES);
    // Count the failed tests that printed no output, without counting the others twice.
    report.more_failed = counts.failed.saturating_sub(report.failures.len() as u64);
    if counts.passed == 0 {
        report.failures.push("no test ran, which counts as a failure".to_owned());
    }
    report.add(not_run(&libtest::ignored(out), is_ci()));
    report.add(not_run(skipped, is_ci()));
    report
}

/// Reports the tests that did not run. In CI, each one fails unless it needs a special host.
#[must_use]
pub fn not_run(tests: &[Ignored], is_ci: bool) -> Report {
    let mut report = Report::default();
    for test in tests {
        let text =
            format!("{}: {}", test.name, if test.reason.is_empty() { "no reason" } else { &test.reason });
        if !is_ci || test.reason.starts_with(HOST_REASON) {
            report.skipped.push(text);
        } else {
            report.failures.push(format!(
                "{text}; CI accepts a skipped test only if its reason starts with `{HOST_REASON}`"
            ));
        }
    }
    report
}
