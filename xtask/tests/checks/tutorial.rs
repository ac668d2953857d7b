//! The tutorial shows the code and the transcripts that `examples/tutorial` compiles and tests.

const PAGE: &str = include_str!("../../../docs/tutorial.md");
const SOURCES: [&str; 5] = [
    include_str!("../../../examples/tutorial/src/chat.rs"),
    include_str!("../../../examples/tutorial/src/lib.rs"),
    include_str!("../../../examples/tutorial/src/bin/first_steps.rs"),
    include_str!("../../../examples/tutorial/tests/liar.rs"),
    include_str!("../../../examples/tutorial/src/main.rs"),
];
const TRANSCRIPTS: &str = include_str!("../../../examples/tutorial/tests/commands.rs");

fn blocks(language: &str) -> Vec<&'static str> {
    let fenced = PAGE.split("```").skip(1).step_by(2);
    fenced.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

#[test]
fn the_rust_blocks_are_the_files_of_the_project() {
    // The page leaves out each file's first paragraph, which has its summary and its lint settings.
    let bodies = SOURCES.map(|source| source.split_once("\n\n").unwrap().1);
    assert_eq!(blocks("rust"), bodies, "docs/tutorial.md and examples/tutorial differ");
}

#[test]
fn the_console_blocks_are_tested_transcripts() {
    let shown = blocks("console");
    assert!(!shown.is_empty(), "docs/tutorial.md has no console block");
    for block in shown {
        assert!(TRANSCRIPTS.contains(block), "examples/tutorial/tests/commands.rs lacks:\n{block}");
    }
}

#[test]
fn the_page_is_that_of_the_project() {
    let script = include_str!("../../../examples/tutorial/web/main.js");
    assert_eq!(blocks("html"), [include_str!("../../../examples/tutorial/web/index.html")]);
    assert_eq!(blocks("js"), [script]);
}
