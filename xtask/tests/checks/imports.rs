//! Tests the check of imports between a crate's directories.

use xtask::{Directory, LayeredCrate, forbidden_imports, paths_in};

const CRATE: LayeredCrate = LayeredCrate {
    sources: "x/src/",
    directories: &[
        Directory { name: "low", allowed_internal: &[] },
        Directory { name: "high", allowed_internal: &["low"] },
    ],
};

fn with(high: &str, low: &str) -> Vec<String> {
    let sources = [
        ("lib.rs", "mod high;\nmod limits;\nmod low;\npub use crate::low::deep::Deep;\n"),
        ("limits.rs", "pub(crate) use crate::high::MOST;\n"),
        ("low/mod.rs", "mod deep;\npub(crate) use deep::Deep;\n"),
        ("low/deep.rs", low),
        ("high/mod.rs", high),
    ];
    forbidden_imports(&CRATE, &sources)
}

#[test]
fn permitted_imports_pass() {
    assert_eq!(with("use crate::low::Deep;", "use super::Deep;\nuse crate::limits::MOST;"), [""; 0]);
    assert_eq!(with("// crate::limits::MOST\nconst A: &str = \"crate::limits::MOST\";", ""), [""; 0]);
}

#[test]
fn an_upward_import_is_found_however_it_is_written() {
    let wanted =
        |line: u8| vec![format!("x/src/low/deep.rs:{line}: low names high; xtask/src/layers.rs forbids it")];
    assert_eq!(with("", "use crate::high::Roof;"), wanted(1));
    assert_eq!(with("", "\nuse crate::{limits::MOST, high::{self, Roof as R}};"), wanted(2));
    assert_eq!(with("", "fn f() {\n    super::super::high::f::<u8>();\n}"), wanted(2));
}

#[test]
fn importing_an_inner_module_is_reported() {
    let found = with("use crate::low::deep::Deep;", "");
    assert_eq!(
        found,
        ["x/src/high/mod.rs:1: reaches into low::deep; use only the items that low/mod.rs exports"]
    );
}

#[test]
fn unlisted_and_missing_directories_are_reported() {
    let found = forbidden_imports(&CRATE, &[("limits.rs", ""), ("low/mod.rs", ""), ("shed/a.rs", "")]);
    assert_eq!(
        found,
        [
            "x/src/shed has no row in xtask/src/layers.rs; add one",
            "x/src/high has a row in xtask/src/layers.rs but does not exist",
        ]
    );
}

#[test]
fn paths_are_read_from_the_crates_root() {
    let module = ["a", "b"].map(str::to_owned);
    let read = |text: &str| -> Vec<String> {
        paths_in(text, &module).into_iter().map(|(_, path)| path.join("::")).collect()
    };
    assert_eq!(read("use crate::{c::*, d::{self, E}, F as G};"), ["c", "d", "d::E", "F"]);
    assert_eq!(
        read("use super::h; self::i(); super::super::j::K { l: self.m };"),
        ["a::h", "a::b::i", "j::K"]
    );
    assert_eq!(read("use std::crate_name::x; let y = crate::z::<T>::new();"), ["z"]);
}

#[test]
fn only_the_tests_of_a_file_may_import_from_a_higher_directory() {
    let tests = "\n#[cfg(test)]\nmod tests {\n    use crate::high::MOST;\n}\n";
    assert_eq!(with("", tests), [""; 0]);
    assert_eq!(with("", &format!("use crate::high::MOST;{tests}")).len(), 1);
}
