//! Tests the check that a version number names only one release.

use std::collections::BTreeSet;
use xtask::versions::problems;

const NOTES: &str = "| Version | Commit | Note |\n| 0.1.9 | bbbb | cccc |\n| 0.1.8 | aaaa | |\n";

fn check(version: &str, requirement: &str, releases: &[&str]) -> Vec<String> {
    let manifest = format!(
        "[workspace.package]\nversion = '{version}'\n[workspace.dependencies]\n\
         own = {{ path = 'own', version = '{requirement}' }}\nother = {{ version = '1' }}\n"
    );
    problems(&manifest, NOTES, &BTreeSet::from_iter(releases.iter().copied()))
}

#[test]
fn a_version_above_all_releases_passes() {
    assert_eq!(check("0.1.10", "=0.1.10", &["aaaa", "bbbb"]), [""; 0]);
}

#[test]
fn adding_a_release_requires_a_higher_version() {
    let found = check("0.1.9", "=0.1.9", &["aaaa", "bbbb"]);
    assert_eq!(found, ["the release bbbb has version 0.1.9, so raise the version in Cargo.toml above it"]);
}

#[test]
fn each_release_needs_a_row_in_the_upgrade_notes() {
    let found = check("0.1.10", "=0.1.10", &["cccc"]);
    assert_eq!(found, ["docs/upgrading.md lacks the table row `| VERSION | cccc |`"]);
}

#[test]
fn the_workspace_crates_must_require_their_exact_version() {
    assert_eq!(check("0.1.10", "0.1.10", &[]), ["Cargo.toml must require version \"=0.1.10\" of own"]);
}
