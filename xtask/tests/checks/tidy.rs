//! Tests the checks of links, machine paths, file lengths, leftover notes and dates.

use std::collections::BTreeMap;
use std::fs;
use xtask::Tree;
use xtask::tidy::{documents, sources};

fn problems(path: &str, text: &str) -> Vec<String> {
    sources::rust(path, text, &mut Vec::new())
}

/// Assembles a forbidden word from parts, because this file is checked too.
fn joined(parts: &[&str]) -> String {
    parts.concat()
}

#[test]
fn a_clean_source_passes() {
    let text = "//! Doc.\n\n/// Adds.\npub fn add(a: u8, b: u8) -> u8 {\n    a + b\n}\n";
    assert_eq!(problems("crates/x/src/add.rs", text), Vec::<String>::new());
}

#[test]
fn an_ignored_test_must_belong_to_a_tier() {
    let ignored = |attribute: &str| format!("#[test]\n{attribute}\nfn a_full_disk_is_reported() {{}}\n");
    let count = |attribute| problems("crates/x/tests/a.rs", &ignored(attribute)).len();
    for valid in [
        "#[ignore = \"slow\"]",
        "#[ignore = \"run `cargo xtask nat`\"]",
        "#[cfg_attr(windows, ignore = \"needs a host with Unix\")]",
        "#[cfg_attr(\n    not(windows),\n    ignore = \"slow\"\n)]",
        "#[cfg_attr(windows, should_panic)]",
    ] {
        assert_eq!(count(valid), 0, "{valid}");
    }
    for invalid in [
        "#[ignore]",
        "#[ignore = \"flaky\"]",
        "#[ignore = \"slow and flaky\"]",
        "#[ignore = \"needs a host with time to spare\"]",
        "#[ignore = \"run `cargo xtask later`\"]",
        "#[cfg_attr(unix, ignore)]",
        "#[cfg_attr(unix, ignore = \"flaky\")]",
    ] {
        assert_eq!(count(invalid), 1, "{invalid}");
    }
}

#[test]
fn a_long_file_causes_only_a_warning() {
    for (lines, expected_warnings) in [(400, 0), (401, 1), (2_000, 1)] {
        let mut warnings = Vec::new();
        let errors = sources::rust("crates/x/src/a.rs", &"use a;\n".repeat(lines), &mut warnings);
        assert_eq!(errors, Vec::<String>::new());
        assert_eq!(warnings.len(), expected_warnings, "{lines} lines");
    }
}

#[test]
fn leftovers_are_found_in_comments_and_code_but_not_in_strings() {
    let word = joined(&["TO", "DO"]);
    assert_eq!(problems("crates/x/src/a.rs", &format!("// {word} later\n")).len(), 1);
    assert_eq!(problems("crates/x/src/a.rs", &format!("const {word}: u8 = 1;\n")).len(), 1);
    assert_eq!(
        problems("crates/x/src/a.rs", &format!("const A: &str = \"{word}\";\n")),
        Vec::<String>::new()
    );
}

#[test]
fn a_library_root_holds_no_items() {
    let good = "//! Doc: a fn.\n\nmod a;\n\npub use a::{B, C};\n";
    assert_eq!(problems("crates/x/src/lib.rs", good), Vec::<String>::new());
    assert_eq!(problems("crates/x/src/lib.rs", "mod a;\npub struct B;\n").len(), 1);
}

#[test]
fn a_unit_test_belongs_in_a_test_module_and_is_checked_like_other_tests() {
    let test = "    #[test]\n    fn a_torn_tail_is_dropped() {}\n";
    let inline = format!("mod a;\n#[cfg(test)]\nmod tests {{\n{test}}}\n");
    assert_eq!(problems("crates/x/src/lib.rs", &inline), [""; 0]);
    assert_eq!(problems("crates/x/src/a/tests.rs", test), [""; 0]);
    assert_eq!(problems("crates/x/src/a.rs", test).len(), 1);
    for (good, bad) in [("a_torn_tail_is_dropped", "works"), ("fn", "#[ignore]\n    fn")] {
        assert_eq!(problems("crates/x/src/a.rs", &inline.replace(good, bad)).len(), 1, "{bad}");
    }
}

