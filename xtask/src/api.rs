//! Checks that programs written for a release still compile, and that new types can grow.
//!
//! [`list`] turns rustdoc's JSON into a listing with one fact per line, such as a function's
//! signature or the variants of an exhaustive enum. `xtask/released-api/` holds the listing of
//! each release, and [`compare()`] requires that each of its lines still holds.
//!
//! The JSON format is unstable, so a new compiler can require a change here. The comparison rejects
//! even a parameter type that became more general.

mod compare;
mod index;
mod listing;
mod signature;

pub use compare::compare;
pub use index::Index;
pub use listing::list;

use crate::priority::use_idle_time;
use crate::report::Report;
use crate::steps::clippy::document;
use crate::tree::Tree;
use std::io::{self, Write};
use std::path::Path;

/// The compatibility promise covers everything that is reachable from these crates.
const PROMISED_CRATES: &[&str] = &["outvote", "outvote_sdk", "outvote_operator", "outvote_chat_client"];
/// It also covers these items of internal crates, because the manual names them.
const PROMISED_ITEMS: &[&str] = &[
    "outvote_https::enable",
    "outvote_chat::Chat",
    "outvote_chat::routes",
    "outvote_chat::devices::Chain",
    "outvote_client::Outbox",
];
/// The directory with the listing of each release.
const LISTINGS: &str = "xtask/released-api/";

/// The CI step.
pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    document(tree).map_or_else(Report::one_failed, |directory| check(tree, &directory))
}

/// Compares the API in `directory`, which holds rustdoc's JSON files, with every release.
pub(crate) fn check(tree: &Tree, directory: &Path) -> Report {
    let current = match Index::read(directory) {
        Ok(index) => list(&index, PROMISED_CRATES, PROMISED_ITEMS),
        Err(error) => return Report::one_failed(error),
    };
    let paths = tree.files().into_iter().filter(|path| path.starts_with(LISTINGS) && path.ends_with(".txt"));
    let releases: Vec<String> = paths.filter_map(|path| tree.read(&path)).collect();
    if releases.is_empty() {
        return Report::one_failed(format!("{LISTINGS} contains no listing of a released API"));
    }
    let mut report = Report::default();
    report.check(compare(&releases, &current));
    report
}

/// Prints the listing of the API in `directory`, or else of the working tree.
pub(crate) fn print(tree: &Tree, directory: Option<&str>, out: &mut impl Write) -> io::Result<()> {
    let directory = directory.map_or_else(|| document(tree), |directory| Ok(directory.into()));
    let index = directory.and_then(|directory| Index::read(&directory)).map_err(io::Error::other)?;
    out.write_all(list(&index, PROMISED_CRATES, PROMISED_ITEMS).as_bytes())
}
