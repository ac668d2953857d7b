//! Runs one test against one injected bug, to see whether the test detects it.

use super::programs::find;
use super::table::{CAMPAIGN_TEST, Detector, Row};
use crate::programs::Program;
use crate::tree::Tree;
use std::fs::File;
use std::io;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// A test that runs for longer than this is killed, and the bug counts as undetected. It may get
/// almost no CPU time until the browser tests end.
const TIMEOUT: Duration = Duration::from_secs(3_600);
/// How often to check whether the test has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The environment variable that selects the bug to enable.
const BUG_VARIABLE: &str = "OUTVOTE_INJECTED_BUG";
/// The environment variable that limits the number of seeds in a campaign.
const SEEDS_VARIABLE: &str = "OUTVOTE_HUNT_SEEDS";
/// The file for the test's output, relative to the target directory.
const LOG: &str = "xtask-bug.log";
/// The number of output lines shown when a bug goes undetected.
const SHOWN_LINES: usize = 15;

/// How a bug was detected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Detection {
    /// By a campaign, which is a series of randomised simulations.
    Campaign {
        /// The checker that reported the violation.
        checker: String,
        /// The number of seeds that were tried.
        seeds: u64,
    },
    /// By one run of a test.
    Test,
}

impl Detection {
    pub(super) const fn seeds(&self) -> Option<u64> {
        match self {
            Self::Campaign { seeds, .. } => Some(*seeds),
            Self::Test => None,
        }
    }
}

/// Runs the row's test against its bug. If the bug goes undetected, the error quotes the output.
pub(super) fn detect(tree: &Tree, programs: &[Program], row: &Row) -> Result<Detection, String> {
    let program = find(programs, row.detector).ok_or("there is no such test program")?;
    let seeds = match row.detector {
        Detector::Campaign(seeds) => seeds.to_string(),
        Detector::Test(..) | Detector::Scenario(_) => String::new(),
    };
    let (test, bug) = match row.detector {
        Detector::Campaign(_) => (CAMPAIGN_TEST, Some(row.bug)),
        Detector::Test(_, _, test) => (test, Some(row.bug)),
        // A scripted scenario first runs without the bug, and then enables the bug itself.
        Detector::Scenario(test) => (test, None),
    };
    let log = tree.target().join(LOG);
    let output = run_test(program, test, &[(BUG_VARIABLE, bug), (SEEDS_VARIABLE, Some(&seeds))], &log)
        .map_err(|error| format!("{}: {error}", program.path.display()))?;
    verdict(row.detector, test, &output).ok_or_else(|| {
        let lines: Vec<&str> = output.lines().collect();
        let end = lines[lines.len().saturating_sub(SHOWN_LINES)..].join("\n");
        format!("the bug was not detected by {}\n{end}", row.detector.describe())
    })
}

fn verdict(detector: Detector, test: &str, output: &str) -> Option<Detection> {
    let ended = |how: &str| output.contains(&format!("test result: {how}."));
    match detector {
        Detector::Campaign(_) => {
            let line =
                output.lines().find_map(|line| line.split_once("caught by ")).filter(|_| ended("ok"))?;
            let (checker, rest) = line.1.split_once(" after ")?;
            let seeds = rest.split(' ').next()?.parse().ok()?;
            Some(Detection::Campaign { checker: checker.to_owned(), seeds })
        }
        // Only a failure of this particular test counts. A crash or a timeout does not.
        Detector::Test(..) => {
            let failed = output.contains(&format!("test {test} ... FAILED")) && ended("FAILED");
            failed.then_some(Detection::Test)
        }
        Detector::Scenario(_) => (ended("ok") && output.contains("1 passed")).then_some(Detection::Test),
    }
}

/// Runs one test of a program, and returns its output.
fn run_test(
    program: &Program,
    test: &str,
    variables: &[(&str, Option<&str>)],
    log: &std::path::Path,
) -> io::Result<String> {
    let file = File::create(log)?;
    let mut command = Command::new(&program.path);
    // `--show-output` also prints the output of a test that passes.
    command.args([test, "--exact", "--include-ignored", "--show-output"]).current_dir(&program.folder);
    for (name, value) in variables {
        match value {
            Some(value) if !value.is_empty() => command.env(name, value),
            _ => command.env_remove(name),
        };
    }
    command.env("RUST_BACKTRACE", "0").stdin(Stdio::null());
    let mut child = command.stdout(file.try_clone()?).stderr(file).spawn()?;
    let since = Instant::now();
    while child.try_wait()?.is_none() {
        if since.elapsed() > TIMEOUT {
            child.kill()?;
            child.wait()?;
            return Ok(format!("it did not end within {TIMEOUT:?}"));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    std::fs::read(log).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}
