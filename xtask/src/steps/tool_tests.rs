//! Builds and runs the tests of the tools, and those that need NAT traversal.

use super::cached_build::CachedBuild;
use super::product_tests;
use super::tests::run_programs;
use crate::metadata::{self, Member};
use crate::packages::{self, is_tool};
use crate::priority::use_idle_time;
use crate::programs::{self, Concurrency, Program, Tests};
use crate::report::Report;
use crate::tiers;
use crate::tree::Tree;

/// The number of test programs that run concurrently. Most of them spend much of their time
/// waiting.
const CONCURRENCY: usize = 2;
/// The test programs that measure time. Other steps get only the CPU time that they leave.
const TIMING_SENSITIVE: &[&str] = &[
    "laboratory tests/attack.rs",
    "laboratory tests/bench.rs",
    "laboratory tests/flood.rs",
    "laboratory tests/growth.rs",
];
/// The test programs that check more with NAT traversal, and parts of those tests' names.
const WITH_NAT_TRAVERSAL: [(&str, &[&str]); 2] = [
    (
        "laboratory tests/nat_commands.rs",
        &[
            "gather::the_defaults",
            "guides::the_deployment_guide_leads",
            "join_tokens::a_bad_token",
            "key_addresses::",
        ],
    ),
    ("operator tests/custom_application.rs", &["key_address"]),
];
/// The product's test program that checks more once `outvote-laboratory` lies beside `outvote`.
const WITH_TOOLS: (&str, &[&str]) = (
    "cli tests/commands/main.rs",
    &["help::every_command", "help::help_for_a_command", tiers::TOOLS.filters[0]],
);

static BUILT: CachedBuild = CachedBuild::of_step("tools");

fn build_programs(tree: &Tree) -> Result<Vec<Program>, String> {
    let members = metadata::members(tree)?;
    let mut programs = programs::build_unoptimised(tree, &packages::tools(&members), &["relay"])?;
    for (name, filters) in WITH_NAT_TRAVERSAL {
        let program = programs.iter_mut().find(|program| program.name() == name);
        program.ok_or_else(|| format!("there is no test program `{name}`"))?.tests = Tests::Matching(filters);
    }
    // The operator's other integration tests have run already.
    programs.retain(|program| {
        let is_repeated = matches!(program.tests, Tests::Matching(_)) || program.source.starts_with("src");
        let is_new = |member: &Member| is_tool(&member.name) || is_repeated;
        members.iter().any(|member| member.owns(program) && is_new(member) && tree.is_tested(&member.name))
    });
    Ok(programs)
}

pub(crate) fn build(tree: &Tree) -> Report {
    use_idle_time();
    Report::of(built(tree))
}

/// Returns the test programs, and builds them first if no step has done so.
pub(super) fn built(tree: &Tree) -> Result<Vec<Program>, String> {
    BUILT.get(|| build_programs(tree))
}

/// Runs all tests except the timing-sensitive ones.
pub(crate) fn run(tree: &Tree) -> Report {
    let select = || {
        let mut programs = built(tree)?;
        programs.retain(|program| !is_timing_sensitive(program));
        if tree.is_tested("outvote-cli") {
            let (name, filters) = WITH_TOOLS;
            let program = product_tests::built(tree)?.into_iter().find(|program| program.name() == name);
            let program = program.ok_or_else(|| format!("there is no test program `{name}`"))?;
            programs.push(Program { tests: Tests::Matching(filters), ..program });
        }
        Ok(programs)
    };
    run_selected(tree, "tests", CONCURRENCY, select())
}

/// Runs the timing-sensitive tests.
pub(crate) fn measuring(tree: &Tree) -> Report {
    let programs = built(tree).map(|programs| programs.into_iter().filter(is_timing_sensitive).collect());
    run_selected(tree, "measuring", 1, programs)
}

fn is_timing_sensitive(program: &Program) -> bool {
    TIMING_SENSITIVE.contains(&program.name().as_str())
}

fn run_selected(tree: &Tree, part: &str, at_once: usize, programs: Result<Vec<Program>, String>) -> Report {
    // These programs share the machine or measure time, so they get only one thread per core.
    let concurrency = Concurrency { programs: at_once, threads: programs::cores() };
    programs.map_or_else(Report::one_failed, |programs| run_programs(tree, part, programs, concurrency))
}
