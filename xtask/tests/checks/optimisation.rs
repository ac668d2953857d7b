//! Tests which targets the checks compile without optimisation.

use std::ffi::OsString;
use xtask::added_options;

fn is_unoptimised(package: &str, target: &str, arguments: &[&str]) -> bool {
    let arguments: Vec<OsString> = arguments.iter().map(OsString::from).collect();
    added_options(package, target, &arguments).contains(&"-Copt-level=0")
}

#[test]
fn libraries_and_programs_keep_their_optimisation() {
    assert!(!is_unoptimised("outvote-node", "outvote_node", &["src/lib.rs", "--crate-type", "lib"]));
    assert!(!is_unoptimised("outvote-cli", "outvote", &["src/main.rs", "--crate-type", "bin"]));
}

#[test]
fn only_the_tests_that_compute_keep_their_optimisation() {
    assert!(is_unoptimised("outvote-node", "outvote_node", &["src/lib.rs", "--test"]));
    assert!(is_unoptimised("outvote-sdk", "typed", &["tests/typed/main.rs", "--test"]));
    assert!(!is_unoptimised("outvote-sim", "world", &["tests/world/main.rs", "--test"]));
    assert!(!is_unoptimised("outvote-crypto", "crypto", &["tests/crypto/main.rs", "--test"]));
}
