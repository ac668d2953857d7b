//! Tests parsing the fault catalogue and matching its rows with the tests that cover them.

use xtask::{
    CoveringTest, Faults, Outcome, Results, RowFilter, State, TestResult, covering_tests_in, fault_coverage,
    read_faults,
};

const CATALOGUE: &str = "# Faults\n\n| row | fault | expected | measure | state |\n| --- | --- | --- | --- | --- |\n\
                    | F-N01 | loss | safe | 70 % |  |\n| F-N02 | replay | once | 0 | in part: at one replica |\n\
                    | F-P01 | kill | safe | 0 lost | open: no time |\n| F-P02 | power | safe | 0 lost | later: no power |\n\
                    | F-W01 | none | none | - | by design: nothing |\n";

fn catalogue() -> Faults {
    let catalogue = read_faults(CATALOGUE);
    assert_eq!(catalogue.problems, Vec::<String>::new());
    catalogue
}

#[test]
fn rows_are_read_with_their_states() {
    let states: Vec<(String, State)> =
        catalogue().rows.into_iter().map(|row| (row.number, row.state)).collect();
    let expected = [
        ("F-N01", State::Tested),
        ("F-N02", State::InPart("at one replica".to_owned())),
        ("F-P01", State::Open("no time".to_owned())),
        ("F-P02", State::Later("no power".to_owned())),
        ("F-W01", State::ByDesign("nothing".to_owned())),
    ];
    assert_eq!(states, expected.map(|(number, state)| (number.to_owned(), state)));
}

#[test]
fn gaps_repeats_empty_cells_and_states_without_a_reason_are_found() {
    let text = "| F-N01 | a | b | c |  |\n| F-N03 | a | b | c |  |\n| F-N03 | a | b | c | later |\n\
                | F-P01 | a |  | c | open: x |\n| F-P02 | a | b | c | never: x |\n| F-P03 | a | b |\n";
    let problems = read_faults(text).problems;
    let lines: Vec<&str> = problems.iter().filter_map(|what| what.split(':').next()).collect();
    assert_eq!(lines, ["line 3", "line 4", "line 5", "line 6", "line 2", "line 3"], "{problems:?}");
}

#[test]
fn a_list_above_a_test_or_an_entry_names_its_rows() {
    let rust = "// Scenario 3.\n// Faults: F-N01, F-P03\n#[test]\nfn it_lives() {}\n\n    /// Words.\n    /// Faults: F-N02\n\
                    #[tokio::test(flavor = \"x\")]\n    async fn it_stays() {}\n\n// Faults: F-L01\n    caught: Bug within 10;\n\
                // Faults: F-R01\nEntry { name: \"mute-f\", kind: 1 },\n\
                // Faults: F-R02\n(0x66_6c, 60_000, blip),\n";
    let page =
        "// Faults: F-W01\ntest('text is text', async () => {});\n// Faults: F-W02\nconst payloads = 3;\n";
    let covering_tests =
        covering_tests_in([("crates/a/tests/t.rs", rust), ("apps/chat/web/tests/browser/x.spec.ts", page)]);
    assert_eq!(covering_tests.problems, Vec::<String>::new());
    let found: Vec<(&str, &str, usize)> = covering_tests
        .by_row
        .iter()
        .flat_map(|(row, all)| all.iter().map(move |it| (row.as_str(), it.name.as_str(), it.line)))
        .collect();
    assert_eq!(
        found,
        [
            ("F-L01", "caught", 11),
            ("F-N01", "it_lives", 2),
            ("F-N02", "it_stays", 7),
            ("F-P03", "it_lives", 2),
            ("F-R01", "mute-f", 13),
            ("F-R02", "blip", 15),
            ("F-W01", "text is text", 1),
            ("F-W02", "payloads", 3),
        ]
    );
}

#[test]
fn a_list_may_stand_between_an_attribute_and_its_test() {
    let text = "/// Words.\n#[test]\n// Faults: F-N01\nfn it_lives() {}\n";
    let covering_tests = covering_tests_in([("crates/a/tests/t.rs", text)]);
    assert_eq!((covering_tests.by_row.len(), covering_tests.problems.len()), (1, 0), "{covering_tests:?}");
}

