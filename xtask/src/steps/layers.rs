//! Checks the dependencies between crates and between directories against the tables in
//! `xtask/src/layers.rs`, that the chat uses only the library's public names, and that every
//! selection of packages gives the program's crates the same features.

use crate::chat_boundary::{CHAT_DIRECTORY, HiddenItems, internal_dependencies};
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
    report.add(Report::of(workspace_hack::check_own_crates(tree)));
    let files = tree.files();
    for layered in LAYERED_CRATES {
        report.add(of(layered.directories.len(), directories(tree, &files, layered)));
    }
    report.add(chat_boundary(tree, &files));
    report
}

fn chat_boundary(tree: &Tree, files: &[String]) -> Report {
    let mut hidden = HiddenItems::default();
    for path in files.iter().filter(|path| path.starts_with("crates/") && path.ends_with(".rs")) {
        hidden.read(path, &tree.read(path).unwrap_or_default());
    }
    let mut problems = Vec::new();
    for path in files.iter().filter(|path| path.starts_with(CHAT_DIRECTORY)) {
        let read = || tree.read(path).unwrap_or_default();
        if path.ends_with(".rs") {
            problems.extend(hidden.named_in(&read()).iter().map(|problem| format!("{path}:{problem}")));
        } else if path.ends_with("/Cargo.toml") {
            problems
                .extend(internal_dependencies(&read()).iter().map(|problem| format!("{path}: {problem}")));
        }
    }
    of(1, problems)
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
