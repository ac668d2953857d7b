//! Runs test programs for a step, and turns their output into a report.

use crate::libtest::{self, Ignored};
use crate::process::is_ci;
use crate::programs::{self, Concurrency, Program, ProgramRun, Tests};
use crate::report::Report;
use crate::tiers::{HOST_REASON, Tier, tier_of};
use crate::tree::Tree;
use std::fs;

/// How many lines of one failed test are shown; the rest is in the log.
pub(super) const SHOWN_LINES: usize = 40;
/// The suffix of the file with a step's full output, in the target directory.
const LOG: &str = "xtask-tests.log";

/// Runs the test programs, and saves their output.
pub(crate) fn run_programs(
    tree: &Tree,
    part: &str,
    programs: Vec<Program>,
    concurrency: Concurrency,
) -> Report {
    let mut report = Report::default();
    let mut output = Output::default();
    programs::run_programs(programs, concurrency, |program_run| {
        report.add(check_tiers(&program_run.program, &program_run.left_out));
        report.failures.extend(output.take(program_run));
    });
    report.add(count_results(&output.out, &libtest::skipped(&output.log)));
    // The changed packages may have no test for this step, but the whole workspace has some.
    if tree.changes().is_none() {
        require_a_test(&mut report, &output.out);
    }
    let log = tree.target().join(format!("{part}-{LOG}"));
    if let Err(error) = fs::write(&log, output.log) {
        report.warnings.push(format!("cannot save the output of the tests: {error}"));
    }
    if !report.is_good() {
        report.warnings.push(format!("the full output is in {}", log.display()));
    }
    report
}

/// Checks that another command runs each test that was left out, or that it needs another host.
fn check_tiers(program: &Program, left_out: &[Ignored]) -> Report {
    let mut report = Report::default();
    for test in left_out {
        match tier_of(program.target(), test) {
            Ok(Tier::Slow | Tier::Command(_)) => {}
            Ok(Tier::OtherHost) => report.skipped.push(format!("{}: {}", test.name, test.reason)),
            Err(problem) => report.failures.push(problem),
        }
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
        if let Tests::Matching(filters) = program_run.program.tests
            && let Some(filter) = filters.iter().find(|filter| !has_run(filter))
        {
            return Some(format!(
                "{name} has no test named `{filter}`; update xtask/src/steps/tool_tests.rs"
            ));
        }
        let is_explained = finished.success || counts.failed > 0;
        (!is_explained).then(|| format!("{name} exited with an error\n{}", finished.tail()))
    }
}

/// Builds a report from the output of test programs that should have run all their tests.
pub(crate) fn judge(out: &str, skipped: &[Ignored]) -> Report {
    let mut report = count_results(out, skipped);
    require_a_test(&mut report, out);
    report.add(not_run(&libtest::ignored(out), is_ci()));
    report
}

/// Reports the tests that passed, that failed, and that skipped themselves at run time.
pub(super) fn count_results(out: &str, skipped: &[Ignored]) -> Report {
    let counts = libtest::counts(out);
    // libtest counts a test that skipped itself as passed.
    let passed = counts.passed.saturating_sub(skipped.len() as u64);
    let mut report = Report { passed, times: libtest::times(out), ..Report::default() };
    report.failures = libtest::failures(out, SHOWN_LINES);
    // Count the failed tests that printed no output, without counting the others twice.
    report.more_failed = counts.failed.saturating_sub(report.failures.len() as u64);
    report.add(not_run(skipped, is_ci()));
    report
}

fn require_a_test(report: &mut Report, out: &str) {
    if libtest::counts(out).passed == 0 {
        report.failures.push("no test ran, which counts as a failure".to_owned());
    }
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