#[test]
fn only_a_comment_of_its_own_that_begins_so_is_a_list() {
    let text = "// See Faults: F-N01\nlet a = \"// Faults: F-N02\";\nlet b = 1; // Faults: F-N03\n";
    assert!(covering_tests_in([("crates/a/src/t.rs", text)]).by_row.is_empty());
}

#[test]
fn a_list_above_nothing_above_a_helper_or_with_other_words_is_found() {
    let text = "// Faults: F-N01\n\nfn f() {}\n// Faults: F-N01\nfn helper() {}\n// Faults: F-N01 and F-N02\n#[test]\nfn a_test() {}\n\
                // Faults: F-N01";
    let covering_tests = covering_tests_in([("crates/a/tests/t.rs", text)]);
    assert!(covering_tests.by_row.is_empty(), "{covering_tests:?}");
    let places: Vec<&str> =
        covering_tests.problems.iter().map(|what| &what[.."crates/a/tests/t.rs:1".len()]).collect();
    assert_eq!(
        places,
        [1, 4, 6, 9].map(|line| format!("crates/a/tests/t.rs:{line}")),
        "{:?}",
        covering_tests.problems
    );
    // A case of a nightly run is an ordinary function in `src`, and not a test.
    assert_eq!(
        covering_tests_in([("crates/a/src/t.rs", "// Faults: F-N01\nfn play() {}\n")]).by_row.len(),
        1
    );
}

#[test]
fn a_row_that_lost_its_test_is_found_and_so_is_a_state_that_is_not_true() {
    let text = "// Faults: F-P01, F-P02, F-W01, F-X99\n#[test]\nfn a_test() {}\n";
    let covering_tests = covering_tests_in([("t.rs", text)]);
    let problems = fault_coverage(&catalogue(), &covering_tests);
    assert_eq!(
        problems,
        [
            "t.rs:1 names F-X99, which testing/faults.md does not have",
            "no test names, in a comment `// Faults: ...`, F-N01",
            "no test names, in a comment `// Faults: ...`, F-N02",
            "t.rs:1 tests F-P01; clear the state of its row, or write `in part: ...` there",
            "t.rs:1 tests F-P02, which is marked as later; write `in part: ...` in its row",
            "t.rs:1 tests F-W01; clear the state of its row, or write `in part: ...` there",
        ]
    );
    let covering_tests = covering_tests_in([("t.rs", "// Faults: F-N01, F-N02\n#[test]\nfn a_test() {}\n")]);
    assert_eq!(fault_coverage(&catalogue(), &covering_tests), Vec::<String>::new());
}

#[test]
fn an_open_row_that_has_a_test_by_now_is_settled_and_no_other_line_changes() {
    let covering_tests =
        covering_tests_in([("t.rs", "// Faults: F-P01, F-P02, F-N02\n#[test]\nfn a_test() {}\n")]);
    assert_eq!(xtask::settled(CATALOGUE, &covering_tests), CATALOGUE.replace(" open: no time ", "  "));
}

fn printed(covering_tests: &xtask::CoveringTests, results: &Results, shown: &RowFilter) -> String {
    let mut out = Vec::new();
    let _ = xtask::print_faults(&catalogue(), covering_tests, results, shown, &mut out);
    String::from_utf8_lossy(&out).into_owned()
}

