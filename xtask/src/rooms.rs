//! `cargo xtask rooms`: the search over sealed rooms, longer than in the gate and with planted
//! mistakes.

use crate::process::cargo;
use crate::tree::Tree;
use std::io;
use std::process::Command;

/// Answers whether so many seeds found nothing, and each rule that was left out was noticed.
///
/// # Errors
/// When cargo cannot be started.
pub(crate) fn search(tree: &Tree, seeds: &str) -> io::Result<bool> {
    let mut command = Command::new(cargo());
    command.args(["test", "--release", "--package", "outvote-chat", "--features", "planted-bugs"]);
    command.args(["--test", "app", "rules::sealed::model", "--", "--nocapture"]);
    Ok(command.env("OUTVOTE_ROOM_SEEDS", seeds).current_dir(tree.root()).status()?.success())
}
