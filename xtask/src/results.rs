//! Stores the latest result of each test. `cargo xtask check` writes the results, and `cargo xtask
//! faults` reads them.

use crate::fault_catalogue::{CoveringTest, with_prefix};
use crate::process;
use crate::tree::Tree;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

/// The file with the test results of `cargo xtask check`, relative to the target directory.
const FILE: &str = "xtask-results.json";
/// The directory with the results of nightly commands, relative to the target directory.
const NIGHTLY: &str = "nightly";
/// Starts an interpolated value in the title of a browser test.
const VALUE_OPENS: &str = "${";

/// The result of a test, ordered from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TestResult {
    /// The test failed.
    Failed,
    /// The test was ignored, or the host lacks something that it needs.
    Skipped,
    /// The test passed.
    Passed,
}

impl TestResult {
    /// Returns the name used in files and tables.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Skipped => "skipped",
            Self::Passed => "passed",
        }
    }

    fn of(word: &str) -> Option<Self> {
        [Self::Failed, Self::Skipped, Self::Passed].into_iter().find(|verdict| verdict.word() == word)
    }
}

/// One test and its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The file that was run, such as `tests/disks.rs`. Empty if the test runner does not report
    /// it.
    pub target: String,
    /// The test's name as the runner prints it.
    pub name: String,
    /// The test's result.
    pub verdict: TestResult,
}

/// The results of one step's tests, and when they ran.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepResults {
    /// The date, such as `2026-11-29`.
    pub date: String,
    /// The commit that was checked out.
    pub commit: String,
    /// The result of each test.
    pub tests: Vec<Outcome>,
}

/// A nightly command's result for one fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NightlyResult {
    /// The date that the command recorded.
    pub date: String,
    /// The test or command that ran.
    pub test: String,
    /// The result.
    pub verdict: TestResult,
    /// The measurement or the reason that the command reported.
    pub detail: String,
}

/// The saved results of earlier runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Results {
    /// The results of `cargo xtask check`, by step.
    pub parts: BTreeMap<String, StepResults>,
    /// The results of nightly commands, by fault ID.
    pub nightly_results: BTreeMap<String, Vec<NightlyResult>>,
}

impl Results {
    /// Loads all saved results from the target directory.
    #[must_use]
    pub fn load(tree: &Tree) -> Self {
        let mut results = Self::default();
        let text = fs::read_to_string(tree.target().join(FILE)).unwrap_or_default();
        results.read_steps(&text);
        let mut paths: Vec<PathBuf> = fs::read_dir(tree.target().join(NIGHTLY))
            .map(|entries| entries.flatten().map(|entry| entry.path()).collect())
            .unwrap_or_default();
        paths.sort();
        for path in paths.iter().filter(|path| path.extension().is_some_and(|ending| ending == "json")) {
            results.read_nightly(&fs::read_to_string(path).unwrap_or_default());
        }
        results
    }

    /// Adds the results that `cargo xtask check` saved.
    pub fn read_steps(&mut self, text: &str) {
        let Ok(Value::Object(parts)) = serde_json::from_str(text) else { return };
        for (part, value) in parts {
            let tests = value["tests"].as_array().into_iter().flatten();
            let tests = tests.filter_map(|test| {
                Some(Outcome {
                    target: test["target"].as_str()?.to_owned(),
                    name: test["name"].as_str()?.to_owned(),
                    verdict: TestResult::of(test["verdict"].as_str()?)?,
                })
            });
            let dated = StepResults {
                date: text_of(&value["date"]),
                commit: text_of(&value["commit"]),
                tests: tests.collect(),
            };
            self.parts.insert(part, dated);
        }
    }

    /// Adds the results that a nightly command saved: `{"rows": {"F-P01": {"result": "passed",
    /// "detail": "...", "test": "..."}}, "date": "...", "command": "..."}`. A row's own `date`
    /// overrides the file's.
    pub fn read_nightly(&mut self, text: &str) {
        let Ok(value) = serde_json::from_str::<Value>(text) else { return };
        let rows = value["rows"].as_object().into_iter().flatten();
        for (row, found) in rows {
            let Some(verdict) = found["result"].as_str().and_then(TestResult::of) else { continue };
            let test = found["test"].as_str().or(value["command"].as_str()).unwrap_or_default();
            self.nightly_results.entry(with_prefix(row)).or_default().push(NightlyResult {
                date: text_of(found.get("date").unwrap_or(&value["date"])),
                test: test.to_owned(),
                verdict,
                detail: text_of(&found["detail"]),
            });
        }
    }

