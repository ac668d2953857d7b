//! Checks the dependencies between crates and between directories against the tables in
//! `xtask/src/layers.rs`.

use crate::arrows::violations;
use crate::folders::forbidden_imports;
use crate::layers::{LAYERED_CRATES, LayeredCrate, TABLE};
use crate::metadata::packages;
use crate::report::Report;
use crate::tree::Tree;

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = match packages(tree) {
        Ok(packages) => of(TABLE.len(), violations(TABLE, &packages)),
        Err(error) => Report::one_failed(error),
    };
    for layered in LAYERED_CRATES {
        report.add(of(layered.directories.len(), directories(tree, layered)));
    }
    report
}

fn of(rows: usize, complaints: Vec<String>) -> Report {
    let passed = rows.saturating_sub(complaints.len()) as u64;
    Report { passed, failures: complaints, ..Report::default() }
}

fn directories(tree: &Tree, layered: &LayeredCrate) -> Vec<String> {
    let files = tree.files();
    let paths = files.iter().filter(|path| path.ends_with(".rs"));
    let texts: Vec<(&str, String)> =
        paths.filter_map(|path| Some((path.strip_prefix(layered.sources)?, tree.read(path)?))).collect();
    let sources: Vec<(&str, &str)> = texts.iter().map(|(path, text)| (*path, text.as_str())).collect();
    forbidden_imports(layered, &sources)
}
