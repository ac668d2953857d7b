//! Reads the reports of the web app's two test runners.

use crate::slowest::TestTime;
use serde_json::Value;
use std::time::Duration;

/// The tests of one run that did not fail.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WebTests {
    /// The number of tests that passed.
    pub passed: u64,
    /// The names of the tests that were skipped.
    pub skipped: Vec<String>,
    /// The time of each test that passed.
    pub times: Vec<TestTime>,
}

impl WebTests {
    fn pass(&mut self, name: String, duration_ms: Option<f64>) {
        self.passed += 1;
        let duration = duration_ms.and_then(|ms| Duration::try_from_secs_f64(ms / 1000.0).ok());
        self.times.extend(duration.map(|duration| TestTime { name, duration }));
    }
}

/// Parses the `spec` output of Node's test runner.
#[must_use]
pub fn spec_results(stdout: &str) -> WebTests {
    let mut tests = WebTests::default();
    for (line, duration) in stdout.lines().filter_map(|line| line.trim_start().rsplit_once(" (")) {
        if let Some(name) = line.strip_prefix("✔ ") {
            tests.pass(name.to_owned(), duration.strip_suffix("ms)").and_then(|ms| ms.parse().ok()));
        }
        tests.skipped.extend(line.strip_prefix("﹣ ").map(str::to_owned));
    }
    tests
}

/// Parses Playwright's JSON report, including its nested suites.
#[must_use]
pub fn browser_results(report: &str) -> WebTests {
    let mut tests = WebTests::default();
    let report: Value = report.parse().unwrap_or_default();
    let mut waiting = vec![&report];
    while let Some(suite) = waiting.pop() {
        waiting.extend(suite["suites"].as_array().into_iter().flatten());
        for spec in suite["specs"].as_array().into_iter().flatten() {
            let runs = spec["tests"].as_array().filter(|runs| !runs.is_empty());
            if runs.is_some_and(|runs| runs.iter().all(|run| run["status"] == "skipped")) {
                tests.skipped.push(spec["title"].as_str().unwrap_or_default().to_owned());
            } else if spec["ok"] == true {
                let [file, title] = ["file", "title"].map(|key| spec[key].as_str().unwrap_or_default());
                tests.pass(format!("{file}: {title}"), spec["tests"][0]["results"][0]["duration"].as_f64());
            }
        }
    }
    tests
}

/// Returns the first lines of each failure in the output of Playwright's `list` reporter.
#[must_use]
pub fn browser_failures(stdout: &str, max_lines: usize) -> Vec<String> {
    let is_heading = |line: &str| {
        let number = line.strip_prefix("  ").and_then(|rest| rest.split_once(") "));
        number.is_some_and(|(number, _)| number.parse::<u32>().is_ok())
    };
    let lines: Vec<&str> = stdout.lines().filter(|line| !line.trim().is_empty()).collect();
    let blocks = lines.chunk_by(|_, next| !is_heading(next)).filter(|block| is_heading(block[0]));
    blocks.map(|block| block[..block.len().min(max_lines)].join("\n").trim_start().to_owned()).collect()
}
