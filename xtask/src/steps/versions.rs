//! Checks that a version number names only one release, that the workspace's crates require exactly
//! each other's version, and that every other dependency requires at least its tested version.

use crate::dependencies::LockedVersions;
use crate::report::Report;
use crate::tree::Tree;
use crate::workspace_hack;
use std::collections::BTreeSet;

/// Each directory below this one is named after the commit of a release.
const RELEASED: &str = "testing/released/";

/// The page whose table gives the version of each release.
const UPGRADE_NOTES: &str = "docs/upgrading.md";

pub(crate) fn run(tree: &Tree) -> Report {
    let files = tree.files();
    let released = files.iter().filter_map(|file| Some(file.strip_prefix(RELEASED)?.split_once('/')?.0));
    let releases: BTreeSet<&str> = released.collect();
    let manifest = tree.read("Cargo.toml").unwrap_or_default();
    let notes = tree.read(UPGRADE_NOTES).unwrap_or_default();
    let mut report = Report::default();
    report.check(problems(&manifest, &notes, &releases));
    report.check(loose_requirements(tree));
    report
}

/// Compares each manifest with the nearest lock file at or above its directory.
#[must_use]
pub fn loose_requirements(tree: &Tree) -> Vec<String> {
    let files = tree.files();
    let mut found = Vec::new();
    let mut locks = Vec::new();
    for path in &files {
        let Some(directory) = path.strip_suffix("Cargo.lock") else { continue };
        match LockedVersions::read(&tree.read(path).unwrap_or_default()) {
            Ok(versions) => locks.push((directory, versions)),
            Err(reason) => found.push(format!("{path}: {reason}")),
        }
    }
    // The generated manifest only adds features, and no published crate depends on it.
    let is_checked = |path: &str| path.ends_with("Cargo.toml") && path != workspace_hack::MANIFEST;
    for path in files.iter().filter(|path| is_checked(path)) {
        let above = locks.iter().filter(|lock| path.starts_with(lock.0));
        let Some((_, versions)) = above.max_by_key(|lock| lock.0.len()) else { continue };
        for problem in versions.loose_requirements(&tree.read(path).unwrap_or_default()) {
            found.push(format!("{path}: {problem}"));
        }
    }
    found
}

/// Compares the workspace's manifest with the table in the upgrade notes and the releases' commits.
#[must_use]
pub fn problems(manifest: &str, notes: &str, releases: &BTreeSet<&str>) -> Vec<String> {
    let manifest = manifest.parse::<toml::Table>().unwrap_or_default();
    let setting = |section: &str| manifest.get("workspace")?.get(section);
    let Some(current) = setting("package").and_then(|package| package.get("version")?.as_str()) else {
        return vec!["Cargo.toml has no `workspace.package.version`".to_owned()];
    };
    let mut found = Vec::new();
    for commit in releases {
        match version_of(notes, commit) {
            None => found.push(format!("{UPGRADE_NOTES} lacks the table row `| VERSION | {commit} |`")),
            Some(version) if numbers(version) >= numbers(current) => found.push(format!(
                "the release {commit} has version {version}, so raise the version in Cargo.toml above it"
            )),
            Some(_) => {}
        }
    }
    let exact = format!("={current}");
    for (name, dependency) in setting("dependencies").and_then(toml::Value::as_table).into_iter().flatten() {
        let requirement = dependency.get("version").and_then(toml::Value::as_str);
        if dependency.get("path").is_some() && requirement.is_some_and(|requirement| requirement != exact) {
            found.push(format!("Cargo.toml must require version \"{exact}\" of {name}"));
        }
    }
    found
}

fn version_of<'a>(notes: &'a str, commit: &str) -> Option<&'a str> {
    notes.lines().find_map(|line| {
        let mut cells = line.strip_prefix('|')?.split('|').map(str::trim);
        let version = cells.next()?;
        (cells.next()? == commit).then_some(version)
    })
}

fn numbers(version: &str) -> Vec<u64> {
    version.split('.').map(|number| number.parse().unwrap_or_default()).collect()
}
