//! Checks the dependency graph against the table of permitted dependencies between crates.

use crate::layers::Row;
use std::collections::{BTreeMap, BTreeSet};

/// Cargo reports one graph, with the features of all crates combined. Only NAT traversal's key
/// exchange turns on this optional dependency, so it says nothing about the other users of `sha2`.
const EDGE_OF_NAT_TRAVERSAL: [&str; 2] = ["crypto-common", "getrandom"];

/// A package of the dependency graph with its normal dependencies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Package {
    /// The package name.
    pub name: String,
    /// Whether it is a crate of this workspace.
    pub is_own: bool,
    /// The names of its normal dependencies.
    pub depends_on: Vec<String>,
    /// The names of the dependencies that its manifest declares as optional.
    pub optional: Vec<String>,
}

/// Describes every dependency that the table does not allow.
#[must_use]
pub fn violations(table: &[Row], packages: &[Package]) -> Vec<String> {
    let graph: BTreeMap<&str, &Package> =
        packages.iter().map(|package| (package.name.as_str(), package)).collect();
    let mut found = Vec::new();
    for package in packages.iter().filter(|package| package.is_own) {
        match table.iter().find(|row| row.name == package.name) {
            Some(row) => found.extend(violations_of(row, package, &graph)),
            None => found.push(format!("{} has no row in xtask/src/layers.rs; add one", package.name)),
        }
    }
    for row in table.iter().filter(|row| !graph.contains_key(row.name)) {
        found.push(format!("{} has a row in xtask/src/layers.rs, but there is no such crate", row.name));
    }
    found
}

fn violations_of(row: &Row, package: &Package, graph: &BTreeMap<&str, &Package>) -> Vec<String> {
    let mut found = Vec::new();
    for name in &package.depends_on {
        let is_own = graph.get(name.as_str()).is_some_and(|package| package.is_own);
        let is_allowed = if is_own {
            row.allowed_internal.contains(&name.as_str())
        } else {
            row.allowed_external.is_none_or(|allowed| allowed.contains(&name.as_str()))
        };
        if !is_allowed {
            found
                .push(format!("{} depends on {name}; the table in xtask/src/layers.rs forbids it", row.name));
        }
    }
    for name in row.behind_feature.iter().filter(|name| !package.optional.iter().any(|one| one == *name)) {
        found.push(format!("{} may depend on {name} only with `optional = true`", row.name));
    }
    let mut plain = package.clone();
    plain.depends_on.retain(|name| !row.behind_feature.contains(&name.as_str()));
    for forbidden in row.must_not_reach {
        if let Some(path) = path_to(&plain, forbidden, graph) {
            found.push(format!("{} must not reach {forbidden}, but does: {}", row.name, path.join(" -> ")));
        }
    }
    found
}

/// Finds a shortest dependency path from `from` to `to`, including both ends.
fn path_to<'a>(from: &'a Package, to: &str, graph: &BTreeMap<&'a str, &'a Package>) -> Option<Vec<&'a str>> {
    let mut paths = vec![vec![from.name.as_str()]];
    let mut seen = BTreeSet::new();
    while !paths.is_empty() {
        let mut longer = Vec::new();
        for path in paths {
            // `from` may lack optional dependencies that its entry in the graph has.
            let last = path[1..].last().map_or(Some(&from), |last| graph.get(last));
            let Some(package) = last else { continue };
            for next in &package.depends_on {
                if [package.name.as_str(), next.as_str()] == EDGE_OF_NAT_TRAVERSAL {
                    continue;
                }
                let mut path = path.clone();
                path.push(next);
                if next == to {
                    return Some(path);
                }
                if seen.insert(next.as_str()) {
                    longer.push(path);
                }
            }
        }
        paths = longer;
    }
    None
}
