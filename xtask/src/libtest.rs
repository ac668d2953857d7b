//! Parses the output of `cargo test` into counts of test results.

use crate::slowest::TestTime;
use std::time::Duration;

/// The sums of all `test result:` lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Tests that passed.
    pub passed: u64,
    /// Tests that failed.
    pub failed: u64,
    /// Tests that were ignored.
    pub ignored: u64,
}

/// A test that was not run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ignored {
    /// The test's name.
    pub name: String,
    /// The reason in its `#[ignore = "..."]`, empty when there is none.
    pub reason: String,
}

/// Totals the result lines of every test program.
#[must_use]
pub fn counts(output: &str) -> Counts {
    let mut sums = Counts::default();
    for line in output.lines().filter_map(|line| line.strip_prefix("test result: ")) {
        for part in line.split(['.', ';']) {
            let mut words = part.split_whitespace();
            let Some(number) = words.next() else { continue };
            let Some(what) = words.next() else { continue };
            let Ok(number) = number.parse::<u64>() else { continue };
            match what {
                "passed" => sums.passed += number,
                "failed" => sums.failed += number,
                "ignored" => sums.ignored += number,
                _ => {}
            }
        }
    }
    sums
}

/// Returns the tests that were ignored.
#[must_use]
pub fn ignored(output: &str) -> Vec<Ignored> {
    output
        .lines()
        .filter_map(|line| line.strip_prefix("test "))
        .filter_map(|line| line.split_once(" ... ignored"))
        .map(|(name, reason)| Ignored {
            name: name.trim_end_matches(" - should panic").to_owned(),
            reason: reason.trim_start_matches(',').trim().to_owned(),
        })
        .collect()
}

/// Returns the time of each test, which a test program prints with `--report-time`.
#[must_use]
pub fn times(output: &str) -> Vec<TestTime> {
    let read = |line: &str| {
        let (name, result) = line.strip_prefix("test ")?.split_once(" ... ")?;
        let seconds = result.split_once('<')?.1.strip_suffix("s>")?.parse().ok()?;
        Some(TestTime { name: name.to_owned(), duration: Duration::try_from_secs_f64(seconds).ok()? })
    };
    output.lines().filter_map(read).collect()
}

/// Parses the `skipped NAME: REASON` lines. A test prints such a line when the host lacks something
/// that it needs, and would otherwise count as passed.
#[must_use]
pub fn skipped(output: &str) -> Vec<Ignored> {
    let split = |line: &str| match line.split_once(": ") {
        Some((name, reason)) => Ignored { name: name.to_owned(), reason: reason.trim().to_owned() },
        None => Ignored { name: line.to_owned(), reason: String::new() },
    };
    output.lines().filter_map(|line| line.strip_prefix("skipped ")).map(split).collect()
}

/// Returns the output of each failed test, from its `---- NAME stdout ----` line, truncated to
/// `max_lines` lines.
#[must_use]
pub fn failures(output: &str, max_lines: usize) -> Vec<String> {
    let mut blocks: Vec<Vec<&str>> = Vec::new();
    let mut is_open = false;
    for line in output.lines() {
        if line.starts_with("---- ") && line.ends_with(" ----") {
            blocks.push(vec![line]);
            is_open = true;
        } else if line == "failures:" || line.starts_with("test result: ") {
            is_open = false;
        } else if is_open && let Some(block) = blocks.last_mut() {
            block.push(line);
        }
    }
    blocks.iter().map(|block| block[..block.len().min(max_lines)].join("\n").trim_end().to_owned()).collect()
}
