//! The steps of `cargo xtask check`. Each step starts as soon as its prerequisites finish, so that
//! compilers can use the CPU while tests wait.

mod cached_build;
mod clippy;
mod examples;
mod faults;
mod format;
pub(crate) mod go;
mod injected_bugs;
mod layers;
mod licences;
mod product_tests;
pub mod purity;
mod python;
mod readme;
mod rules;
pub mod tests;
pub mod tidy;
mod tiny_bft;
mod tool_tests;
pub mod versions;
mod web_app;

use crate::report::Report;
use crate::tiers::{ACME, FILES, NAT, REPORTS, UPGRADE};
use crate::tree::Tree;
use crate::{acme, command_tests, crates, nat, platforms, proof, upgrade};
use std::io;

/// One step of the checks.
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) run: Run,
    pub(crate) stage: Stage,
    /// The steps that must finish before this one starts, apart from those in `BACKGROUND`.
    after: &'static [&'static str],
}

type Run = fn(&Tree) -> Report;

/// Determines when a step runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// The step takes seconds, and its failure stops the run.
    Early,
    /// The step runs for every change.
    Ci,
    /// The step runs only with `--all`.
    Release,
}

const fn early(name: &'static str, about: &'static str, run: Run) -> Step {
    Step { name, about, run, stage: Stage::Early, after: &[] }
}

const fn ci(name: &'static str, about: &'static str, run: Run, after: &'static [&'static str]) -> Step {
    Step { name, about, run, stage: Stage::Ci, after }
}

const fn release(name: &'static str, about: &'static str, run: Run, after: &'static [&'static str]) -> Step {
    Step { name, about, run, stage: Stage::Release, after }
}

/// Reports the outcome of a command that prints its own output.
fn of_command(outcome: io::Result<bool>) -> Report {
    match outcome {
        Ok(true) => Report::one_passed(),
        Ok(false) => Report::one_failed("see the output above"),
        Err(error) => Report::one_failed(error.to_string()),
    }
}

/// The step that runs the README's test command.
pub(crate) const README: &str = "readme";

/// The steps that `--quick` runs after the early ones, whatever has changed.
pub(crate) const QUICK: &[&str] = &[README, "clippy"];

/// The steps that count tests. The others count checks, such as citations and solver queries.
pub(crate) const TESTS: &[&str] = &[README, "slow", "units", "examples", "tests", "browser", "measuring"];

/// The long steps that only compute, and have no timeout that a busy machine could miss. They call
/// `use_idle_time`, and run while the real-time tests wait.
const BACKGROUND: &[&str] = &["proof", "windows", "injection", "clippy", "features", "mistakes"];

impl Step {
    /// Returns the steps that must finish first. Most tests run in real time. Next to a compiler of
    /// equal priority, replicas stall for seconds and appear to be offline.
    pub(crate) fn prerequisites(&self, can_use_idle_time: bool) -> Vec<&'static str> {
        let compilers: &[&str] = match self.name {
            _ if can_use_idle_time => &[],
            "slow" => &["tools", "proof", "windows", "crates", "page"],
            "browser" => BACKGROUND,
            _ => &[],
        };
        [self.after, compilers].concat()
    }

    /// Returns true if the step can start while `cargo test` is running. `tiny-bft` cannot, because
    /// it compiles at normal priority.
    pub(crate) fn can_run_beside_tests(&self, can_use_idle_time: bool) -> bool {
        can_use_idle_time && self.name != "tiny-bft" && !TESTS.contains(&self.name)
    }
}

