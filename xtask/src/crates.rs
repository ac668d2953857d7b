//! Packages the published crates, and checks that each package is complete.
//!
//! `check --all` only inspects the packages. `cargo xtask crates` also builds them.

mod contents;
mod verify;

pub use contents::{missing_files, unpublished_dependencies};
pub(crate) use verify::verify;

use crate::metadata::metadata;
use crate::priority::use_idle_time;
use crate::process::{cargo_path, run};
use crate::report::Report;
use crate::tree::Tree;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

/// A package, unpacked as Cargo would after a download.
struct Unpacked {
    name: String,
    directory: PathBuf,
}

/// The step of `cargo xtask check --all`.
pub(crate) fn check(tree: &Tree) -> Report {
    use_idle_time();
    let inspect = || {
        let metadata = metadata(tree, &["--no-deps"])?;
        let mut report = Report::default();
        report.check(unpublished_dependencies(&metadata));
        if report.is_good() {
            for package in package(tree, &metadata, &tree.target().join("packages"))? {
                let missing = missing_files(&package.directory).into_iter();
                report.check(missing.map(|problem| format!("{}: {problem}", package.name)).collect());
            }
        }
        Ok::<_, String>(report)
    };
    inspect().unwrap_or_else(Report::one_failed)
}

/// Runs `cargo package` on every published crate, and unpacks the results below `directory`.
fn package(tree: &Tree, metadata: &Value, directory: &Path) -> Result<Vec<Unpacked>, String> {
    let directory = std::path::absolute(directory).map_err(|error| error.to_string())?;
    // Files of an earlier run could hide a missing one.
    let _ = fs::remove_dir_all(&directory);
    let published: Vec<(&str, &str)> = contents::members(metadata)
        .filter(|member| contents::is_published(member))
        .filter_map(|member| Some((member["name"].as_str()?, member["version"].as_str()?)))
        .collect();
    let target = directory.to_string_lossy();
    let mut arguments = vec!["package", "--quiet", "--no-verify", "--allow-dirty", "--target-dir", &target];
    arguments.extend(published.iter().flat_map(|(name, _)| ["--package", name]));
    succeed(tree.root(), &cargo_path(), &arguments)?;
    let unpack = |(name, version): (&str, &str)| {
        succeed(&directory, "tar", &["-xmzf", &format!("package/{name}-{version}.crate")])?;
        Ok(Unpacked { name: name.to_owned(), directory: directory.join(format!("{name}-{version}")) })
    };
    published.into_iter().map(unpack).collect()
}

/// Runs a program that must succeed, and returns its standard output.
fn succeed(directory: &Path, program: &str, arguments: &[&str]) -> Result<String, String> {
    run(directory, program, arguments)?.stdout_or(&format!("`{program} {}` failed", arguments.join(" ")))
}
