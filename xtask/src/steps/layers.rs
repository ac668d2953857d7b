//! Checks the dependencies between crates and between directories against the tables in
//! `xtask/src/layers.rs`.

use crate::arrows::violations;
use crate::folders::intrusions;
use crate::layers::{HOUSES, House, TABLE};
use crate::metadata::packages;
use crate::report::Report;
use crate::tree::Tree;

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = match packages(tree) {
        Ok(packages) => of(TABLE.len(), violations(TABLE, &packages)),
        Err(error) => Report::one_failed(error),
    };
    for house in HOUSES {
        report.add(of(house.rooms.len(), rooms(tree, house)));
    }
    report
}

fn of(rows: usize, complaints: Vec<String>) -> Report {
    let passed = rows.saturating_sub(complaints.len()) as u64;
    Report { passed, failures: complaints, ..Report::default() }
}

fn rooms(tree: &Tree, house: &House) -> Vec<String> {
    let files = tree.files();
    let paths = files.iter().filter(|path| path.ends_with(".rs"));
    let texts: Vec<(&str, String)> =
        paths.filter_map(|path| Some((path.strip_prefix(house.sources)?, tree.read(path)?))).collect();
    let sources: Vec<(&str, &str)> = texts.iter().map(|(path, text)| (*path, text.as_str())).collect();
    intrusions(house, &sources)
}
