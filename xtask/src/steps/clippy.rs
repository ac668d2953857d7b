//! Runs clippy on every target of every crate, and on the packaged build, which lacks the `demo`
//! feature. The same run checks the documentation, and writes rustdoc's JSON for the API check.

use crate::priority::use_idle_time;
use crate::process::{capture, low_priority_cargo};
use crate::report::Report;
use crate::tree::Tree;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{fs, io};

const WRAPPER: &str = "xtask/scripts/lint";
const BUILD: &[&str] = &["build", "--quiet", "--message-format", "json-render-diagnostics"];
/// All code. `--all-targets` would check every library a second time, as an empty benchmark. The
/// release profile lets clippy share the dependencies with the tests.
const EVERYTHING: &[&str] = &["--workspace", "--lib", "--bins", "--tests", "--examples", "--release"];
/// The code without optional features such as `demo`, which lets a replica lie. Selecting the whole
/// workspace keeps the dependencies' features, so only the affected crates are checked again.
const WITHOUT_DEMO: &[&str] = &["--workspace", "--lib", "--bins", "--no-default-features", "--release"];

pub(crate) fn run(tree: &Tree) -> Report {
    use_idle_time();
    Report::of(document(tree).and_then(|_| lint(tree, WITHOUT_DEMO)))
}

/// Lints all code, and returns a directory with rustdoc's JSON for every library. This step and the
/// API check share a single run.
pub(crate) fn document(tree: &Tree) -> Result<PathBuf, String> {
    static DOCUMENTED: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let run = || {
        let (messages, directory) = (lint(tree, EVERYTHING)?, tree.target().join("api"));
        collect_json(&messages, &directory).map_err(|error| format!("{}: {error}", directory.display()))?;
        Ok(directory)
    };
    DOCUMENTED.get_or_init(run).clone()
}

/// Runs clippy and rustdoc at low priority, and returns Cargo's messages. Warnings are errors.
fn lint(tree: &Tree, selection: &[&str]) -> Result<String, String> {
    let mut command = low_priority_cargo(tree, &[BUILD, selection].concat());
    command.env("RUSTC_WORKSPACE_WRAPPER", tree.path(WRAPPER));
    if selection == WITHOUT_DEMO {
        command.env("OUTVOTE_SKIP_RUSTDOC", "1");
    }
    let finished = capture(&mut command)?;
    if !finished.success {
        return Err(format!("clippy or rustdoc reported problems\n{}", finished.stderr));
    }
    Ok(finished.stdout)
}

/// Copies the JSON of each library that Cargo's messages name into an emptied directory.
fn collect_json(messages: &str, directory: &Path) -> io::Result<()> {
    // Files of an earlier run could stand for crates that no longer exist.
    let _ = fs::remove_dir_all(directory);
    fs::create_dir_all(directory)?;
    for message in messages.lines().filter_map(|line| line.parse::<Value>().ok()) {
        let is_ours = message["package_id"].as_str().is_some_and(|id| id.starts_with("path+"));
        let mut files = message["filenames"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let metadata = files.find_map(|file| file.strip_suffix(".rmeta")).filter(|_| is_ours);
        if let (Some(stem), Some(name)) = (metadata, message["target"]["name"].as_str()) {
            fs::copy(format!("{stem}.doc/{name}.json"), directory.join(format!("{name}.json")))?;
        }
    }
    Ok(())
}
