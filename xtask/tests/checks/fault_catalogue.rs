//! Tests parsing the fault catalogue and matching its rows with the tests that cover them.

use xtask::{Faults, State, covering_tests_in, fault_coverage, read_faults};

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
        ("F-N02", State::InPart),
        ("F-P01", State::Open),
        ("F-P02", State::Later),
        ("F-W01", State::ByDesign),
    ];
    assert_eq!(states, expected.map(|(number, state)| (number.to_owned(), state)));
}

#[test]
fn gaps_duplicates_empty_cells_and_states_without_a_reason_are_reported() {
    let text = "| F-N01 | a | b | c |  |\n| F-N03 | a | b | c |  |\n| F-N03 | a | b | c | later |\n\
                | F-P01 | a |  | c | open: x |\n| F-P02 | a | b | c | never: x |\n| F-P03 | a | b |\n";
    let problems = read_faults(text).problems;
    let lines: Vec<&str> = problems.iter().filter_map(|what| what.split(':').next()).collect();
    assert_eq!(lines, ["line 3", "line 4", "line 5", "line 6", "line 2", "line 3"], "{problems:?}");
}

#[test]
fn a_fault_list_above_a_test_or_an_entry_point_names_its_rows() {
    let rust = "// Scenario 3.\n// Faults: F-N01, F-P03\n#[test]\nfn it_lives() {}\n\n    /// Words.\n    /// Faults: F-N02\n\
                    #[tokio::test(flavor = \"x\")]\n    async fn it_stays() {}\n\n// Faults: F-L01\n    caught: Bug within 10;\n\
                // Faults: F-R01\nEntry { name: \"mute-f\", kind: 1 },\n\
                // Faults: F-R02\n(0x66_6c, 60_000, blip),\n";
    let page =
        "// Faults: F-W01\ntest('text is text', async () => {});\n// Faults: F-W02\nconst payloads = 3;\n";
    let covering_tests =
        covering_tests_in([("crates/a/tests/t.rs", rust), ("apps/chat/web/tests/browser/x.spec.ts", page)]);
    assert_eq!(covering_tests.problems, Vec::<String>::new());
    let found: Vec<String> =
        covering_tests.by_row.iter().map(|(row, places)| format!("{row} {}", places.join(" "))).collect();
    assert_eq!(
        found.join(", "),
        "F-L01 t.rs:11, F-N01 t.rs:2, F-N02 t.rs:7, F-P03 t.rs:2, F-R01 t.rs:13, F-R02 t.rs:15, \
         F-W01 t.ts:1, F-W02 t.ts:3"
            .replace("t.rs", "crates/a/tests/t.rs")
            .replace("t.ts", "apps/chat/web/tests/browser/x.spec.ts")
    );
}

#[test]
fn a_fault_list_may_be_between_an_attribute_and_its_test() {
    let text = "/// Words.\n#[test]\n// Faults: F-N01\nfn it_lives() {}\n";
    let covering_tests = covering_tests_in([("crates/a/tests/t.rs", text)]);
    assert_eq!((covering_tests.by_row.len(), covering_tests.problems.len()), (1, 0), "{covering_tests:?}");
}

#[test]
fn only_a_separate_comment_with_the_prefix_is_a_fault_list() {
    let text = "// See Faults: F-N01\nlet a = \"// Faults: F-N02\";\nlet b = 1; // Faults: F-N03\n";
    assert!(covering_tests_in([("crates/a/src/t.rs", text)]).by_row.is_empty());
}

#[test]
fn a_misplaced_or_malformed_fault_list_is_reported() {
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
fn a_row_without_its_test_and_a_wrong_state_are_reported() {
    let text = "// Faults: F-P01, F-P02, F-W01, F-X99\n#[test]\nfn a_test() {}\n";
    let covering_tests = covering_tests_in([("t.rs", text)]);
    let problems = fault_coverage(&catalogue(), &covering_tests);
    assert_eq!(
        problems,
        [
            "t.rs:1 names F-X99, which testing/faults.txt does not have",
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
fn the_real_document_can_be_parsed() {
    let text = xtask::Tree::own().read("testing/faults.txt").expect("testing/faults.txt");
    let catalogue = read_faults(&text);
    assert_eq!(catalogue.problems, Vec::<String>::new());
    assert!(catalogue.rows.len() >= 230, "{} rows", catalogue.rows.len());
}

#[test]
fn in_a_test_module_only_a_test_covers_a_fault() {
    for (attribute, expected) in [("#[test]", (1, 0)), ("#[inline]", (0, 1))] {
        let source =
            format!("\n#[cfg(test)]\nmod tests {{\n// Faults: F-N01\n{attribute}\nfn a_b() {{}}\n}}\n");
        let found = covering_tests_in([("crates/x/src/a.rs", source.as_str())]);
        assert_eq!((found.by_row.len(), found.problems.len()), expected, "{attribute}");
    }
}
