//! Builds and runs the tests of the tools, and those that need NAT traversal.

use super::cached_build::CachedBuild;
use super::tests::run_programs;
use crate::metadata::{self, Member};
use crate::packages::{self, is_tool};
use crate::priority::use_idle_time;
use crate::programs::{self, Concurrency, Program, Tests};
use crate::report::Report;
use crate::tiers;
use crate::tree::Tree;
use std::collections::BTreeSet;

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
/// The product's tests that check more with NAT traversal or the tools: the package, the test
/// program, and parts of the tests' names.
const PARTLY_REPEATED: [(&str, &str, &[&str]); 2] = [
    (
        "outvote-cli",
        "cli tests/commands/main.rs",
        &[
            "gather::the_defaults",
            "guides::the_deployment_guide_leads",
            "help::every_command",
            "help::help_for_a_command",
            "join_tokens::a_bad_token",
            "key_addresses::",
            tiers::TOOLS.filters[0],
        ],
    ),
    ("outvote-operator", "operator tests/custom_application.rs", &["key_address"]),
];

static BUILT: CachedBuild = CachedBuild::of_step("build");

/// Returns the arguments that select the packages with tests for this step.
fn selection(members: &[Member]) -> Vec<String> {
    let is_repeated = |member: &Member| PARTLY_REPEATED.iter().any(|(package, ..)| *package == member.name);
    // Without `workspace-hack`, the dependencies would get other features and be compiled again.
    packages::matching(members, |member| {
        is_tool(&member.name) || is_repeated(member) || member.name == "workspace-hack"
    })
}

fn build_selected(tree: &Tree) -> Result<Vec<Program>, String> {
    let members = metadata::members(tree)?;
    let mut programs = programs::build(tree, &selection(&members))?;
    for (_, name, filters) in PARTLY_REPEATED {
        let program = programs.iter_mut().find(|program| program.name() == name);
        program.ok_or_else(|| format!("there is no test program `{name}`"))?.tests = Tests::Matching(filters);
    }
    // The product's other integration tests have run already.
    programs.retain(|program| {
        let is_repeated = matches!(program.tests, Tests::Matching(_)) || program.source.starts_with("src");
        let is_new = |member: &Member| is_tool(&member.name) || is_repeated;
        members.iter().any(|member| member.owns(program) && is_new(member) && tree.is_tested(&member.name))
    });
    Ok(programs)
}

/// Returns the names of the test programs that only tools have. Cargo selects test programs by
/// name, and builds a package's binaries with them.
fn tool_programs(members: &[Member]) -> BTreeSet<&str> {
    let programs_of = |tools: bool| -> BTreeSet<&str> {
        let selected = members.iter().filter(|member| is_tool(&member.name) == tools);
        selected.flat_map(|member| &member.test_programs).map(String::as_str).collect()
    };
    &programs_of(true) - &programs_of(false)
}

/// Builds as much as possible without replacing a program that the product's tests may be running.
pub(crate) fn build_tools(tree: &Tree) -> Report {
    use_idle_time();
    let build = || {
        let members = metadata::members(tree)?;
        let mut selection = selection(&members);
        selection.extend(tool_programs(&members).iter().map(|name| format!("--test={name}")));
        programs::build(tree, &selection)
    };
    Report::of(build())
}

/// Builds the remaining binaries and test programs.
pub(crate) fn build(tree: &Tree) -> Report {
    Report::of(BUILT.get(|| build_selected(tree)))
}

/// Runs all tests except the timing-sensitive ones.
pub(crate) fn run(tree: &Tree) -> Report {
    selected(tree, "tests", CONCURRENCY, |program| !TIMING_SENSITIVE.contains(&program.name().as_str()))
}

/// Runs the timing-sensitive tests.
pub(crate) fn measuring(tree: &Tree) -> Report {
    selected(tree, "measuring", 1, |program| TIMING_SENSITIVE.contains(&program.name().as_str()))
}

fn selected(tree: &Tree, part: &str, at_once: usize, is_wanted: impl Fn(&Program) -> bool) -> Report {
    // These programs share the machine or measure time, so they get only one thread per core.
    let concurrency = Concurrency { programs: at_once, threads: programs::cores() };
    match BUILT.get(|| build_selected(tree)) {
        Ok(programs) => {
            run_programs(tree, part, programs.into_iter().filter(is_wanted).collect(), concurrency)
        }
        Err(reason) => Report::one_failed(reason),
    }
}
