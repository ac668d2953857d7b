//! Checks the licences, bans and sources of all dependencies against `deny.toml`. If the advisory
//! database is reachable, cargo-deny also checks for known vulnerabilities, using the same file. It
//! takes minutes to build, so it is skipped on other hosts.

use crate::dependencies::{Dependency, Rules, foreign_sources, read_dependencies};
use crate::priority::use_idle_time;
use crate::process::{cargo, command, output, run as run_program};
use crate::report::Report;
use crate::tools::tool;
use crate::tree::Tree;

const RULES: &str = "deny.toml";
/// The version of cargo-deny is pinned, because a newer one may report different problems.
const VERSION: &str = "0.22.3";
/// The RustSec advisory database. Not every host can reach it.
const ADVISORY_DATABASE: &str = "https://github.com/rustsec/advisory-db";
/// The dependency kinds that end up in a program. `ALL` adds those of tests.
const SHIPPED: &str = "normal,build";
const ALL: &str = "normal,build,dev";
/// A build without NAT traversal must need none of the rules' exceptions on a supported system.
const WITHOUT_OVERLAY: &[&str] = &[
    "--exclude=outvote-overlay",
    // The example uses iroh as its own network.
    "--exclude=existing-app",
    "--no-default-features",
    "--target=x86_64-unknown-linux-gnu",
    "--target=aarch64-unknown-linux-gnu",
    "--target=aarch64-apple-darwin",
];
const WITH_OVERLAY: &[&str] = &["--all-features", "--target=all"];

pub(crate) fn run(tree: &Tree) -> Report {
    let rules = match Rules::read(&tree.read(RULES).unwrap_or_default()) {
        Ok(rules) => rules,
        Err(reason) => return Report::one_failed(format!("{RULES}: {reason}")),
    };
    let mut report = Report::default();
    let both = |build| {
        dependencies(tree, build, SHIPPED).and_then(|shipped| Ok((shipped, dependencies(tree, build, ALL)?)))
    };
    match (both(WITHOUT_OVERLAY), both(WITH_OVERLAY)) {
        (Ok(without), Ok(with)) => {
            report.check(rules.unlicensed(&without.0));
            report.check(rules.banned(&without.1));
            report.check(rules.check_with_overlay(&with.0, &with.1));
        }
        (Err(reason), _) | (_, Err(reason)) => report.failures.push(reason),
    }
    report.check(foreign_sources(&tree.read("Cargo.lock").unwrap_or_default()));
    report.add(advisories(tree));
    report
}

/// What the workspace's crates depend on in one build.
fn dependencies(tree: &Tree, build: &[&str], edges: &str) -> Result<Vec<Dependency>, String> {
    let mut list =
        cargo(tree, &["tree", "--locked", "--workspace", "--exclude=workspace-hack", "--edges", edges]);
    list.args(build).args(["--prefix", "none", "--format", "{p}|{l}"]);
    Ok(read_dependencies(&output(&mut list, "cargo tree failed")?))
}

fn advisories(tree: &Tree) -> Report {
    let reach = run_program(tree.root(), "git", &["ls-remote", "--exit-code", ADVISORY_DATABASE, "HEAD"]);
    if !reach.is_ok_and(|finished| finished.success) {
        return Report::one_skipped(format!(
            "advisories: needs a host that reaches {ADVISORY_DATABASE}; this one does not"
        ));
    }
    // Building cargo-deny takes minutes, and real-time tests may be running.
    use_idle_time();
    let arguments = ["--log-level", "error", "check", "--hide-inclusion-graph", "advisories"];
    let problem = "advisories: update the crate; `cargo update -p NAME`";
    let deny = tool(tree, "cargo-deny", VERSION);
    Report::of(deny.and_then(|deny| output(&mut command(tree.root(), deny, &arguments), problem)))
}
