//! Tests parsing the scenarios, and matching them with the tests that cover them.

use xtask::{read_scenarios, scenario_coverage, scenarios_in};

const DOCUMENT: &str = "# Book\n\n| 9 | not here |\n\n## Scenarios\n\n| no. | scenario |\n| --- | --- |\n| 1 | one |\n\
                    | 2 | two |\n| 3 | three |\n\n- Scenario 3 later: no such thing yet.\n\n## 10. Rest\n\n| 4 | no |\n";

#[test]
fn the_table_of_the_section_is_read() {
    let listed = read_scenarios(DOCUMENT);
    assert_eq!(listed.known.keys().copied().collect::<Vec<_>>(), [1, 2, 3]);
    assert_eq!(listed.later.keys().copied().collect::<Vec<_>>(), [3]);
    assert_eq!(listed.problems, Vec::<String>::new());
}

#[test]
fn gaps_duplicates_and_exemptions_without_a_reason_are_reported() {
    let table = "## Scenarios\n| 1 | a |\n| 3 | b |\n| 3 | c |\n- Scenario 3 later\n- Scenario 7 later: why\n- Scenario 1 never: x\n";
    let listed = read_scenarios(table);
    assert_eq!(listed.problems.len(), 5, "{:?}", listed.problems);
    assert!(listed.later.is_empty());
}

#[test]
fn tests_cite_scenarios_in_comments_of_several_forms() {
    let source = "/// Scenarios 6 and 8. C9, N14\n// (scenario 49)\n// Scenario 37, in part, and 10: of 99 others\n\
                  let scenario = 5; // Scenario 26: a vote of 2\n//! Scenarios of section 9\n";
    let found = scenarios_in([("t.rs", source)]);
    assert_eq!(found.keys().copied().collect::<Vec<_>>(), [6, 8, 10, 26, 37, 49]);
}

#[test]
fn untested_and_unknown_scenarios_are_reported() {
    let listed = read_scenarios(DOCUMENT);
    let tests = scenarios_in([("t.rs", "// Scenario 1.\n// Scenario 12.\n")]);
    assert_eq!(
        scenario_coverage(&listed, &tests),
        [
            "t.rs:2 tests scenario 12, which scenarios.txt does not have",
            "no comment in a test names scenario 2"
        ]
    );
    let tests = scenarios_in([("t.rs", "// Scenarios 1, 2 and 3.\n")]);
    assert_eq!(scenario_coverage(&listed, &tests), ["t.rs:1 tests scenario 3, which is marked as later"]);
}
