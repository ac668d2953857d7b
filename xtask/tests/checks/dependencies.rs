//! Tests the checks of dependency licences, banned crates, package sources and required versions.

use std::fs;
use xtask::{Dependency, LockedVersions, Rules, Tree, foreign_sources, read_dependencies};

const RULES: &str = r#"
[licenses]
allow = ["MIT", "Apache-2.0", "Apache-2.0 WITH LLVM-exception", "Unicode-3.0"]
[bans]
deny = [{ name = "ring", use-instead = "aws-lc-rs", reason = "one library" }, { name = "openssl" }]
"#;

fn rules() -> Rules {
    Rules::read(RULES).expect("rules")
}

fn of(name: &str, licence: &str) -> Dependency {
    Dependency { name: name.to_owned(), licence: licence.to_owned() }
}

#[test]
fn a_package_that_cargo_tree_lists_twice_counts_once() {
    let listed = "ours v0.1.0 (here)|MIT OR Apache-2.0\nsyn v2.0.1 (proc-macro)|MIT\n\nsyn v2.0.1|MIT (*)\n";
    assert_eq!(read_dependencies(listed), [of("ours", "MIT OR Apache-2.0"), of("syn", "MIT")]);
}

#[test]
fn a_licence_expression_is_allowed_if_one_alternative_is() {
    let fine = ["MIT", "GPL-3.0 OR MIT", "MIT/Apache-2.0", "(MIT OR WTFPL) AND Unicode-3.0"];
    let fine = fine.map(|licence| of("a", licence));
    assert_eq!(rules().unlicensed(&fine), Vec::<String>::new());
    assert_eq!(rules().unlicensed(&[of("a", "Apache-2.0 WITH LLVM-exception")]), Vec::<String>::new());
    for other in ["", "WTFPL", "MIT AND GPL-3.0", "Unicode-3.0 AND (GPL-2.0 OR WTFPL)", "no licence at all"] {
        assert_eq!(rules().unlicensed(&[of("a", other)]).len(), 1, "{other:?}");
    }
}

#[test]
fn a_banned_crate_is_reported_with_its_replacement() {
    let found = rules().banned(&[of("ring", "MIT"), of("string", "MIT")]);
    assert_eq!(found, ["ring is banned by deny.toml: use aws-lc-rs; one library"]);
    assert!(Rules::read("[licenses]\nallow = []").is_err(), "rules that forbid nothing are none");
}

#[test]
fn packages_come_from_crates_io() {
    let good = "source = \"registry+https://github.com/rust-lang/crates.io-index\"\n";
    assert_eq!(foreign_sources(good), Vec::<String>::new());
    assert_eq!(foreign_sources(&format!("{good}source = \"git+https://example.org/x#1\"\n")).len(), 1);
}

const LOCK: &str = r#"package = [
    { name = "json", version = "1.0.158" },
    { name = "random", version = "0.2.17" },
    { name = "random", version = "0.4.4" },
    { name = "toml", version = "1.2.3+spec-1.1.0" },
]"#;

fn loose(manifest: &str) -> Vec<String> {
    LockedVersions::read(LOCK).expect("lock file").loose_requirements(manifest)
}

#[test]
fn a_requirement_that_names_the_locked_version_is_accepted() {
    let manifest = r#"
        [dependencies]
        json = "=1.0.158"
        random = { version = "0.2.17" }
        toml = "1.2.3"
        inherited.workspace = true
        own = { path = "../own" }
        unlocked = "0.4"
    "#;
    assert_eq!(loose(manifest), Vec::<String>::new());
}

#[test]
fn a_looser_requirement_is_reported_with_the_version_to_require() {
    for (manifest, remedy) in [
        (r#"dependencies.json = "1""#, r#"require "1.0.158""#),
        (r#"dependencies.json = "*""#, r#"require "1.0.158""#),
        (r#"workspace.dependencies.json = { version = "1.0.157" }"#, r#"require "1.0.158""#),
        (r#"dev-dependencies.random = "0.2""#, r#"require "0.2.17""#),
        (r#"build-dependencies.other = { package = "random", version = "0.4" }"#, r#"require "0.4.4""#),
        (r#"target.'cfg(unix)'.dependencies.toml = "1.2""#, r#"require "1.2.3""#),
        (r#"dependencies.unlocked = "*""#, "name a version"),
    ] {
        let found = loose(manifest);
        assert!(found.len() == 1 && found[0].ends_with(remedy), "{manifest}: {found:?}");
    }
}

#[test]
fn a_manifest_is_compared_with_the_nearest_lock_file() {
    let root = tempfile::tempdir().unwrap();
    for directory in ["member", "separate"] {
        fs::create_dir(root.path().join(directory)).unwrap();
        fs::write(root.path().join(directory).join("Cargo.toml"), r#"dependencies.json = "1.0.9""#).unwrap();
    }
    fs::write(root.path().join("Cargo.lock"), LOCK).unwrap();
    fs::write(root.path().join("separate/Cargo.lock"), LOCK.replace("1.0.158", "1.0.9")).unwrap();
    let found = xtask::versions::loose_requirements(&Tree::at(root.path()));
    assert!(found.len() == 1 && found[0].starts_with("member/Cargo.toml: json requires"), "{found:?}");
}

#[test]
fn exceptions_apply_only_to_the_named_crates_and_only_with_the_overlay() {
    let text = r#"
        licenses = { allow = ["MIT"], exceptions = [{ name = "roots", allow = ["MPL-2.0"] }] }
        bans.deny = [{ name = "ring", wrappers = ["rustls"] }, { name = "openssl" }]
    "#;
    let rules = Rules::read(text).expect("rules");
    let excepted = [of("roots", "MPL-2.0"), of("ring", "MIT")];
    assert_eq!(rules.check_with_overlay(&excepted, &excepted), Vec::<String>::new());
    assert_eq!((rules.unlicensed(&excepted).len(), rules.banned(&excepted).len()), (1, 1));
    let others = [of("roots", "GPL-3.0"), of("other", "MPL-2.0"), of("openssl", "MIT")];
    assert_eq!(rules.check_with_overlay(&others, &others).len(), 3);
}
