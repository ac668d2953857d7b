//! Checks that the injected bugs that take only seconds to detect are detected, and that the
//! simulator reduces such a failure to a short reproduction. The same build has the counters of
//! work, so this step also checks the limits on the cost of an operation.

use super::tests::run_programs;
use crate::bugs::{self, INJECTED_BUG_BUILD, Selection};
use crate::instructions;
use crate::priority::use_idle_time;
use crate::programs;
use crate::report::Report;
use crate::tree::Tree;

/// The test programs that enable a bug themselves.
const SELF_INJECTING_TESTS: &[&str] = &["--test", "shrink", "--test", "injected_bug_searches"];

pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    let selection = [SELF_INJECTING_TESTS, &INJECTED_BUG_BUILD].concat();
    let mut report = match programs::build(tree, &selection) {
        Ok(programs) => run_programs(tree, "injected_bugs", programs, 1),
        Err(reason) => return Report::one_failed(reason),
    };
    match instructions::build_loads(tree, &INJECTED_BUG_BUILD) {
        Ok(program) => report.add(run_programs(tree, "operation_costs", vec![program], 1)),
        Err(reason) => report.failures.push(reason),
    }
    // Only `cargo xtask bugs` prints the table. This step reports just the undetected bugs.
    match bugs::run(tree, Selection::Quick, &mut std::io::sink()) {
        Ok(caught) => report.add(caught),
        Err(error) => report.failures.push(format!("cannot run the injected bugs: {error}")),
    }
    report
}
