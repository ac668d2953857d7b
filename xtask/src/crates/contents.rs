//! Finds the faults in a package that would show only after it is published.

use crate::rust_source::without_tests;
use crate::tree::walk;
use serde_json::Value;
use std::fs;
use std::path::Path;

const LICENCES: &[&str] = &["LICENSE-APACHE", "LICENSE-MIT"];
/// Each of these is followed by a path in quotes, relative to the source file.
const INCLUDES: &[&str] = &["include!(", "include_str!(", "include_bytes!(", "#[path ="];

pub(super) fn members(metadata: &Value) -> impl Iterator<Item = &Value> {
    metadata["packages"].as_array().into_iter().flatten()
}

pub(super) fn is_published(member: &Value) -> bool {
    member["publish"].as_array().is_none_or(|registries| !registries.is_empty())
}

/// Describes each published crate that needs an unpublished one. `metadata` is the output of
/// `cargo metadata --no-deps`.
#[must_use]
pub fn unpublished_dependencies(metadata: &Value) -> Vec<String> {
    let is_unpublished =
        |name: &Value| members(metadata).any(|one| one["name"] == *name && !is_published(one));
    let mut problems = Vec::new();
    for member in members(metadata).filter(|member| is_published(member)) {
        for dependency in member["dependencies"].as_array().into_iter().flatten() {
            // Cargo leaves a dev-dependency without a version out of the package.
            let is_left_out = dependency["kind"] == "dev" && dependency["req"] == "*";
            if is_unpublished(&dependency["name"]) && !is_left_out {
                problems.push(format!(
                    "{} is published, but its dependency {} is not. Publish both or neither",
                    member["name"], dependency["name"]
                ));
            }
        }
    }
    problems
}

/// Describes each file that the unpacked package in `directory` needs but does not contain.
#[must_use]
pub fn missing_files(directory: &Path) -> Vec<String> {
    let directory = directory.canonicalize().unwrap_or_else(|_| directory.to_owned());
    let read = |file: &str| fs::read_to_string(directory.join(file)).unwrap_or_default();
    let is_inside =
        |path: &Path| directory.join(path).canonicalize().is_ok_and(|path| path.starts_with(&directory));
    let mut problems = Vec::new();
    for licence in LICENCES.iter().filter(|licence| !is_inside(Path::new(licence))) {
        problems.push(format!("{licence} is missing. Add a symbolic link to the repository's {licence}"));
    }
    let manifest = read("Cargo.toml").parse::<toml::Table>().unwrap_or_default();
    let readme = manifest.get("package").and_then(|package| package.get("readme")?.as_str());
    if !readme.is_some_and(|readme| is_inside(Path::new(readme))) {
        problems.push("the readme is missing. Add `readme.workspace = true` to Cargo.toml".to_owned());
    }
    let mut files = Vec::new();
    walk(&directory, &directory, &mut files);
    // Tests may read the repository's files, because Cargo never builds a dependency's tests.
    for file in files.iter().filter(|file| file.ends_with(".rs")) {
        let source = read(file);
        let source = without_tests(file, &source);
        for path in included(source).filter(|path| !is_inside(&Path::new(file).with_file_name(path))) {
            problems.push(format!("{file} includes {path}, which is outside the package. Move it inside"));
        }
    }
    problems
}

fn included(source: &str) -> impl Iterator<Item = &str> {
    let starts = INCLUDES.iter().flat_map(|marker| source.match_indices(marker));
    starts.filter_map(|(at, marker)| {
        let is_comment = source[..at].rsplit('\n').next()?.trim_start().starts_with("//");
        let path = source[at + marker.len()..].trim_start().strip_prefix('"')?.split('"').next()?;
        (!is_comment).then_some(path)
    })
}
