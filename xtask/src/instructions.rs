//! `cargo xtask bench instructions`: counts the instructions of four fixed loads with valgrind's
//! cachegrind. Unlike times, the counts hardly change from run to run, even on a busy machine.
//!
//! The counts depend on the compiler and the processor, so the record is not committed.

use crate::bugs::INJECTED_BUG_FEATURES;
use crate::process::run;
use crate::programs::{self, Program, Tests};
use crate::tree::Tree;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write as _};

/// The tests in `testing/sim/tests/world/operation_costs.rs`, each of which runs one load.
const LOADS: &[&str] = &[
    "operation_costs::a_lone_write_stays_within_its_limits",
    "operation_costs::a_write_among_64_stays_within_its_limits",
    "operation_costs::a_write_among_1024_stays_within_its_limits",
    "operation_costs::a_batched_write_stays_within_its_limits",
];
/// The file in the target directory that holds the recorded counts.
const RECORD: &str = "instructions.json";
/// A count may exceed the recorded one by this many thousandths.
const RISE_MAX_PER_MILLE: u64 = 10;

/// The instructions of each load.
type Counts = BTreeMap<String, u64>;

/// Finds the test program that holds the loads, and selects only them.
pub(crate) fn loads_in(built: Vec<Program>) -> Result<Program, String> {
    let program = built.into_iter().find(|program| program.name() == "sim tests/injected_bugs.rs");
    let program = program.ok_or("Cargo did not build the simulator's test program `injected_bugs`")?;
    Ok(Program { tests: Tests::Matching(LOADS), ..program })
}

/// Counts the instructions, and saves them for later comparisons.
pub(crate) fn record(tree: &Tree) -> io::Result<bool> {
    let text = serde_json::to_string_pretty(&count(tree)?)?;
    fs::write(tree.target().join(RECORD), &text)?;
    writeln!(io::stdout(), "{text}").map(|()| true)
}

/// Counts the instructions, and returns false if a load needs too many more than recorded.
pub(crate) fn compare(tree: &Tree) -> io::Result<bool> {
    let path = tree.target().join(RECORD);
    let recorded = fs::read(&path).ok().and_then(|bytes| serde_json::from_slice::<Counts>(&bytes).ok());
    let Some(recorded) = recorded.filter(|counts| LOADS.iter().all(|load| counts.contains_key(*load))) else {
        let hint = "run `cargo xtask bench instructions --record` on the code before your change";
        return Err(io::Error::other(format!("{} has no counts to compare with; {hint}", path.display())));
    };
    let mut is_good = true;
    for (load, now) in count(tree)? {
        let before = recorded[&load];
        let has_risen = now * 1_000 > before * (1_000 + RISE_MAX_PER_MILLE);
        let change = (now as f64 / before as f64 - 1.0) * 100.0;
        let verdict = if has_risen { "FAILED" } else { "ok" };
        writeln!(io::stdout(), "{verdict:<6} {load}: {before} -> {now} instructions ({change:+.2} %)")?;
        is_good &= !has_risen;
    }
    Ok(is_good)
}

fn count(tree: &Tree) -> io::Result<Counts> {
    let built = programs::build(tree, &["--test", "injected_bugs", "--features", INJECTED_BUG_FEATURES]);
    let program = built.and_then(loads_in).map_err(io::Error::other)?;
    let path = program.path.to_string_lossy();
    let profile = tree.target().join("cachegrind.out");
    let output = format!("--cachegrind-out-file={}", profile.display());
    let of_load = |load: &&str| {
        let arguments =
            ["--tool=cachegrind", "--cache-sim=no", &output, &path, "--include-ignored", "--exact", load];
        let finished = run(&program.folder, "valgrind", &arguments).map_err(io::Error::other)?;
        let failed = || io::Error::other(format!("{load} did not pass under valgrind\n{}", finished.tail()));
        if !finished.stdout.contains("ok. 1 passed") {
            return Err(failed());
        }
        let text = fs::read_to_string(&profile)?;
        let summary = text.lines().find_map(|line| line.strip_prefix("summary: "));
        let total = summary.and_then(|total| total.trim().parse().ok()).ok_or_else(failed)?;
        Ok(((*load).to_owned(), total))
    };
    LOADS.iter().map(of_load).collect()
}
