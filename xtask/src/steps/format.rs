//! Checks that the code is formatted with `cargo fmt`.

use crate::process::{cargo, output};
use crate::report::Report;
use crate::tree::Tree;

pub(crate) fn run(tree: &Tree) -> Report {
    let mut check = cargo(tree, &["fmt", "--all", "--check", "--", "-l", "--color", "never"]);
    Report::of(output(&mut check, "these files are not formatted; run `cargo fmt --all`"))
}
