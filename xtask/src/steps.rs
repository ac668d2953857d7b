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
use crate::packages;
use crate::proof;
use crate::quick;
use crate::report::Report;
use crate::tree::Tree;

/// A step of the gate.
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) run: fn(&Tree) -> Report,
    /// Steps that end before this one begins.
    pub(crate) after: &'static [&'static str],
    /// Whether it is done in seconds, and nothing is built for it.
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

/// What `cargo xtask check --quick` does besides reading.
pub(crate) const QUICK: &[Step] =
    &[working("changed", "clippy, and the tests of the crates that changed since main", quick::check, &[])];

/// All steps: those that only read the tree, the builds, and what needs them.
pub(crate) const ALL: &[Step] = &[
    reading("format", "cargo fmt changes nothing", format::run),
    reading("layers", "who may know whom, also through others", layers::run),
    reading("purity", "no clock, no randomness, no hidden order in the pure crates", purity::run),
    reading("rules", "each rule of the protocol and of the chat is cited by code and by a test", rules::run),
    reading(
        "scenarios",
        "each scenario of docs/reference/protocol-rules.md is played by a test",
        scenarios::run,
    ),
    reading("faults", "each row of testing/faults.md is played by a test, or says why not", faults::run),
    reading("glossary", "each word of docs/reference/glossary.md is in the code", glossary::run),
    reading("tidy", "lengths, widths, leftovers, links, names, dates, decisions", tidy::run),
    working("licences", "licences, bans, sources and advisories of dependencies", licences::run, &[]),
    working(
        "packages",
        "every published crate can be packaged, and is complete",
        packages::check,
        &["licences"],
    ),
    working("proof", "Z3 proves agreement for every size, and each mistake breaks it", proof::run, &[]),
    working("build", "the binary and every test program", tests::build, &[]),
    working("page", "the page: types, lint, freshness of its build, tests of its parts", page::run, &[]),
    working("tests", "every test but those that measure", tests::run, &["build"]),
    working(
        "clippy",
        "clippy on everything, also without the feature demo; warnings are errors",
        clippy::run,
        &["build"],
    ),
    working("docs", "documentation of everything: warnings are errors, examples run", docs::run, &["clippy"]),
    working("api", "the released API is unchanged, and new public types can grow", api::run, &["docs"]),
    working("mistakes", "planted mistakes that are caught within seconds", mistakes::run, &["clippy"]),
    // Its replicas and pages keep real time. Beside compilers they stand still for seconds, and
    // then rightly replace leaders and call machines away.
    working(
        "browser",
        "the page in a real browser, at the real program",
        page::tests,
        &["page", "tests", "api", "mistakes"],
    ),
    working("measuring", "tests that measure, with nothing beside them", tests::measuring, &["browser"]),
];
