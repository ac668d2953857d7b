//! Builds and runs the product's tests that `cargo test --release` leaves out: the slow tests of
//! the default members, and all tests of the other crates.

use super::tests::run_programs;
use crate::metadata::{self, Member};
use crate::packages::{self, is_tool};
use crate::priority::use_idle_time;
use crate::programs::{self, Concurrency, Program, Tests};
use crate::report::Report;
use crate::tree::Tree;
use std::sync::OnceLock;

/// Tests with real replicas mostly wait, so even two cores can run this many at once.
const THREADS_MIN: usize = 6;

/// Caches the build result. Running Cargo again could block on a lock that another step holds.
static BUILT: OnceLock<Result<Vec<Program>, String>> = OnceLock::new();

fn build_programs(tree: &Tree) -> Result<Vec<Program>, String> {
    let is_wanted = |member: &Member| !is_tool(&member.name) && tree.is_tested(&member.name);
    let built = programs::build(tree, &packages::defaults_and(tree, is_wanted)?)?;
    let members = metadata::members(tree)?;
    let select = |program: Program| {
        let member = members.iter().find(|member| member.owns(&program) && is_wanted(member))?;
        let tests = if member.is_default { Tests::Slow } else { Tests::QuickAndSlow };
        Some(Program { tests, ..program })
    };
    Ok(built.into_iter().filter_map(select).collect())
}

pub(crate) fn build(tree: &Tree) -> Report {
    use_idle_time();
    Report::of(BUILT.get_or_init(|| build_programs(tree)).clone())
}

pub(crate) fn run(tree: &Tree) -> Report {
    let is_reported = BUILT.get().is_some();
    let concurrency = Concurrency { programs: 1, threads: programs::cores().max(THREADS_MIN) };
    match BUILT.get_or_init(|| build_programs(tree)) {
        Ok(programs) => run_programs(tree, "slow", programs.clone(), concurrency),
        Err(_) if is_reported => Report::one_failed("the tests did not compile; see the step `product`"),
        Err(reason) => Report::one_failed(reason),
    }
}
