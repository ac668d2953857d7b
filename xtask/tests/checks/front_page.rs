//! The README and the library guide show the whole example `notes`, which Cargo compiles and tests.

const README: &str = include_str!("../../../README.md");
const LIBRARY_GUIDE: &str = include_str!("../../../docs/your-application.md");
const EXAMPLE: &str = include_str!("../../../crates/outvote/examples/notes.rs");

/// Returns the code of a document's first Rust block.
fn first_rust_block(markdown: &str) -> &str {
    let (_, rest) = markdown.split_once("```rust,ignore\n").unwrap();
    rest.split_once("```").unwrap().0
}

/// Splits code into words, without the differences in layout. To fit the web app's narrow panel,
/// the example has its own line breaks, and shortens the parameter `state` to `s`.
fn words(code: &str) -> Vec<String> {
    let lines = code.lines().filter(|line| !line.starts_with("#[rustfmt::skip]"));
    lines.flat_map(str::split_whitespace).map(|word| word.replace("state", "s")).collect()
}

#[test]
fn the_documents_show_the_whole_example() {
    let start = EXAMPLE.find("use outvote::prelude").unwrap();
    let end = EXAMPLE.find("#[test]").unwrap();
    let program = words(&EXAMPLE[start..end]);
    assert_eq!(words(first_rust_block(README)), program, "README.md and notes.rs differ");
    assert_eq!(words(first_rust_block(LIBRARY_GUIDE)), program, "the library guide and notes.rs differ");
}
