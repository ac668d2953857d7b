//! Tests `xtask/scripts/lint` on a small package.

use std::fs;
use std::path::Path;
use std::process::Command;
use xtask::Tree;

const CLEAN: [(&str, &str); 4] = [
    ("Cargo.toml", "[package]\nname = \"sample\"\nedition = \"2024\"\n[workspace]\n"),
    ("src/lib.rs", "pub fn one() -> u8 { 1 }\n"),
    ("src/main.rs", "fn main() { println!(\"{}\", sample::one()); }\n"),
    ("tests/sample.rs", "#[test]\nfn is_one() { assert_eq!(sample::one(), 1); }\n"),
];

/// Creates the package, with this text at the end of one file.
fn package(file: &str, addition: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    for (name, text) in CLEAN {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
        fs::write(path, [text, if name == file { addition } else { "" }].concat()).expect("a file");
    }
    folder
}

/// Runs `cargo build`, and returns its messages if it fails.
fn build(folder: &Path, is_linting: bool) -> Result<(), String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["build", "--offline", "--lib", "--bins", "--tests", "--target-dir", "target"]);
    cargo.envs(is_linting.then(|| ("RUSTC_WORKSPACE_WRAPPER", Tree::own().path("xtask/scripts/lint"))));
    let done = cargo.current_dir(folder).output().expect("Cargo starts");
    if done.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&done.stderr).into_owned()) }
}

#[test]
fn linting_clean_code_succeeds_and_leaves_the_real_program_in_place() {
    let folder = package("", "");
    assert_eq!(build(folder.path(), false), Ok(()));
    assert_eq!(build(folder.path(), true), Ok(()));
    let done = Command::new(folder.path().join("target/debug/sample")).output().expect("the program starts");
    assert_eq!(done.stdout, b"1\n");
}

#[test]
fn a_warning_of_clippy_or_rustdoc_fails_every_run() {
    let needless_return = "#[allow(dead_code)]\nfn two() -> u8 { return 2; }\n";
    for (file, addition, lint) in [
        ("src/lib.rs", needless_return, "needless_return"),
        ("src/main.rs", needless_return, "needless_return"),
        ("tests/sample.rs", needless_return, "needless_return"),
        ("src/lib.rs", "/// See [`missing`].\npub fn two() {}\n", "broken_intra_doc_links"),
    ] {
        let folder = package(file, addition);
        // The second run shows that Cargo does not take the failed step for finished.
        for _ in 0..2 {
            let messages = build(folder.path(), true).expect_err(file);
            assert!(messages.contains(lint), "{file}: {messages}");
        }
    }
}
