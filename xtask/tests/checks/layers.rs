//! Tests the check of dependencies between crates.

use xtask::{Package, Row, violations};

const TABLE: &[Row] = &[
    Row {
        name: "low",
        allowed_internal: &[],
        allowed_external: Some(&["hash"]),
        must_not_reach: &["clock"],
        behind_feature: &[],
    },
    Row {
        name: "high",
        allowed_internal: &["low"],
        allowed_external: None,
        must_not_reach: &["socket"],
        behind_feature: &[],
    },
];

fn package(name: &str, is_own: bool, depends_on: &[&str]) -> Package {
    Package {
        optional: Vec::new(),
        name: name.to_owned(),
        is_own,
        depends_on: depends_on.iter().map(|&name| name.to_owned()).collect(),
    }
}

fn with(low: &[&str], high: &[&str]) -> Vec<String> {
    let others = [
        package("hash", false, &[]),
        package("clock", false, &[]),
        package("socket", false, &[]),
        package("framework", false, &["pool"]),
        package("pool", false, &["socket"]),
    ];
    let mut packages = vec![package("low", true, low), package("high", true, high)];
    packages.extend(others);
    violations(TABLE, &packages)
}

#[test]
fn allowed_dependencies_pass() {
    assert_eq!(with(&["hash"], &["low", "hash"]), Vec::<String>::new());
}

#[test]
fn an_upward_dependency_is_found() {
    assert_eq!(with(&["high"], &[]), ["low depends on high; the table in xtask/src/layers.rs forbids it"]);
}

#[test]
fn a_dependency_that_is_not_on_the_list_is_found() {
    assert_eq!(with(&["pool"], &[]), ["low depends on pool; the table in xtask/src/layers.rs forbids it"]);
}

#[test]
fn a_transitive_dependency_is_reported_with_its_path() {
    assert_eq!(
        with(&[], &["framework"]),
        ["high must not reach socket, but does: high -> framework -> pool -> socket"]
    );
}

#[test]
fn a_crate_without_a_row_and_a_row_without_a_crate_are_found() {
    let found = violations(TABLE, &[package("low", true, &[]), package("new", true, &[])]);
    assert_eq!(
        found,
        [
            "new has no row in xtask/src/layers.rs; add one",
            "high has a row in xtask/src/layers.rs, but there is no such crate",
        ]
    );
}

#[test]
fn a_dependency_cycle_does_not_hang_the_check() {
    let packages = [
        package("low", true, &["hash"]),
        package("high", true, &["low"]),
        package("hash", false, &["hash", "low"]),
    ];
    assert_eq!(violations(TABLE, &packages), Vec::<String>::new());
}

#[test]
fn a_dependency_behind_a_feature_may_reach_more_but_must_be_optional() {
    let table = [Row { behind_feature: &["http"], allowed_internal: &[], ..TABLE[1] }];
    let mut packages = [package("high", true, &["http"]), package("http", false, &["socket"])];
    assert_eq!(violations(&table, &packages), ["high may depend on http only with `optional = true`"]);
    packages[0].optional.push("http".into());
    assert!(violations(&table, &packages).is_empty());
}
