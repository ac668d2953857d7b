//! Checks the dependencies between crates and between directories against the tables in
//! `xtask/src/layers.rs`, and that `crates/support/workspace-hack` is up to date.

use crate::crate_graph::violations;
use crate::imports::forbidden_imports;
use crate::layers::{LAYERED_CRATES, LayeredCrate, TABLE};
use crate::metadata::packages;
use crate::report::Report;
use crate::tree::Tree;
use crate::workspace_hack;

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = match packages(tree) {
        Ok(packages) => of(TABLE.len(), violations(TABLE, &packages)),
        Err(error) => Report::one_failed(error),
    };
    report.add(Report::of(workspace_hack::check(tree)));
    let files = tree.files();
    for layered in LAYERED_CRATES {
        report.add(of(layered.directories.len(), directories(tree, &files, layered)));
    }
    report
}

fn of(rows: usize, problems: Vec<String>) -> Report {
    let passed = rows.saturating_sub(problems.len()) as u64;
    Report { passed, failures: problems, ..Report::default() }
}

fn directories(tree: &Tree, files: &[String], layered: &LayeredCrate) -> Vec<String> {
    let paths = files.iter().filter(|path| path.ends_with(".rs"));
    let texts: Vec<(&str, String)> =
        paths.filter_map(|path| Some((path.strip_prefix(layered.sources)?, tree.read(path)?))).collect();
    let sources: Vec<(&str, &str)> = texts.iter().map(|(path, text)| (*path, text.as_str())).collect();
    forbidden_imports(layered, &sources)
}