#[test]
fn a_crate_with_unit_tests_must_not_switch_them_off() {
    let problems = |source: &str, manifest: &str| {
        let read = |path: &str| (path == "crates/x/Cargo.toml").then(|| manifest.to_owned());
        xtask::tidy::unit_tests::switched_off("crates/x/src/log.rs", source, read).len()
    };
    let tested = "#[cfg(test)]\nmod tests {\n    #[test]\n    fn it_holds() {}\n}\n";
    assert_eq!(problems(tested, "[lib]\ntest = false\n"), 1);
    assert_eq!(problems(tested, "[[bin]]\ntest = false\n"), 1);
    assert_eq!(problems(tested, "[lib]\ndoctest = false\n[[bin]]\ntest = false\n"), 0);
    assert_eq!(problems("// A #[cfg(test)] in a comment.\nfn append() {}\n", "[lib]\ntest = false\n"), 0);
}

#[test]
fn a_test_name_must_be_a_sentence() {
    let named = |name: &str| format!("#[test]\n#[should_panic]\nfn {name}() {{}}\n");
    assert_eq!(problems("crates/x/tests/log.rs", &named("a_torn_tail_is_dropped")), Vec::<String>::new());
    assert_eq!(problems("crates/x/tests/log.rs", &named("test_torn_tail")).len(), 1);
    assert_eq!(problems("crates/x/tests/log.rs", &named("works")).len(), 1);
    assert_eq!(problems("crates/x/tests/log_test.rs", "").len(), 1);
}

#[test]
fn machine_specific_paths_are_found_only_at_the_start_of_a_path() {
    let folder = joined(&["/ho", "me/"]);
    for text in
        [format!("see {folder}ada/x"), format!("\"{folder}x\""), format!("{folder}x"), format!("({folder}x)")]
    {
        assert_eq!(sources::machine_paths(&text).len(), 1, "{text}");
    }
    for text in [format!("docs{folder}x"), format!("..{folder}x"), format!("${{base}}{folder}x")] {
        assert_eq!(sources::machine_paths(&text), Vec::<String>::new(), "{text}");
    }
}

#[test]
fn a_crate_must_inherit_the_workspace_lints() {
    assert_eq!(sources::manifest("[lints]\nworkspace = true\n"), Vec::<String>::new());
    assert_eq!(sources::manifest("[lints.rust]\nunsafe_code = \"forbid\"\n").len(), 1);
}

#[test]
fn links_in_code_and_to_other_hosts_are_not_followed() {
    let text = "[a](b.md) `[x](y)` [c](https://d.e) ![p](f.png \"title\")\n```\n[g](h)\n```\n[i](#j)\n";
    let expected = [(1, "b.md"), (1, "f.png"), (5, "#j")].map(|(line, target)| (line, target.to_owned()));
    assert_eq!(documents::links(text), expected);
}

#[test]
fn headings_have_the_anchors_that_code_hosts_give_them() {
    assert_eq!(documents::anchors("# A b\n## 2. What, *why*?\n```\n# no\n```\n"), ["a-b", "2-what-why"]);
}

#[test]
fn a_broken_link_is_reported() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::create_dir(folder.path().join("docs")).expect("docs");
    fs::write(folder.path().join("docs/a.md"), "# One\n").expect("a.md");
    let tree = Tree::at(folder.path());
    let broken = |text: &str| documents::broken_links(&tree, "docs/b.md", text, &mut BTreeMap::new()).len();
    assert_eq!(broken("[a](a.md) [a](../docs/a.md#one) [d](../docs)"), 0);
    assert_eq!(broken("[a](c.md)"), 1);
    assert_eq!(broken("[a](a.md#two)"), 1);
}

#[test]
fn a_comment_wraps_unless_it_is_a_table_or_one_long_word() {
    let words = "word ".repeat(20);
    assert_eq!(problems("crates/x/src/a.rs", &format!("// {words}\n")).len(), 1);
    assert_eq!(problems("crates/x/tests/a_b.rs", &format!("    /// {words}\n")).len(), 1);
    let drawing = format!("/// ```text\n/// {words}\n/// ```\n");
    let table = format!("//! | {words} |\n");
    let long = format!("// {}\n", "w".repeat(120));
    for fine in [drawing, table, long, format!("// {}\n", &words[3..])] {
        assert_eq!(problems("crates/x/src/a.rs", &fine), Vec::<String>::new());
    }
}

#[test]
fn dates_are_allowed_only_in_measurement_tables() {
    let found = |text: &str| documents::dates(text).len();
    assert_eq!(found("Found on 20 December 2026.\nAs of 2026-12-20, all is well.\n"), 2);
    assert_eq!(
        found("| 2026-12-20 | 7 |\n`--date 2026-12-14`\n```\n2026-12-14\n```\nIn May 2026 it was 10.\n"),
        1
    );
    assert_eq!(found("2 cores of a processor. Made on 2026-11-29 by `cargo xtask bench growth`.\n"), 0);
}
