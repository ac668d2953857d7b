//! `cargo xtask upgrade`: builds earlier releases from this repository's history, and upgrades a
//! cluster of each under load. It is not part of CI, because those builds take several minutes.

use crate::command_tests;
use crate::process::{cargo, command, succeeds};
use crate::tiers;
use crate::tree::Tree;
use std::io;

/// The last two releases, and the last one whose upgrade changes the engine's rules.
const RELEASES: [&str; 3] = ["79c5a023", "6005dc19", "86cc97e4"];

/// Returns true if the upgrade from each release passes.
pub(crate) fn run(tree: &Tree) -> io::Result<bool> {
    RELEASES.iter().try_fold(true, |passed, release| Ok(upgrade_from(tree, release)? && passed))
}

/// Builds the release below the target directory if necessary, and returns true if the test passes.
fn upgrade_from(tree: &Tree, release: &str) -> io::Result<bool> {
    let directory = tree.target().join("tools").join(format!("release-{release}"));
    let archive = directory.join("source.tar");
    std::fs::create_dir_all(&directory)?;
    if !succeeds(command(tree.root(), "git", &["archive", release, "--output"]).arg(&archive))? {
        let message = format!("cannot read commit {release}. Run `git fetch --unshallow` first");
        return Err(io::Error::other(message));
    }
    let mut build =
        cargo(tree, &["build", "--locked", "--release", "--bin", "outvote", "--target-dir", "target"]);
    if !succeeds(command(&directory, "tar", &["-xf"]).arg(&archive))?
        || !succeeds(build.current_dir(&directory))?
    {
        return Err(io::Error::other(format!("cannot build {release}; see the messages above")));
    }
    let mut tests = command_tests::command(tree, &tiers::UPGRADE);
    succeeds(tests.env("OUTVOTE_RELEASED_PROGRAM", directory.join("target/release/outvote")))
}
