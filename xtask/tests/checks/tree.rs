//! Which files the source checks read.

use std::fs;
use xtask::Tree;

#[test]
fn the_sources_of_nested_crates_are_listed() {
    let directory = tempfile::tempdir().unwrap();
    for file in [
        "apps/chat/src/lib.rs",
        "apps/chat/terminal/src/lib.rs",
        "apps/chat/terminal/tests/src/fixture.rs",
        "apps/chat/web/src/main.ts",
        "xtask/src/lib.rs",
    ] {
        let path = directory.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "").unwrap();
    }
    let tree = Tree::at(directory.path());
    assert_eq!(tree.rust_files(&["apps"], "src"), ["apps/chat/src/lib.rs", "apps/chat/terminal/src/lib.rs"]);
    assert_eq!(tree.rust_files(&["apps"], "tests"), ["apps/chat/terminal/tests/src/fixture.rs"]);
}