    /// Returns a test's last result and the run that produced it. If several tests match, the worst
    /// result counts.
    #[must_use]
    pub fn of(&self, covering_test: &CoveringTest) -> Option<(TestResult, &StepResults)> {
        let found = self.parts.values().flat_map(|dated| {
            dated
                .tests
                .iter()
                .filter(|test| is_same(covering_test, test))
                .map(move |test| (test.verdict, dated))
        });
        found.min_by_key(|(verdict, _)| *verdict)
    }
}

fn text_of(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Returns true if a test runner's result refers to the test that was found in the source.
fn is_same(covering_test: &CoveringTest, test: &Outcome) -> bool {
    if !covering_test.path.ends_with(".rs") {
        let fits = match covering_test.name.split_once(VALUE_OPENS) {
            Some((before, rest)) => {
                let after = rest.rsplit_once('}').map_or("", |(_, after)| after);
                test.name.starts_with(before) && test.name.ends_with(after)
            }
            None => test.name == covering_test.name,
        };
        return fits && (test.target.is_empty() || covering_test.path.ends_with(&test.target));
    }
    let (module, name) = test.name.rsplit_once("::").unwrap_or(("", &test.name));
    let file = covering_test.path.rsplit('/').next().unwrap_or_default().trim_end_matches(".rs");
    let is_present = covering_test.path.ends_with(&test.target) || module.rsplit("::").next() == Some(file);
    name == covering_test.name && is_present
}

/// Saves the test results of one step, and keeps those of the other steps.
///
/// # Errors
/// Fails if the file cannot be written.
pub(crate) fn save(tree: &Tree, part: &str, tests: &[Outcome]) -> std::io::Result<()> {
    // Steps run concurrently, and all of them update this file.
    static FILE_LOCK: Mutex<()> = Mutex::new(());
    let _guard = FILE_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let path = tree.target().join(FILE);
    let before = fs::read_to_string(&path).ok().and_then(|text| serde_json::from_str::<Value>(&text).ok());
    let mut all = before.filter(Value::is_object).unwrap_or_else(|| json!({}));
    let tests: Vec<Value> = tests
        .iter()
        .map(|test| json!({"target": test.target, "name": test.name, "verdict": test.verdict.word()}))
        .collect();
    all[part] = json!({"date": today(), "commit": commit(tree), "tests": tests});
    fs::write(path, format!("{all:#}\n"))
}

/// Saves the results of the nightly command `cargo xtask NAME ARGUMENTS`, replacing earlier ones.
pub(crate) fn save_nightly(
    tree: &Tree,
    name: &str,
    arguments: &[&str],
    mut found: Value,
) -> std::io::Result<()> {
    found["date"] = today().into();
    found["commit"] = commit(tree).into();
    found["command"] = format!("cargo xtask {name} {}", arguments.join(" ")).trim().into();
    let path = nightly_path(tree, name);
    fs::create_dir_all(path.parent().unwrap_or(tree.root()))?;
    fs::write(path, found.to_string())
}

/// Returns the saved results of a nightly command, or null if there are none.
pub(crate) fn load_nightly(tree: &Tree, name: &str) -> Value {
    let text = fs::read_to_string(nightly_path(tree, name)).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}

fn nightly_path(tree: &Tree, name: &str) -> PathBuf {
    tree.target().join(NIGHTLY).join(format!("{name}.json"))
}

pub(crate) fn commit(tree: &Tree) -> String {
    let described = process::run(tree.root(), "git", &["describe", "--always", "--dirty", "--exclude=*"]);
    described
        .ok()
        .filter(|finished| finished.success)
        .map_or_else(String::new, |it| it.stdout.trim().to_owned())
}

/// Returns today's date in UTC.
pub(crate) fn today() -> String {
    let seconds = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    date_of(seconds / 86_400)
}

/// The date of a day since 1970: Howard Hinnant's `civil_from_days`, for days that are not
/// negative.
fn date_of(days: u64) -> String {
    let shifted = days + 719_468;
    let (era, day_of_era) = (shifted / 146_097, shifted % 146_097);
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let month_from_march = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month_from_march + 2) / 5 + 1;
    let month = if month_from_march < 10 { month_from_march + 3 } else { month_from_march - 9 };
    let year = year_of_era + era * 400 + u64::from(month <= 2);
    format!("{year:04}-{month:02}-{day:02}")
}

