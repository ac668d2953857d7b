//! Builds and runs the product's tests that `cargo test --release` leaves out: the slow tests of
//! the default members, and all tests of the other crates.

use super::cached_build::CachedBuild;
use super::tests::run_programs;
use crate::metadata::{self, Member};
use crate::packages::{self, is_tool};
use crate::priority::use_idle_time;
use crate::programs::{self, Concurrency, Program, Tests};
use crate::report::Report;
use crate::tree::Tree;

/// Tests with real replicas mostly wait, so even two cores can run this many at once.
const THREADS_MIN: usize = 6;
/// The examples that the browser tests start.
const BROWSER_EXAMPLES: &[&str] = &["board", "private_files"];

static BUILT: CachedBuild = CachedBuild::of_step("product");

fn build_programs(tree: &Tree) -> Result<Vec<Program>, String> {
    let is_wanted = |member: &Member| !is_tool(&member.name) && tree.is_tested(&member.name);
    let members = metadata::members(tree)?;
    let selection = packages::matching(&members, |member| member.is_default || is_wanted(member));
    let built = programs::build_unoptimised(tree, &selection, BROWSER_EXAMPLES)?;
    let select = |program: Program| {
        let member = members.iter().find(|member| member.owns(&program) && is_wanted(member))?;
        let tests = if member.is_default { Tests::Slow } else { Tests::QuickAndSlow };
        Some(Program { tests, ..program })
    };
    Ok(built.into_iter().filter_map(select).collect())
}

pub(crate) fn build(tree: &Tree) -> Report {
    use_idle_time();
    Report::of(built(tree))
}

/// Returns the test programs, and builds them first if no step has done so.
pub(super) fn built(tree: &Tree) -> Result<Vec<Program>, String> {
    BUILT.get(|| build_programs(tree))
}

pub(crate) fn run(tree: &Tree) -> Report {
    let concurrency = Concurrency { programs: 1, threads: programs::cores().max(THREADS_MIN) };
    match built(tree) {
        Ok(programs) => run_programs(tree, "slow", programs, concurrency),
        Err(reason) => Report::one_failed(reason),
    }
}
