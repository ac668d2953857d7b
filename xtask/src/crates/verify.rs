//! `cargo xtask crates`: uses the crates from outside the checkout, as a new user would.
//!
//! It tests a copy of a project against the unpacked packages and against a git URL, and builds
//! every package. All builds share one target directory, so third-party crates are compiled once.

use super::{Unpacked, metadata, package, succeed};
use crate::process::cargo_path;
use crate::tree::Tree;
use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::time::Instant;
use toml::{Table, Value};

/// Runs the checks on `project`, a directory of the checkout, and prints how long each took.
pub(crate) fn verify(tree: &Tree, project: &str, out: &mut impl Write) -> io::Result<()> {
    if !tree.path(project).join("Cargo.toml").is_file() {
        return Err(io::Error::other(format!(
            "{project} has no Cargo.toml. Pass the directory of a project"
        )));
    }
    let scratch = std::env::temp_dir().join(format!("outvote-packages-{}", std::process::id()));
    writeln!(out, "Working in {}, which is removed if every check passes.", scratch.display())?;
    let packages = metadata(tree, &["--no-deps"]).and_then(|metadata| package(tree, &metadata, &scratch));
    let packages = packages.map_err(io::Error::other)?;
    let target = scratch.join("target").to_string_lossy().into_owned();
    let mut timed = |what: &str, directory: &Path, arguments: &[&str]| {
        let start = Instant::now();
        succeed(directory, &cargo_path(), &[arguments, &["--target-dir", &target]].concat())
            .map_err(|error| io::Error::other(format!("{what}: {error}")))?;
        writeln!(out, "{what:<44} ok {:>7.1} s", start.elapsed().as_secs_f64())
    };

    let copy = scratch.join("from-packages");
    let mut manifest = copy_project(tree, project, &copy, None)?;
    manifest.insert("patch".into(), patch(&packages));
    fs::write(copy.join("Cargo.toml"), manifest.to_string())?;
    succeed(&copy, &cargo_path(), &["fetch"]).map_err(io::Error::other)?;
    timed("first build of the project, after downloads", &copy, &["build"])?;
    timed("tests of the project, from the packages", &copy, &["test"])?;

    let copy = scratch.join("from-git");
    let url = format!("file://{}", tree.root().canonicalize()?.display());
    fs::write(copy.join("Cargo.toml"), copy_project(tree, project, &copy, Some(&url))?.to_string())?;
    timed("tests of the project, from git (HEAD)", &copy, &["test"])?;

    // In one workspace, the packages share a single build of each third-party crate.
    let all = scratch.join("all");
    fs::create_dir(&all)?;
    let mut members = Vec::new();
    for Unpacked { name, directory } in packages {
        fs::rename(directory, all.join(&name))?;
        members.push(Unpacked { directory: all.join(&name), name });
    }
    let mut manifest = toml::toml! { [workspace] resolver = "3" members = ["*"] };
    manifest.insert("patch".into(), patch(&members));
    fs::write(all.join("Cargo.toml"), manifest.to_string())?;
    timed("build of every package", &all, &["build", "--workspace"])?;
    fs::remove_dir_all(scratch)
}

/// Copies the project, and returns a manifest for it that does not need our workspace. Our crates
/// come from `git` if it is given, and otherwise from crates.io.
fn copy_project(tree: &Tree, project: &str, copy: &Path, git: Option<&str>) -> io::Result<Table> {
    let prefix = format!("{}/", project.trim_end_matches('/'));
    for file in tree.files() {
        let Some(destination) = file.strip_prefix(&prefix).map(|inner| copy.join(inner)) else { continue };
        fs::create_dir_all(destination.parent().unwrap_or(copy))?;
        fs::copy(tree.path(&file), destination)?;
    }
    let read = |path: &Path| fs::read_to_string(path)?.parse::<Table>().map_err(io::Error::other);
    Ok(standalone(read(&copy.join("Cargo.toml"))?, &read(&tree.path("Cargo.toml"))?, git))
}

/// Replaces everything that `manifest` inherits from the `root` manifest with the value itself.
fn standalone(mut manifest: Table, root: &Table, git: Option<&str>) -> Table {
    let inherited = |section: &str, key: &str| root.get("workspace")?.get(section)?.get(key).cloned();
    manifest.remove("lints");
    for (key, value) in manifest.get_mut("package").and_then(Value::as_table_mut).into_iter().flatten() {
        if value.get("workspace").is_some()
            && let Some(shared) = inherited("package", key)
        {
            *value = shared;
        }
    }
    for section in ["dependencies", "dev-dependencies", "build-dependencies"] {
        for (name, value) in manifest.get_mut(section).and_then(Value::as_table_mut).into_iter().flatten() {
            let Some(dependency) = value.as_table_mut() else { continue };
            if dependency.remove("workspace").is_some() {
                inherit(dependency, inherited("dependencies", name));
            }
            if dependency.remove("path").is_some() {
                match git {
                    Some(url) => drop(dependency.insert("git".into(), url.into())),
                    None => drop(dependency.entry("version").or_insert("*".into())),
                }
            }
        }
    }
    // The tutorial asks for this. Unoptimised signatures make commands time out on a busy machine.
    let profile = toml::toml! { [dev.package.curve25519-dalek] opt-level = 3 };
    manifest.insert("profile".into(), profile.into());
    manifest.insert("workspace".into(), Table::new().into());
    manifest
}

fn inherit(dependency: &mut Table, shared: Option<Value>) {
    let shared = match shared {
        Some(Value::Table(shared)) => shared,
        version => version.into_iter().map(|version| ("version".to_owned(), version)).collect(),
    };
    for (key, value) in shared {
        match (dependency.get_mut(&key), value) {
            (Some(Value::Array(features)), Value::Array(more)) => features.extend(more),
            (_, value) => drop(dependency.insert(key, value)),
        }
    }
}

/// A `[patch]` section that makes Cargo use these packages instead of those on crates.io.
fn patch(packages: &[Unpacked]) -> Value {
    let table = |key: &str, value: Value| Value::Table(Table::from_iter([(key.to_owned(), value)]));
    let entries = packages.iter().map(|package| {
        (package.name.clone(), table("path", package.directory.to_string_lossy().into_owned().into()))
    });
    table("crates-io", Value::Table(entries.collect()))
}
