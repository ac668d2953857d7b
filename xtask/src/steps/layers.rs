//! Checks the dependencies between crates and between directories against the tables in
//! `xtask/src/layers.rs`, and limits the number of crates that a client builds.

use crate::crate_graph::violations;
use crate::imports::forbidden_imports;
use crate::layers::{LAYERED_CRATES, LayeredCrate, TABLE};
use crate::metadata::packages;
use crate::process::{cargo, output};
use crate::report::Report;
use crate::tree::Tree;
use std::collections::BTreeSet;

/// The maximum number of crates in a program that depends only on `outvote-sdk`.
const MAX_CLIENT_CRATES: usize = 69;

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = match packages(tree) {
        Ok(packages) => of(TABLE.len(), violations(TABLE, &packages)),
        Err(error) => Report::one_failed(error),
    };
    report.check(check_client_crates(tree).err().into_iter().collect());
    let files = tree.files();
    for layered in LAYERED_CRATES {
        report.add(of(layered.directories.len(), directories(tree, &files, layered)));
    }
    report
}

/// Counts with `cargo tree`, because `cargo metadata` enables the features of the whole workspace.
fn check_client_crates(tree: &Tree) -> Result<(), String> {
    let command = "tree --locked -e normal -p outvote-sdk --prefix none --target x86_64-unknown-linux-gnu";
    let mut list = cargo(tree, &[]);
    list.args(command.split(' ')).env("CARGO_RESOLVER_FEATURE_UNIFICATION", "selected");
    let listed = output(&mut list, "cargo tree failed")?;
    let crates: BTreeSet<&str> = listed.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    match crates.len() {
        0..=MAX_CLIENT_CRATES => Ok(()),
        count => Err(format!(
            "a client builds {count} crates, but the limit is {MAX_CLIENT_CRATES}. Put the new dependency \
             behind a feature. `cargo {command}` lists them"
        )),
    }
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
