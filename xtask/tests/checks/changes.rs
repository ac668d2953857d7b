//! Tests which steps and packages `cargo xtask check --quick` selects for a change.

use xtask::{Changes, Steps, Tree};

const MEMBERS: &[(&str, &str)] = &[
    ("outvote-chat", "apps/chat"),
    ("outvote-chat-terminal", "apps/chat/terminal"),
    ("outvote-client", "crates/client/client"),
    ("outvote-client-dir", "crates/client/client-dir"),
    ("xtask", "xtask"),
];

fn packages(file: &str) -> Vec<String> {
    Changes::of(&[file], MEMBERS).packages.into_iter().collect()
}

/// Returns the steps that follow the early ones.
fn steps(files: &[&str]) -> Vec<&'static str> {
    let tree = Tree::own().with_changes(Changes::of(files, MEMBERS));
    Steps::Quick.names(&tree).unwrap().split_off(Steps::Early.names(&tree).unwrap().len())
}

#[test]
fn a_file_selects_its_innermost_package_and_the_package_that_tests_it() {
    assert_eq!(packages("apps/chat/src/lib.rs"), ["outvote-chat"]);
    assert_eq!(packages("crates/client/client-dir/src/lib.rs"), ["outvote-client-dir"]);
    assert_eq!(packages("apps/chat/terminal/src/lib.rs"), ["outvote-chat-terminal", "outvote-cli"]);
    assert_eq!(packages("crates/cli/src/commands/laboratory/sim.rs"), ["outvote-laboratory"]);
    assert_eq!(packages("apps/chat/docs/spec/access.md"), ["outvote-chat"]);
    assert_eq!(packages("apps/chat/web/src/main.ts"), [""; 0]);
}

#[test]
fn only_the_changed_parts_add_steps() {
    assert_eq!(steps(&[]), ["readme", "clippy"]);
    assert_eq!(steps(&["apps/chat/docs/using.md"]), ["readme", "clippy"]);
    assert_eq!(steps(&["docs/bft.md"]), ["readme", "page", "clippy"]);
    assert_eq!(steps(&["crates/client/client/src/lib.rs"]), ["readme", "product", "slow", "clippy"]);
    assert_eq!(steps(&["xtask/src/lib.rs"]), ["readme", "tools", "tests", "clippy", "measuring"]);
    assert_eq!(steps(&["examples/tiny-bft/README.md"]), ["readme", "tiny-bft", "clippy"]);
    assert_eq!(
        steps(&["packages/client/src/index.ts"]),
        ["readme", "page", "units", "product", "tools", "clippy", "browser"]
    );
}
