//! The checks of published packages.

use serde_json::json;
use std::fs;
use xtask::crates::{missing_files, unpublished_dependencies};

#[test]
fn a_package_needs_its_licences_its_readme_and_every_included_file() {
    let parent = tempfile::tempdir().unwrap();
    let package = parent.path().join("package");
    fs::create_dir_all(package.join("src")).unwrap();
    fs::write(parent.path().join("outside.md"), "").unwrap();
    fs::write(package.join("Cargo.toml"), "[package]\nreadme = \"README.md\"").unwrap();
    fs::write(package.join("src/lib.rs"), "#![doc = include_str!(\"../../outside.md\")]").unwrap();
    let problems = missing_files(&package).join("\n");
    for expected in ["LICENSE-APACHE", "LICENSE-MIT", "the readme", "src/lib.rs includes ../../outside.md"] {
        assert!(problems.contains(expected), "{problems}");
    }

    for file in ["LICENSE-APACHE", "LICENSE-MIT", "README.md"] {
        fs::write(package.join(file), "").unwrap();
    }
    fs::write(package.join("src/lib.rs"), "#![doc = include_str!(\"../README.md\")]").unwrap();
    // Unit tests may read the repository's files.
    fs::write(package.join("src/tests.rs"), "include_str!(\"../../outside.md\")").unwrap();
    assert_eq!(missing_files(&package), [""; 0]);
}

#[test]
fn only_the_tests_of_a_published_crate_may_use_an_unpublished_one() {
    let problems = |kind: Option<&str>| {
        unpublished_dependencies(&json!({ "packages": [
            { "name": "library", "publish": null, "dependencies": [{ "name": "tool", "kind": kind, "req": "*" }] },
            { "name": "tool", "publish": [], "dependencies": [] },
        ] }))
    };
    assert_eq!(problems(None).len(), 1);
    assert_eq!(problems(Some("build")).len(), 1);
    assert_eq!(problems(Some("dev")), [""; 0]);
}
