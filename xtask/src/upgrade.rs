//! `cargo xtask upgrade`: builds the last release from this repository's history, and upgrades
//! clusters of it under load. It is not part of CI, because that build takes several minutes.

use crate::command_tests;
use crate::process::{cargo, command, succeeds};
use crate::tiers;
use crate::tree::Tree;
use std::io;

/// The last release. When this changes, also update its wire version and its rules version in
/// `crates/cli/tests/commands/rolling_upgrade.rs`.
const RELEASE: &str = "a24fd630";

/// Builds the release below the target directory if necessary, and returns true if the test passes.
pub(crate) fn run(tree: &Tree) -> io::Result<bool> {
    let directory = tree.target().join("tools").join(format!("release-{RELEASE}"));
    let archive = directory.join("source.tar");
    std::fs::create_dir_all(&directory)?;
    if !succeeds(command(tree.root(), "git", &["archive", RELEASE, "--output"]).arg(&archive))? {
        let message = format!("cannot read commit {RELEASE}. Run `git fetch --unshallow` first");
        return Err(io::Error::other(message));
    }
    let mut build =
        cargo(tree, &["build", "--locked", "--release", "--bin", "outvote", "--target-dir", "target"]);
    if !succeeds(command(&directory, "tar", &["-xf"]).arg(&archive))?
        || !succeeds(build.current_dir(&directory))?
    {
        return Err(io::Error::other(format!("cannot build {RELEASE}; see the messages above")));
    }
    let mut tests = command_tests::command(tree, &tiers::UPGRADE);
    succeeds(tests.env("OUTVOTE_RELEASED_PROGRAM", directory.join("target/release/outvote")))
}
