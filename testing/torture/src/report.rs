//! Reports results as readable text and as a machine-readable file.

use crate::error::RoundError;
use crate::nemeses;
use crate::runner::{Outcome, RoundResult};
use outvote_types::Mode;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

impl Outcome {
    /// Formats the outcome as one line. A failure adds its reasons and the replay command.
    #[must_use]
    pub fn to_text(&self) -> String {
        let rows = self.rows.join(" ");
        let head = |verdict: &str| {
            format!(
                "{rows:<12} {:<28} {} n={} {verdict:<8} {:>5.1} s ",
                self.name,
                self.mode.name(),
                self.n,
                self.took.as_secs_f64()
            )
        };
        match &self.verdict {
            RoundResult::Passed => format!("{}{}", head("passed"), self.detail),
            RoundResult::Skipped(reason) => format!("{}{reason}", head("skipped")),
            RoundResult::Failed(problems) => {
                let problems = problems.join("\n    ");
                format!(
                    "{}{}\n    {problems}\n    again: {}",
                    head("FAILED"),
                    self.detail,
                    self.replay_command()
                )
            }
        }
    }

    /// Returns the command that repeats this round.
    #[must_use]
    pub fn replay_command(&self) -> String {
        let Self { mode, n, name, seed, .. } = self;
        format!("cargo xtask torture --mode {} --replicas {n} --only {name} --seed {seed}", mode.name())
    }

    fn word(&self) -> &'static str {
        match self.verdict {
            RoundResult::Passed => "passed",
            RoundResult::Failed(_) => "failed",
            RoundResult::Skipped(_) => "skipped",
        }
    }

    fn summary(&self) -> String {
        let what = match &self.verdict {
            RoundResult::Passed => self.detail.clone(),
            RoundResult::Skipped(reason) => reason.clone(),
            RoundResult::Failed(problems) => problems.join("; "),
        };
        format!("{} {} n={} seed={}: {what}", self.name, self.mode.name(), self.n, self.seed)
    }
}

/// The latest result of one scenario for one cluster mode and size.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct LatestResult {
    name: String,
    #[serde(default = "byzantine")]
    mode: String,
    n: usize,
    rows: Vec<String>,
    result: String,
    detail: String,
    date: String,
    commit: String,
}

/// The default for older result files, which have no mode.
fn byzantine() -> String {
    Mode::Byzantine.name().to_owned()
}

impl LatestResult {
    /// Returns whether both results are for the same scenario, mode and size.
    fn is_of(&self, other: &Self) -> bool {
        (&self.name, &self.mode, self.n) == (&other.name, &other.mode, other.n)
    }
}

/// Orders results so that the highest one wins: skipped, then passed, then failed.
fn rank(word: &str) -> Option<usize> {
    ["skipped", "passed", "failed"].iter().position(|known| *known == word)
}

/// Merges the rounds of one run by scenario, mode and size, in the order in which they ran.
fn latest_results(outcomes: &[Outcome], date: &str, commit: &str) -> Vec<LatestResult> {
    let mut all: Vec<LatestResult> = Vec::new();
    for outcome in outcomes {
        let own = LatestResult {
            name: outcome.name.to_owned(),
            mode: outcome.mode.name().to_owned(),
            n: outcome.n,
            rows: outcome.rows.iter().map(ToString::to_string).collect(),
            result: outcome.word().to_owned(),
            detail: outcome.summary(),
            date: date.to_owned(),
            commit: commit.to_owned(),
        };
        match all.iter_mut().find(|last| last.is_of(&own)) {
            None => all.push(own),
            Some(last) => {
                last.detail += &format!("; {}", own.detail);
                if rank(&own.result) > rank(&last.result) {
                    last.result = own.result;
                }
            }
        }
    }
    all
}

/// Combines the results of all scenarios that cover a row. The date is that of the oldest result.
fn row_of(played: &[&LatestResult]) -> Value {
    let result = played.iter().map(|last| last.result.as_str()).max_by_key(|word| rank(word));
    let details: Vec<&str> = played.iter().map(|last| last.detail.as_str()).collect();
    let mut tests: Vec<String> = played.iter().map(|last| format!("torture {}", last.name)).collect();
    // A scenario may have run in several modes or sizes.
    tests.dedup();
    let oldest = played.iter().min_by(|one, other| one.date.cmp(&other.date));
    json!({
        "result": result,
        "detail": details.join("; "),
        "test": tests.join(", "),
        "date": oldest.map(|last| &last.date),
        "commit": oldest.map(|last| &last.commit),
    })
}

fn rows_from(all: &[LatestResult]) -> Map<String, Value> {
    let mut rows: BTreeMap<&str, Vec<&LatestResult>> = BTreeMap::new();
    for last in all {
        last.rows.iter().for_each(|row| rows.entry(row.as_str()).or_default().push(last));
    }
    rows.into_iter().map(|(row, played)| (row.to_owned(), row_of(&played))).collect()
}

/// Returns the result for each row of the fault catalogue. A row fails if any of its rounds failed,
/// and otherwise passes if any passed.
#[must_use]
pub fn rows_of(outcomes: &[Outcome], date: &str, commit: &str) -> Map<String, Value> {
    rows_from(&latest_results(outcomes, date, commit))
}

/// Merges these rounds into a results file. Earlier results of scenarios that did not run are kept
/// and still count, so one passing scenario cannot hide another's failure.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write(
    path: &Path,
    outcomes: &[Outcome],
    date: &str,
    commit: &str,
    command: &str,
) -> Result<(), RoundError> {
    let text = fs::read_to_string(path).unwrap_or_default();
    let before: Value = serde_json::from_str(&text).unwrap_or_default();
    let (all, now) = (nemeses::all(), latest_results(outcomes, date, commit));
    let mut known: Vec<LatestResult> = serde_json::from_value(before["rounds"].clone()).unwrap_or_default();
    known.retain(|last| {
        let is_present = all.iter().any(|nemesis| nemesis.name == last.name);
        is_present && !now.iter().any(|new| new.is_of(last))
    });
    known.extend(now);
    known.sort_by(|one, other| (&one.name, &one.mode, one.n).cmp(&(&other.name, &other.mode, other.n)));
    let mut rows = before["rows"].as_object().cloned().unwrap_or_default();
    rows.extend(rows_from(&known));
    let whole = json!({"rows": rows, "rounds": known, "date": date, "commit": commit, "command": command});
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    Ok(fs::write(path, format!("{whole:#}\n"))?)
}
