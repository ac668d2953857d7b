//! The steps of the CI checks. Each step starts as soon as its prerequisites finish, so that
//! compilers can use the CPU while tests wait.

pub(crate) mod clippy;
mod docs;
pub(crate) mod faults;
mod format;
mod glossary;
mod layers;
mod licences;
mod mistakes;
mod page;
pub mod purity;
mod rules;
mod scenarios;
pub mod tests;
pub mod tidy;

use crate::api;
use crate::crates;
use crate::proof;
use crate::quick;
use crate::report::Report;
use crate::tree::Tree;

/// One step of the CI checks.
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) run: fn(&Tree) -> Report,
    /// The steps that must finish before this one starts.
    pub(crate) after: &'static [&'static str],
    /// True if the step builds nothing and takes only seconds.
    pub(crate) only_reads: bool,
}

const fn reading(name: &'static str, about: &'static str, run: fn(&Tree) -> Report) -> Step {
    Step { name, about, run, after: &[], only_reads: true }
}

const fn working(
    name: &'static str,
    about: &'static str,
    run: fn(&Tree) -> Report,
    after: &'static [&'static str],
) -> Step {
    Step { name, about, run, after, only_reads: false }
}

/// The steps that `cargo xtask check --quick` runs in addition to the source checks.
pub(crate) const QUICK: &[Step] =
    &[working("changed", "clippy, and the tests of the crates that changed since main", quick::check, &[])];

/// All steps. Each is listed after its prerequisites.
pub(crate) const ALL: &[Step] = &[
    reading("format", "the code is formatted with cargo fmt", format::run),
    reading("layers", "dependencies between crates and directories follow xtask/src/layers.rs", layers::run),
    reading("purity", "the deterministic crates use no clock, randomness or hash order", purity::run),
    reading("rules", "each protocol and chat rule is cited by the code and by a test", rules::run),
    reading("scenarios", "each scenario of docs/reference/protocol-rules.md has a test", scenarios::run),
    reading("faults", "each fault in testing/faults.md has a test, or a reason why not", faults::run),
    reading("glossary", "each identifier in docs/reference/glossary.md exists", glossary::run),
    reading("tidy", "size limits, leftover notes, links, names, dates and decision records", tidy::run),
    working("licences", "licences, bans, sources and advisories of dependencies", licences::run, &[]),
    working("crates", "every published crate can be packaged, and is complete", crates::check, &["licences"]),
    working(
        "proof",
        "Z3 proves safety for every cluster size, and refutes each injected bug",
        proof::run,
        &[],
    ),
    working("build", "the binary and every test program compile", tests::build, &[]),
    working("page", "the web app: types, lints, unit tests, and an up-to-date build", page::run, &[]),
    working("tests", "all Rust tests except the timing-sensitive ones", tests::run, &["build"]),
    working("clippy", "clippy has no warnings, with and without the demo feature", clippy::run, &["build"]),
    working("docs", "rustdoc has no warnings, and the examples pass", docs::run, &["clippy"]),
    working("api", "the released API is unchanged, and new public types can grow", api::run, &["docs"]),
    working(
        "mistakes",
        "the tests detect the injected bugs that take seconds to find",
        mistakes::run,
        &["clippy"],
    ),
    // These tests run in real time. Next to a compiler, replicas stall for seconds, which causes
    // view changes and makes the web app report replicas as offline.
    working("browser", "the web app's tests in Chromium", page::tests, &["page", "tests", "api", "mistakes"]),
    working(
        "measuring",
        "the timing-sensitive tests, with no other step running",
        tests::measuring,
        &["browser"],
    ),
];
