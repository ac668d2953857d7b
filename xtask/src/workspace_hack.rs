//! `cargo xtask workspace-hack`: generates the dependencies of `crates/support/workspace-hack`.
//! They are the crates of `cargo run` to which the rest of the workspace adds features.

use crate::process::{cargo, output};
use crate::tree::Tree;
use std::collections::BTreeSet;
use std::fs;

pub(crate) const MANIFEST: &str = "crates/support/workspace-hack/Cargo.toml";
const MARKER: &str = "# `cargo xtask workspace-hack` generates the rest of this file.\n";
/// If a macro crate were selected, `cargo tree` would list its libraries among the linked ones.
const EVERYTHING: &[&str] = &["--workspace", "--exclude=workspace-hack", "--exclude=outvote-macros"];
/// The result must not depend on the host, so it always describes CI's platform.
const PLATFORM: &str = "--target=x86_64-unknown-linux-gnu";

/// The only crate of the program that the tools build with another feature: NAT traversal.
const EXTENDED_BY_TOOLS: &str = "outvote-operator";

/// A library, with the features that it has in one build.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Library {
    name: String,
    version: String,
    features: String,
    is_ours: bool,
}

/// Rewrites the manifest.
pub(crate) fn generate(tree: &Tree) -> Result<(), String> {
    let text = tree.read(MANIFEST).unwrap_or_default();
    let (head, _) = text.split_once(MARKER).ok_or_else(|| format!("{MANIFEST} lacks the line {MARKER}"))?;
    let mut entries = BTreeSet::<(&str, Library)>::new();
    // A feature can add a library whose own features differ, so repeat until nothing is added.
    loop {
        let mut text = format!("{head}{MARKER}");
        for section in ["dependencies", "build-dependencies"] {
            text.extend(["\n[", section, "]\n"]);
            text.extend(entries.iter().filter(|entry| entry.0 == section).map(|entry| entry.1.to_toml()));
        }
        fs::write(tree.path(MANIFEST), text).map_err(|error| format!("cannot write {MANIFEST}: {error}"))?;
        let known = entries.len();
        entries.extend(differences(tree)?);
        if entries.len() == known {
            return check(tree);
        }
    }
}

/// Fails if `cargo run` and the whole workspace would build a library with different features.
pub(crate) fn check(tree: &Tree) -> Result<(), String> {
    let names: Vec<String> = differences(tree)?.into_iter().map(|(_, library)| library.name).collect();
    if names.is_empty() {
        return Ok(());
    }
    Err(format!("{MANIFEST} is out of date for {}; run `cargo xtask workspace-hack`", names.join(", ")))
}

/// Fails if selecting more packages would build one of the program's own crates again. A feature
/// that changes no code is enough for that, such as the `default` of a selected package.
pub(crate) fn check_own_crates(tree: &Tree) -> Result<(), String> {
    let present = libraries(tree, &["--package=outvote-cli"], "normal,no-proc-macro")?;
    let wanted = libraries(tree, EVERYTHING, "normal,dev,no-proc-macro")?;
    let names: Vec<&str> = present
        .difference(&wanted)
        .filter(|library| library.is_ours && library.name != EXTENDED_BY_TOOLS)
        .map(|library| library.name.as_str())
        .collect();
    if names.is_empty() {
        return Ok(());
    }
    Err(format!(
        "the workspace adds features to {}, which the checks would then compile twice; remove those \
         features, or enable them in crates/cli/Cargo.toml",
        names.join(", ")
    ))
}

/// Returns each third-party library that differs, with its section and its features in the whole
/// workspace.
fn differences(tree: &Tree) -> Result<Vec<(&'static str, Library)>, String> {
    let linked = libraries(tree, &[], "normal,no-proc-macro")?;
    let wanted = libraries(tree, EVERYTHING, "normal,dev,no-proc-macro")?;
    // Cargo resolves the features separately for macros and build scripts.
    let for_macros = &libraries(tree, &[], "normal,build")? - &linked;
    let wanted_for_macros = &libraries(tree, EVERYTHING, "normal,dev,build")? - &wanted;
    let mut found = Vec::new();
    for (section, present, wanted) in
        [("dependencies", linked, wanted), ("build-dependencies", for_macros, wanted_for_macros)]
    {
        let is_built = |library: &&Library| {
            present.iter().any(|other| other.name == library.name && other.version == library.version)
        };
        let differing = wanted.difference(&present).filter(is_built).filter(|library| !library.is_ours);
        found.extend(differing.map(|library| (section, library.clone())));
    }
    Ok(found)
}

fn libraries(tree: &Tree, selection: &[&str], edges: &str) -> Result<BTreeSet<Library>, String> {
    let mut list = cargo(tree, &["tree", PLATFORM, "--prefix=none", "--format={p}|{f}|", "--edges", edges]);
    Ok(output(list.args(selection), "cargo tree failed")?.lines().filter_map(Library::parse).collect())
}

impl Library {
    /// Returns `None` for macros. Our own crates have their directory after their version.
    fn parse(line: &str) -> Option<Self> {
        let mut columns = line.split('|');
        let package = columns.next().filter(|package| !package.contains("(proc-macro)"))?;
        let (name, rest) = package.split_once(" v")?;
        let (version, directory) = rest.split_once(' ').unwrap_or((rest, ""));
        let features = columns.next()?.into();
        Some(Self { name: name.into(), version: version.into(), features, is_ours: !directory.is_empty() })
    }

    fn to_toml(&self) -> String {
        let significant = if self.version.starts_with("0.") { 2 } else { 1 };
        let version = self.version.split('.').take(significant).collect::<Vec<_>>().join(".");
        let name = &self.name;
        let features = self.features.split_terminator(',').collect::<Vec<_>>();
        // The key includes the version, because a build can contain two versions of one library.
        format!(
            "{name}-{} = {{ package = {name:?}, version = {version:?}, default-features = false, features = {features:?} }}\n",
            version.replace('.', "_")
        )
    }
}
