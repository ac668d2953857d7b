//! Tests parsing the numbered rules, and matching them with their citations in code and tests.

use xtask::{cited_in, coverage, read_rules};

const DOCUMENT: &str = "# Rules\n\nSee V1.\n\n- **V1** A leader leads.\n- **V2** A replica follows.\n";

#[test]
fn a_rule_is_a_list_item_that_begins_with_its_number() {
    let rule_set = read_rules(DOCUMENT);
    assert_eq!(rule_set.rules.keys().collect::<Vec<_>>(), ["V1", "V2"]);
    assert_eq!(rule_set.problems, Vec::<String>::new());
}

#[test]
fn a_number_given_twice_is_found() {
    let rule_set = read_rules("- **V1** One.\n- **V1** Another.\n");
    assert_eq!(rule_set.problems, ["line 2: rule V1 is already defined on line 1"]);
}

#[test]
fn a_citation_of_an_unknown_rule_is_reported() {
    let rule_set = read_rules("- **V1** As V3 says.\n");
    assert_eq!(rule_set.problems, ["line 1: V3 is mentioned but not defined"]);
}

#[test]
fn sizes_curves_and_the_base_timeout_are_not_mistaken_for_rules() {
    let rule_set = read_rules("- **V1** P256, X25519, T0, B_1, E=256 and `S` stand for other things.\n");
    assert_eq!(rule_set.problems, Vec::<String>::new());
}

#[test]
fn only_comments_count_as_citations() {
    let source = "/// Keeps V1.\nfn f() { let v2 = \"V2\"; } // M1: bytes\n/* N3 */ let V9 = 1;\n";
    let citations = cited_in([("a.rs", source)]);
    let found: Vec<(&str, &str)> = citations.iter().map(|(a, b)| (a.as_str(), b.as_str())).collect();
    assert_eq!(found, [("M1", "a.rs:2"), ("N3", "a.rs:3"), ("V1", "a.rs:1")]);
}

#[test]
fn the_number_of_a_fault_cites_no_rule() {
    let source = "// Faults: F-P12, F-N03\n// V1: as in F-N13, and M2\n";
    let citations = cited_in([("a.rs", source)]);
    assert_eq!(citations.keys().collect::<Vec<_>>(), ["M2", "V1"]);
}

#[test]
fn a_rule_without_code_or_test_and_a_citation_without_a_rule_are_reported() {
    let code = cited_in([("c.rs", "// V1: leads\n// V7: what?\n")]);
    let tests = cited_in([("t.rs", "// V2\n")]);
    assert_eq!(
        coverage(&read_rules(DOCUMENT), &code, &tests),
        [
            "c.rs:2 cites V7, which docs/reference/protocol-rules.md does not have",
            "no comment in the code of a correct replica or client cites V2",
            "no comment in a test cites V1",
        ]
    );
}

#[test]
fn an_unknown_chat_rule_is_reported_with_the_chat_document() {
    let code = cited_in([("c.rs", "// G1, G7\n")]);
    let tests = cited_in([("t.rs", "// G1\n")]);
    let problems = coverage(&read_rules("- **G1** A name is unique.\n"), &code, &tests);
    assert_eq!(problems, ["c.rs:1 cites G7, which apps/chat/docs/spec/rules.md does not have"]);
}

#[test]
fn full_coverage_reports_no_problem() {
    let all = cited_in([("c.rs", "// V1, V2\n")]);
    assert_eq!(coverage(&read_rules(DOCUMENT), &all, &all), Vec::<String>::new());
}

#[test]
fn the_real_document_can_be_parsed() {
    let text = xtask::Tree::own()
        .read("docs/reference/protocol-rules.md")
        .expect("docs/reference/protocol-rules.md");
    let rule_set = read_rules(&text);
    assert_eq!(rule_set.problems, Vec::<String>::new());
    assert!(rule_set.rules.len() >= 90, "{} rules", rule_set.rules.len());
}
