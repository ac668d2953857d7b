//! Reads the dependency graph from `cargo metadata`.

use crate::crate_graph::Package;
use crate::process::{cargo, output};
use crate::tree::Tree;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const UNKNOWN_SHAPE: &str = "cargo metadata has an unknown shape";

/// Returns every package that is built for this host, with its normal dependencies.
pub(crate) fn packages(tree: &Tree) -> Result<Vec<Package>, String> {
    let host = host(tree)?;
    let value = metadata(tree, &["--filter-platform", &host])?;
    read(&value).ok_or_else(|| UNKNOWN_SHAPE.to_owned())
}

/// Returns the names of the packages that plain `cargo test` selects.
pub(crate) fn default_members(tree: &Tree) -> Result<Vec<String>, String> {
    let value = metadata(tree, &["--no-deps"])?;
    let selected = value["workspace_default_members"].as_array().ok_or(UNKNOWN_SHAPE)?;
    let packages = value["packages"].as_array().ok_or(UNKNOWN_SHAPE)?.iter();
    let packages = packages.filter(|package| selected.contains(&package["id"]));
    Ok(packages.filter_map(|package| package["name"].as_str().map(str::to_owned)).collect())
}

/// Returns the names of the test programs that no default member has. Cargo selects test programs
/// by name, and builds a package's binaries with them.
pub(crate) fn tool_tests(tree: &Tree) -> Result<Vec<String>, String> {
    let value = metadata(tree, &["--no-deps"])?;
    let defaults = value["workspace_default_members"].as_array().ok_or(UNKNOWN_SHAPE)?;
    let packages = value["packages"].as_array().ok_or(UNKNOWN_SHAPE)?;
    let names = |is_default: bool| -> BTreeSet<&str> {
        let selected = packages.iter().filter(|package| defaults.contains(&package["id"]) == is_default);
        let targets = selected.filter_map(|package| package["targets"].as_array()).flatten();
        let tests = targets.filter(|target| target["kind"][0] == "test");
        // Cargo refuses to build a named test whose features are off.
        let tests = tests.filter(|target| is_default || target.get("required-features").is_none());
        tests.filter_map(|target| target["name"].as_str()).collect()
    };
    Ok(names(false).difference(&names(true)).map(|name| (*name).to_owned()).collect())
}

/// Runs `cargo metadata` with these further options.
pub(crate) fn metadata(tree: &Tree, options: &[&str]) -> Result<Value, String> {
    let mut metadata = cargo(tree, &["metadata", "--format-version", "1", "--locked"]);
    let text = output(metadata.args(options), "cargo metadata failed")?;
    text.parse().map_err(|error| format!("cannot parse the output of cargo metadata: {error}"))
}

fn host(tree: &Tree) -> Result<String, String> {
    let version = output(&mut cargo(tree, &["-vV"]), "cargo -vV failed")?;
    let host = version.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).ok_or_else(|| "cargo -vV names no host".to_owned())
}

fn read(value: &Value) -> Option<Vec<Package>> {
    let mut names = BTreeMap::new();
    for package in value.get("packages")?.as_array()? {
        names.insert(package.get("id")?.as_str()?, package.get("name")?.as_str()?);
    }
    let own: Vec<&str> =
        value.get("workspace_members")?.as_array()?.iter().filter_map(Value::as_str).collect();
    let mut packages = Vec::new();
    for node in value.get("resolve")?.get("nodes")?.as_array()? {
        let id = node.get("id")?.as_str()?;
        let mut depends_on = Vec::new();
        for dependency in node.get("deps")?.as_array()? {
            let kinds = dependency.get("dep_kinds")?.as_array()?;
            // A normal dependency has no `kind`. Dev and build dependencies are not restricted.
            if kinds.iter().any(|kind| kind.get("kind").is_some_and(Value::is_null)) {
                depends_on.push((*names.get(dependency.get("pkg")?.as_str()?)?).to_owned());
            }
        }
        packages.push(Package { name: (*names.get(id)?).to_owned(), is_own: own.contains(&id), depends_on });
    }
    Some(packages)
}
