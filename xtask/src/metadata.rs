//! Reads the dependency graph from `cargo metadata`.

use crate::crate_graph::Package;
use crate::process::{cargo, output};
use crate::programs::Program;
use crate::tree::Tree;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

const UNKNOWN_SHAPE: &str = "cargo metadata has an unknown shape";

/// Returns every package that is built for this host, with its normal dependencies.
pub(crate) fn packages(tree: &Tree) -> Result<Vec<Package>, String> {
    let host = host(tree)?;
    let value = metadata(tree, &["--filter-platform", &host])?;
    read(&value).ok_or_else(|| UNKNOWN_SHAPE.to_owned())
}

/// A package of the workspace.
pub(crate) struct Member {
    pub(crate) name: String,
    /// The package's directory, relative to the root.
    pub(crate) directory: String,
    /// Whether plain `cargo test` selects the package.
    pub(crate) is_default: bool,
    manifest: PathBuf,
}

impl Member {
    /// Returns true if the test program belongs to this package.
    pub(crate) fn owns(&self, program: &Program) -> bool {
        self.manifest.parent() == Some(&program.folder)
    }
}

/// Returns the packages of the workspace.
pub(crate) fn members(tree: &Tree) -> Result<Vec<Member>, String> {
    let value = metadata(tree, &["--no-deps"])?;
    let root = value["workspace_root"].as_str().ok_or(UNKNOWN_SHAPE)?;
    let defaults = value["workspace_default_members"].as_array().ok_or(UNKNOWN_SHAPE)?;
    let read = |package: &Value| {
        let manifest = PathBuf::from(package["manifest_path"].as_str()?);
        let directory = manifest.parent()?.strip_prefix(root).ok()?.to_str()?.replace('\\', "/");
        Some(Member {
            name: package["name"].as_str()?.to_owned(),
            directory,
            is_default: defaults.contains(&package["id"]),
            manifest,
        })
    };
    let packages = value["packages"].as_array().ok_or(UNKNOWN_SHAPE)?;
    packages.iter().map(|package| read(package).ok_or_else(|| UNKNOWN_SHAPE.to_owned())).collect()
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
    let mut optional = BTreeMap::<_, Vec<String>>::new();
    for package in value.get("packages")?.as_array()? {
        for dependency in package.get("dependencies")?.as_array()? {
            if dependency.get("optional")?.as_bool()? {
                let name = dependency.get("name")?.as_str()?;
                optional.entry(package.get("id")?.as_str()?).or_default().push(name.to_owned());
            }
        }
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
        packages.push(Package {
            name: (*names.get(id)?).to_owned(),
            is_own: own.contains(&id),
            depends_on,
            optional: optional.remove(id).unwrap_or_default(),
        });
    }
    Some(packages)
}
