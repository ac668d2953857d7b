//! Runs the CI check steps concurrently, and prints one line per step followed by the totals.

use crate::libtest;
use crate::priority::can_use_idle_time;
use crate::report::Report;
use crate::slowest::print_slowest;
use crate::steps::{self, Stage, Step};
use crate::tree::Tree;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

/// How often to check whether `cargo test` has finished.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How often to name the steps that are still running.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(60);

/// Prints the name and description of each step.
pub(crate) fn list(out: &mut impl Write) -> io::Result<()> {
    steps::ALL.iter().try_for_each(|step| {
        let note = if step.stage == Stage::Release { " (only with --all)" } else { "" };
        writeln!(out, "{:<10} {}{note}", step.name, step.about)
    })
}

/// Returns the name of each step with the names of its direct and indirect prerequisites, on a
/// system that can or cannot restrict a step to idle CPU time. Thanks to the indirect ones, a step
/// keeps its place in the order when its direct prerequisite is skipped.
#[must_use]
pub fn prerequisites(can_use_idle_time: bool) -> BTreeMap<&'static str, Vec<&'static str>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for step in steps::ALL {
        let direct = step.prerequisites(can_use_idle_time);
        let indirect = direct.iter().filter_map(|name| all.get(name)).flatten();
        let both = indirect.chain(&direct).copied().collect();
        all.insert(step.name, both);
    }
    all
}

/// The steps to run. Names are separated by commas.
#[derive(Clone, Copy, Debug)]
pub enum Steps<'a> {
    /// The steps that take seconds.
    Early,
    /// The steps that a contributor runs before a commit, which depend on the tree's changes.
    Quick,
    /// The steps that every change must pass.
    Ci,
    /// The steps of CI, except the early ones and the README's tests.
    Remaining,
    /// Every step.
    All,
    /// Only the named steps.
    Only(&'a str),
    /// The steps of CI, except the named ones.
    Except(&'a str),
}

impl<'a> Steps<'a> {
    /// Returns the names of the selected steps.
    ///
    /// # Errors
    /// Returns the first name that no step has.
    pub fn names(self, tree: &Tree) -> Result<Vec<&'static str>, &'a str> {
        let named: Vec<&str> = match self {
            Self::Only(names) | Self::Except(names) => names.split(',').collect(),
            _ => Vec::new(),
        };
        if let Some(unknown) = named.iter().find(|name| steps::ALL.iter().all(|step| step.name != **name)) {
            return Err(unknown);
        }
        let is_affected =
            |step: &Step| tree.changes().is_some_and(|changes| changes.steps.contains(step.name));
        let is_wanted = |step: &&Step| match self {
            Self::Early => step.stage == Stage::Early,
            Self::Quick => {
                step.stage == Stage::Early || steps::QUICK.contains(&step.name) || is_affected(step)
            }
            Self::Ci | Self::Except(_) => step.stage != Stage::Release && !named.contains(&step.name),
            Self::Remaining => step.stage == Stage::Ci && step.name != steps::README,
            Self::All => true,
            Self::Only(_) => named.contains(&step.name),
        };
        Ok(steps::ALL.iter().filter(is_wanted).map(|step| step.name).collect())
    }
}

/// A run of `cargo test` with which the checks share the machine.
#[derive(Clone, Copy, Debug)]
pub struct CargoTest<'a> {
    /// A file that exists until the run has finished. Meanwhile, nothing is printed, and only the
    /// steps that do not disturb its tests start.
    pub marker: &'a Path,
    /// The file with the run's output.
    pub output: &'a Path,
}

