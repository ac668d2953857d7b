//! Checks that every injected bug is detected, and that the simulator reduces such a failure to a
//! short reproduction. The same build has the counters of work, so this step also checks the limits
//! on the cost of an operation.

use super::tests::run_programs;
use crate::bugs::{self, SELF_INJECTING_PROGRAMS, Selection};
use crate::instructions;
use crate::priority::use_idle_time;
use crate::programs::{self, Concurrency};
use crate::report::Report;
use crate::tree::Tree;

/// Builds the test programs, so that they can run while other steps use Cargo.
pub(crate) fn build(tree: &Tree) -> Report {
    use_idle_time();
    Report::of(bugs::build(tree))
}

pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    let built = match bugs::build(tree) {
        Ok(built) => built,
        Err(reason) => return Report::one_failed(reason),
    };
    let names = SELF_INJECTING_PROGRAMS.map(|name| format!("sim tests/{name}.rs"));
    let self_injecting: Vec<_> =
        built.iter().filter(|program| names.contains(&program.name())).cloned().collect();
    if self_injecting.len() != names.len() {
        return Report::one_failed(format!(
            "Cargo did not build all of these test programs: {}",
            names.join(", ")
        ));
    }
    let concurrency = Concurrency { programs: 1, threads: programs::cores() };
    let mut report = run_programs(tree, "injected_bugs", self_injecting, concurrency);
    match instructions::loads_in(built) {
        Ok(program) => report.add(run_programs(tree, "operation_costs", vec![program], concurrency)),
        Err(reason) => report.failures.push(reason),
    }
    // Only `cargo xtask bugs` prints the table. This step reports just the undetected bugs.
    match bugs::run(tree, Selection::All, &mut std::io::sink()) {
        Ok(caught) => report.add(caught),
        Err(error) => report.failures.push(format!("cannot run the injected bugs: {error}")),
    }
    report
}
