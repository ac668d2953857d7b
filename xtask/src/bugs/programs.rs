//! Builds the test programs with the injected bugs compiled in.

use super::table::{CAMPAIGN_PROGRAM, Detector, ROWS, SCENARIO_PROGRAM};
use crate::programs::{self, Program};
use crate::tree::Tree;
use std::collections::BTreeSet;
use std::sync::OnceLock;

/// The Cargo features that compile the bugs in. All crates except storage use the switch in
/// `types`.
pub(crate) const INJECTED_BUG_FEATURES: &str = "outvote-sim/injected-bugs,outvote-storage/injected-bugs";

/// The arguments that build the injected bugs. Their tests are short, so a lower optimisation level
/// saves more time than it costs.
const INJECTED_BUG_BUILD: [&str; 4] =
    ["--workspace", "--features", INJECTED_BUG_FEATURES, "--config=profile.release.opt-level='s'"];

/// The simulator's test programs that enable a bug themselves, and have no row in the table.
pub(crate) const SELF_INJECTING_PROGRAMS: [&str; 2] = ["shrink", "injected_bug_searches"];

/// Builds those programs and the ones that the table names. Only the first call runs Cargo, because
/// a later one could wait minutes for a lock that another step holds.
pub(crate) fn build(tree: &Tree) -> Result<Vec<Program>, String> {
    static BUILT: OnceLock<Result<Vec<Program>, String>> = OnceLock::new();
    let named = ROWS.iter().map(|row| program_of(row.detector).1);
    let wanted: BTreeSet<&str> = named.chain(SELF_INJECTING_PROGRAMS).collect();
    let selection = wanted.iter().flat_map(|name| ["--test", name]).chain(INJECTED_BUG_BUILD);
    BUILT.get_or_init(|| programs::build(tree, &selection.collect::<Vec<_>>())).clone()
}

/// Returns the program that contains the detector's test.
pub(super) fn find(programs: &[Program], detector: Detector) -> Option<&Program> {
    let (package, program) = program_of(detector);
    let names = [".rs", "/main.rs"].map(|ending| format!("{package} tests/{program}{ending}"));
    programs.iter().find(|program| names.contains(&program.name()))
}

fn program_of(detector: Detector) -> (&'static str, &'static str) {
    match detector {
        Detector::Campaign(_) => CAMPAIGN_PROGRAM,
        Detector::Scenario(_) => SCENARIO_PROGRAM,
        Detector::Test(package, program, _) => (package, program),
    }
}