/// Runs the selected steps. Prints a line as each step finishes, and then the slowest tests and the
/// totals. Returns true if nothing failed. If an early step fails, only the steps that were
/// selected by name still run.
///
/// # Errors
/// Fails if reading the output of `cargo test` or writing to `out` fails.
pub fn run(
    tree: &Tree,
    selection: Steps<'_>,
    beside: Option<CargoTest<'_>>,
    out: &mut impl Write,
) -> io::Result<bool> {
    let names = match selection.names(tree) {
        Ok(names) => names,
        Err(unknown) => {
            writeln!(out, "There is no step {unknown:?}. These steps exist:")?;
            return list(out).map(|()| false);
        }
    };
    let selected = steps::ALL.iter().filter(|step| names.contains(&step.name));
    let (early, later): (Vec<_>, Vec<_>) = selected.partition(|step| step.stage == Stage::Early);
    let mut checks = None::<Report>;
    let mut tests = None::<Report>;
    let mut failed = Vec::new();
    let mut times = Vec::new();
    for steps in [early, later] {
        if !failed.is_empty() && !matches!(selection, Steps::Only(_)) {
            break;
        }
        run_concurrently(
            steps,
            || beside.is_some_and(|tests| tests.marker.exists()),
            |step| (step.run)(tree),
            |name, report, seconds| {
                let totals = if steps::TESTS.contains(&name) { &mut tests } else { &mut checks };
                totals.get_or_insert_default().add(report.clone());
                times.extend(report.times.iter().map(|time| (name, time.clone())));
                if !report.is_good() {
                    failed.push((name, report.clone(), seconds));
                }
                print(out, name, &report, seconds)
            },
        )?;
    }
    if let Some(tests) = beside {
        let output = fs::read(tests.output)?;
        let readme = libtest::times(&String::from_utf8_lossy(&output));
        times.extend(readme.into_iter().map(|time| (steps::README, time)));
        // A CI service may show only the end of the output.
        failed.iter().try_for_each(|(name, report, seconds)| print(out, name, report, *seconds))?;
    }
    print_slowest(times, out)?;
    let failed: Vec<_> = failed.into_iter().map(|(name, ..)| name).collect();
    for (kind, totals) in [("Checks", checks), ("Tests", tests)] {
        if let Some(totals) = totals {
            writeln!(out, "{kind}: {}", totals.counts())?;
        }
    }
    if !failed.is_empty() {
        writeln!(out, "Failed steps: {}", failed.join(", "))?;
    }
    Ok(failed.is_empty())
}

/// Starts each step as soon as its prerequisites have finished, and passes its name, its report and
/// its duration in seconds to the callback.
fn run_concurrently(
    mut waiting: Vec<&'static Step>,
    are_tests_running: impl Fn() -> bool,
    run: impl Fn(&Step) -> Report + Sync,
    mut on_finished: impl FnMut(&'static str, Report, f64) -> io::Result<()>,
) -> io::Result<()> {
    if waiting.is_empty() {
        return Ok(());
    }
    let (done, all) = mpsc::channel();
    let mut last_progress = Instant::now();
    let mut running: Vec<&str> = Vec::new();
    let can_use_idle_time = can_use_idle_time();
    let prerequisites = prerequisites(can_use_idle_time);
    let mut finished = Vec::new();
    thread::scope(|scope| {
        loop {
            let is_beside_tests = are_tests_running();
            let unfinished: Vec<&str> =
                waiting.iter().map(|step| step.name).chain(running.iter().copied()).collect();
            let (later, ready): (Vec<_>, Vec<_>) = waiting.into_iter().partition(|step| {
                prerequisites[step.name].iter().any(|name| unfinished.contains(name))
                    || (is_beside_tests && !step.can_run_beside_tests(can_use_idle_time))
            });
            waiting = later;
            for step in ready {
                running.push(step.name);
                let done = done.clone();
                let run = &run;
                scope.spawn(move || {
                    let start = Instant::now();
                    let report = panic::catch_unwind(AssertUnwindSafe(|| run(step)));
                    let report = report.unwrap_or_else(|_| Report::one_failed("the step itself panicked"));
                    // The receiver is gone only if printing failed, and that error is returned.
                    let _ = done.send((step.name, report, start.elapsed().as_secs_f64()));
                });
            }
            if !is_beside_tests {
                finished
                    .drain(..)
                    .try_for_each(|(name, report, seconds)| on_finished(name, report, seconds))?;
                if running.is_empty() {
                    return Ok(());
                }
            }
            if !is_beside_tests && last_progress.elapsed() > PROGRESS_INTERVAL {
                last_progress = Instant::now();
                writeln!(io::stderr(), "Still running: {}", running.join(", "))?;
            }
            if let Ok((name, report, seconds)) = all.recv_timeout(POLL_INTERVAL) {
                running.retain(|other| *other != name);
                finished.push((name, report, seconds));
            }
        }
    })
}

/// Prints a step's summary line, followed by its warnings, skipped checks and failures.
pub(crate) fn print(out: &mut impl Write, name: &str, report: &Report, seconds: f64) -> io::Result<()> {
    let verdict = match (report.is_good(), report.passed, report.skipped.len()) {
        (false, ..) => "FAILED",
        (true, 0, 1..) => "skipped",
        (true, ..) => "ok",
    };
    writeln!(out, "{name:<10} {verdict:<8} {seconds:>7.1} s   {}", report.counts())?;
    for (kind, texts) in
        [("warning", &report.warnings), ("skipped", &report.skipped), ("failed", &report.failures)]
    {
        for text in texts {
            writeln!(out, "    {kind}: {}", text.trim_end().replace('\n', "\n        "))?;
        }
    }
    out.flush()
}
