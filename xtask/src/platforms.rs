//! `cargo xtask platforms`: checks other operating systems from Linux. It type-checks the code for
//! each of them, and runs the Windows programs under Wine.

mod standard_library;
mod type_check;
mod wine;
mod wine_tests;

pub(crate) use wine_tests::MINGW;

use crate::packages;
use crate::priority::use_idle_time;
use crate::report::Report;
use crate::runner::print;
use crate::tree::Tree;
use std::io::{self, Write};
use std::time::Instant;

/// The target that rustup installs on Windows. The runs under Wine cover the GNU target.
const WINDOWS: &str = "x86_64-pc-windows-msvc";
const SDK: &[&str] = &["--package=outvote-sdk"];

type Part = (&'static str, fn(&Tree) -> Report);

const PARTS: [Part; 6] = [
    ("windows", |tree| type_check::run(tree, WINDOWS, &product())),
    ("macos", |tree| type_check::run(tree, "aarch64-apple-darwin", &product())),
    ("android", |tree| type_check::run(tree, "aarch64-linux-android", SDK)),
    ("ios", |tree| type_check::run(tree, "aarch64-apple-ios", SDK)),
    ("scenarios", |tree| wine_tests::scenarios(tree).unwrap_or_else(Report::one_failed)),
    ("tests", |tree| wine_tests::libraries(tree).unwrap_or_else(Report::one_failed)),
];

/// Returns the arguments that select the library, the program and their tests.
fn product() -> Vec<String> {
    [packages::product(), vec!["--all-targets".to_owned()]].concat()
}

/// Runs the named parts, or all of them if there are no names. Returns true if none failed.
pub(crate) fn run(tree: &Tree, names: &[&str], out: &mut impl Write) -> io::Result<bool> {
    let known = PARTS.map(|(name, _)| name);
    if let Some(unknown) = names.iter().find(|name| !known.contains(name)) {
        return Err(io::Error::other(format!(
            "there is no part {unknown}. Choose from {}",
            known.join(", ")
        )));
    }
    let mut is_good = true;
    for (name, part) in PARTS.iter().filter(|(name, _)| names.is_empty() || names.contains(name)) {
        let start = Instant::now();
        let report = part(tree);
        print(out, name, &report, start.elapsed().as_secs_f64())?;
        is_good &= report.is_good();
    }
    Ok(is_good)
}

/// The step of `cargo xtask check --all`. Its profile has a directory of its own, so it blocks no
/// other build.
pub(crate) fn check(tree: &Tree) -> Report {
    use_idle_time();
    type_check::run(tree, WINDOWS, &product())
}