/// All steps. Each is listed after its prerequisites.
pub(crate) const ALL: &[Step] = &[
    early("format", "the code is formatted with cargo fmt", format::run),
    early("layers", "dependencies between crates and directories follow xtask/src/layers.rs", layers::run),
    early("purity", "the deterministic crates use no clock, randomness or hash order", purity::run),
    early("rules", "each rule is cited by the code, and each rule and scenario by a test", rules::run),
    early("faults", "each fault in testing/faults.txt has a test, or a reason why not", faults::run),
    early("tidy", "links, machine paths, leftover notes, dates, and the tiers of ignored tests", tidy::run),
    early("versions", "the version is new, and dependencies require their tested versions", versions::run),
    ci(README, "the README's test command passes", readme::run, &[]),
    ci(
        "tiny-bft",
        "the small PBFT: lints, tests, and its guide's excerpts and exercises",
        tiny_bft::run,
        &[README],
    ),
    ci("python", "the Python programs: format, lints and types", python::run, &[README]),
    ci("go", "the Go program that runs Porcupine: format and lints", go::run, &[README]),
    ci("licences", "licences, bans, sources and advisories of dependencies", licences::run, &[README]),
    release("crates", "every published crate can be packaged, and is complete", crates::check, &["licences"]),
    ci("page", "the web app: types, lints, and an up-to-date build", web_app::run, &[README]),
    ci("units", "the unit tests of the web app", web_app::unit_tests, &["page"]),
    ci(
        "product",
        "the tests of the library's and the chat's crates compile",
        product_tests::build,
        &[README],
    ),
    ci("tools", "the tools, NAT traversal and their tests compile", tool_tests::build, &["product"]),
    ci(
        "proof",
        "Z3 proves safety for every cluster size, and refutes each injected bug",
        proof::run,
        &["tools"],
    ),
    release(
        "windows",
        "the library, the program and their tests type-check for Windows",
        platforms::check,
        &["tools"],
    ),
    ci(
        "slow",
        "the product's tests that the README's command leaves out",
        product_tests::run,
        &["product", "tiny-bft"],
    ),
    ci(
        "tests",
        "the tests of the tools, NAT traversal and the manual's commands",
        tool_tests::run,
        &["tools", "slow", "go"],
    ),
    ci("examples", "the examples in the other crates' documentation pass", examples::run, &["tools", "slow"]),
    // The next steps hold Cargo's lock for minutes, so they start after the last urgent build.
    release("injection", "the tests compile with the injected bugs", injected_bugs::build, &["examples"]),
    ci("clippy", "clippy and rustdoc have no warnings", clippy::run, &["injection"]),
    release(
        "features",
        "clippy has no warnings for the packaged program, and for the library on its own",
        clippy::fewer_features,
        &["clippy"],
    ),
    release(
        "mistakes",
        "the tests detect every injected bug, and operations stay within their cost limits",
        injected_bugs::run,
        &["injection"],
    ),
    ci(
        "browser",
        "the web app's tests in Chromium, and its main scenes in Firefox and WebKit",
        web_app::tests,
        &["crates", "units", "tests", "examples"],
    ),
    ci("measuring", "the timing-sensitive tests, one program at a time", tool_tests::measuring, &["browser"]),
    release(
        REPORTS.command,
        "the benchmarks' reports are complete",
        |tree| of_command(command_tests::reports(tree)),
        &["measuring", "mistakes", "features", "proof", "windows"],
    ),
    // Each of these steps replaces the program that the tests start, so they run one at a time.
    release(
        NAT.command,
        "replicas find each other behind every simulated kind of home router",
        |tree| of_command(nat::run(tree, "")),
        &[REPORTS.command],
    ),
    release(
        FILES.command,
        "large files, whole chat logs, and push notifications with their real delays",
        |tree| of_command(command_tests::files(tree)),
        &[NAT.command],
    ),
    release(
        ACME.command,
        "certificate orders against Pebble",
        |tree| of_command(acme::run(tree)),
        &[FILES.command],
    ),
    release(
        UPGRADE.command,
        "a rolling upgrade from the last release",
        |tree| of_command(upgrade::run(tree)),
        &[ACME.command],
    ),
    release(
        "rooms",
        "the long search of encrypted rooms, and its injected bugs",
        |tree| of_command(command_tests::rooms(tree, command_tests::ROOM_SEEDS)),
        &[UPGRADE.command],
    ),
];