#[test]
fn the_table_says_where_a_row_is_tested_and_what_came_of_it() {
    let text = "// Faults: F-N01, F-N02\n#[test]\nfn a_test() {}\n\n// Faults: F-N01\n#[test]\nfn another_test() {}\n";
    let covering_tests = covering_tests_in([("crates/a/tests/t.rs", text)]);
    let fresh = printed(&covering_tests, &Results::default(), &RowFilter::All);
    assert!(
        fresh.contains(
            "F-N01  loss   not run here yet\n     crates/a/tests/t.rs: a_test   not run here yet\n"
        ),
        "{fresh}"
    );
    assert!(fresh.contains("F-P01  kill   [open: no time]\n"), "{fresh}");
    assert!(
        fresh.ends_with(
            "5 rows: 1 tested, 1 tested in part, 1 open, 1 later, 1 by design; 0 failed when they last ran\n"
        ),
        "{fresh}"
    );

    let mut results = Results::default();
    results.read_steps(
        r#"{"tests": {"date": "2026-11-29", "commit": "abc", "tests": [
            {"target": "tests/t.rs", "name": "a_test", "verdict": "passed"},
            {"target": "tests/t.rs", "name": "another_test", "verdict": "failed"}]}}"#,
    );
    results.read_nightly(
        r#"{"rows": {"F-N02": {"result": "skipped", "detail": "no netem", "test": "torture loss"}}, "date": "2026-11-28",
            "command": "cargo xtask torture"}"#,
    );
    let after = printed(&covering_tests, &results, &RowFilter::All);
    assert!(
        after
            .contains("F-N01  loss   failed\n     crates/a/tests/t.rs: a_test   passed, 2026-11-29 at abc\n"),
        "{after}"
    );
    assert!(after.contains("F-N02  replay   passed   [in part: at one replica]\n"), "{after}");
    assert!(after.contains("     nightly torture loss   skipped, 2026-11-28: no netem\n"), "{after}");
    assert!(after.contains("1 failed when they last ran"), "{after}");

    let open = printed(&covering_tests, &results, &RowFilter::Open);
    assert!(!open.contains("F-N01") && open.contains("F-N02") && open.contains("F-P01"), "{open}");
    let one = printed(&covering_tests, &results, &RowFilter::Row("F-N01".to_owned()));
    assert!(
        one.contains("expected: safe") && one.contains("measure:  70 %") && !one.contains("F-N02"),
        "{one}"
    );
    assert!(printed(&covering_tests, &results, &RowFilter::Row("Z01".to_owned())).contains("no row Z01"));
}

#[test]
fn a_result_counts_for_the_test_of_its_file_alone() {
    let covering_test =
        |path: &str, name: &str| CoveringTest { path: path.to_owned(), line: 1, name: name.to_owned() };
    let outcome = |target: &str, name: &str, verdict| Outcome {
        target: target.to_owned(),
        name: name.to_owned(),
        verdict,
    };
    let mut results = Results::default();
    results.parts.entry("tests".to_owned()).or_default().tests = vec![
        outcome("tests/disks.rs", "a_disk_fails", TestResult::Passed),
        outcome("tests/cluster/main.rs", "liars::a_liar_lies", TestResult::Failed),
        outcome("", "axe finds nothing in the dark page", TestResult::Skipped),
    ];
    let of = |path: &str, name: &str| results.of(&covering_test(path, name)).map(|(verdict, _)| verdict);
    assert_eq!(of("crates/a/tests/disks.rs", "a_disk_fails"), Some(TestResult::Passed));
    assert_eq!(of("crates/a/tests/other.rs", "a_disk_fails"), None);
    assert_eq!(of("crates/a/tests/cluster/liars.rs", "a_liar_lies"), Some(TestResult::Failed));
    assert_eq!(of("crates/a/tests/cluster/disks.rs", "a_liar_lies"), None);
    assert_eq!(
        of("apps/chat/web/tests/browser/a.spec.ts", "axe finds nothing in the ${scheme} page"),
        Some(TestResult::Skipped)
    );
    assert_eq!(
        of("apps/chat/web/tests/browser/a.spec.ts", "axe finds everything in the ${scheme} page"),
        None
    );
}

#[test]
fn the_real_document_can_be_parsed() {
    let text = xtask::Tree::own().read("testing/faults.md").expect("testing/faults.md");
    let catalogue = read_faults(&text);
    assert_eq!(catalogue.problems, Vec::<String>::new());
    assert!(catalogue.rows.len() >= 230, "{} rows", catalogue.rows.len());
}
