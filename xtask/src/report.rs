//! The result of one check step.

use crate::slowest::TestTime;

/// The outcome of one step: how many checks or tests passed, failed or were skipped, and what to
/// tell the reader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Checks or tests that passed.
    pub passed: u64,
    /// A message for each failure, which should say how to fix it.
    pub failures: Vec<String>,
    /// Failed tests beyond those that `failures` lists.
    pub more_failed: u64,
    /// What was skipped and why.
    pub skipped: Vec<String>,
    /// Warnings, which do not fail the step.
    pub warnings: Vec<String>,
    /// The time of each test that ran.
    pub times: Vec<TestTime>,
}

impl Report {
    /// A report of one check that passed.
    #[must_use]
    pub fn one_passed() -> Self {
        Self { passed: 1, ..Self::default() }
    }

    /// A report of one check that failed. The message should say how to fix it.
    #[must_use]
    pub fn one_failed(what: impl Into<String>) -> Self {
        Self { failures: vec![what.into()], ..Self::default() }
    }

    /// A report of one check, which failed if `outcome` is an error.
    pub(crate) fn of<T>(outcome: Result<T, String>) -> Self {
        outcome.map_or_else(Self::one_failed, |_| Self::one_passed())
    }

    /// A report of one check that could not be made here.
    #[must_use]
    pub fn one_skipped(reason: impl Into<String>) -> Self {
        Self { skipped: vec![reason.into()], ..Self::default() }
    }

    /// Records one check. It passes if the list is empty, and otherwise each entry is a failure.
    pub fn check(&mut self, problems: Vec<String>) {
        if problems.is_empty() {
            self.passed += 1;
        }
        self.failures.extend(problems);
    }

    /// Adds the findings of another report to this one.
    pub fn add(&mut self, other: Self) {
        self.passed += other.passed;
        self.failures.extend(other.failures);
        self.more_failed += other.more_failed;
        self.skipped.extend(other.skipped);
        self.warnings.extend(other.warnings);
        self.times.extend(other.times);
    }

    /// Whether nothing failed.
    #[must_use]
    pub fn is_good(&self) -> bool {
        self.failures.is_empty() && self.more_failed == 0
    }

    /// How many checks failed.
    #[must_use]
    pub fn failed(&self) -> u64 {
        self.failures.len() as u64 + self.more_failed
    }

    /// Formats the numbers of passed, failed and skipped checks.
    pub(crate) fn counts(&self) -> String {
        format!("{} passed, {} failed, {} skipped", self.passed, self.failed(), self.skipped.len())
    }
}