/// Parses the test results of `cargo test`. It prints the file names to stderr and the results to
/// stdout, in the same order.
#[must_use]
pub fn libtest_results(stdout: &str, stderr: &str) -> Vec<Outcome> {
    let targets: Vec<&str> = stderr.lines().filter_map(|line| target_of(line.trim_start())).collect();
    let blocks = stdout.lines().filter(|line| is_block(line)).count();
    let is_paired = blocks == targets.len();
    let mut next = targets.into_iter();
    let mut target = String::new();
    let mut found = Vec::new();
    for line in stdout.lines() {
        if is_block(line) {
            target = next.next().filter(|_| is_paired).unwrap_or_default().to_owned();
        } else if let Some((name, words)) =
            line.strip_prefix("test ").and_then(|rest| rest.rsplit_once(" ... "))
        {
            let verdict = match words.split(',').next() {
                Some("ok") => TestResult::Passed,
                Some("FAILED") => TestResult::Failed,
                Some("ignored") => TestResult::Skipped,
                _ => continue,
            };
            let name = name.strip_suffix(" - should panic").unwrap_or(name).to_owned();
            found.push(Outcome { target: target.clone(), name, verdict });
        }
    }
    found
}

fn is_block(line: &str) -> bool {
    line.starts_with("running ") && (line.ends_with(" tests") || line.ends_with(" test"))
}

/// Extracts the target from `Running tests/disks.rs (target/...)`,
/// `Running unittests src/lib.rs (...)` or `Doc-tests outvote`.
fn target_of(line: &str) -> Option<&str> {
    if let Some(name) = line.strip_prefix("Doc-tests ") {
        return Some(name);
    }
    let rest = line.strip_prefix("Running ")?;
    let rest = rest.strip_prefix("unittests ").unwrap_or(rest);
    rest.split(" (").next()
}

/// Parses the test results in the `spec` output of Node's test runner.
#[must_use]
pub fn spec_results(stdout: &str) -> Vec<Outcome> {
    let read = |line: &str| {
        let line = line.trim_start();
        let (verdict, rest) =
            [("✔ ", TestResult::Passed), ("✖ ", TestResult::Failed), ("﹣ ", TestResult::Skipped)]
                .into_iter()
                .find_map(|(sign, verdict)| Some((verdict, line.strip_prefix(sign)?)))?;
        let (name, _) = rest.rsplit_once(" (")?;
        Some(Outcome { target: String::new(), name: name.to_owned(), verdict })
    };
    stdout.lines().filter_map(read).collect()
}

/// Parses the browser test results in Playwright's JSON report.
#[must_use]
pub fn browser_results(report: &str) -> Vec<Outcome> {
    let mut found = Vec::new();
    if let Ok(value) = serde_json::from_str::<Value>(report) {
        suites(&value, &mut found);
    }
    found
}

/// Collects the results of all suites, including nested ones.
fn suites(value: &Value, found: &mut Vec<Outcome>) {
    let mut waiting: Vec<&Value> = value["suites"].as_array().into_iter().flatten().collect();
    while let Some(suite) = waiting.pop() {
        waiting.extend(suite["suites"].as_array().into_iter().flatten());
        for spec in suite["specs"].as_array().into_iter().flatten() {
            let statuses = spec["tests"].as_array().into_iter().flatten();
            let is_skipped = statuses.clone().count() > 0
                && statuses.into_iter().all(|test| test["status"].as_str() == Some("skipped"));
            let verdict = match (is_skipped, spec["ok"].as_bool()) {
                (true, _) => TestResult::Skipped,
                (false, Some(true)) => TestResult::Passed,
                (false, _) => TestResult::Failed,
            };
            found.push(Outcome { target: text_of(&spec["file"]), name: text_of(&spec["title"]), verdict });
        }
    }
}
