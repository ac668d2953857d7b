//! Tests parsing the results that each test runner prints.

use serde_json::{Map, Value, json};
use xtask::{Outcome, Results, TestResult, browser_results, fuzz_record, libtest_results, spec_results};

fn outcome(target: &str, name: &str, verdict: TestResult) -> Outcome {
    Outcome { target: target.to_owned(), name: name.to_owned(), verdict }
}

const STDOUT: &str = "\nrunning 2 tests\ntest a::works ... ok\ntest fails ... FAILED\n\nfailures:\n\n---- fails stdout ----\n\
                      test result: not really\n\ntest result: FAILED. 1 passed; 1 failed;\n\nrunning 1 test\n\
                      test waits ... ignored, needs a host with strace\n\ntest result: ok.\n\nrunning 0 tests\n";

#[test]
fn each_test_of_libtest_comes_with_its_file() {
    let stderr = "    Finished in 3s\n     Running unittests src/lib.rs (target/release/deps/a-1)\n     Running tests/b.rs \
                  (target/release/deps/b-2)\n   Doc-tests a\n";
    assert_eq!(
        libtest_results(STDOUT, stderr),
        [
            outcome("src/lib.rs", "a::works", TestResult::Passed),
            outcome("src/lib.rs", "fails", TestResult::Failed),
            outcome("tests/b.rs", "waits", TestResult::Skipped),
        ]
    );
}

#[test]
fn files_are_left_out_where_the_two_streams_do_not_fit() {
    let found = libtest_results(STDOUT, "     Running tests/b.rs (target/release/deps/b-2)\n");
    assert!(found.iter().all(|outcome| outcome.target.is_empty()), "{found:?}");
}

#[test]
fn the_spec_reporter_is_read() {
    let text = "✔ numbers keep their digits (1.25ms)\n✖ text (with brackets) is text (3ms)\n﹣ later (0.1ms) # SKIP\nℹ tests 3\n";
    assert_eq!(
        spec_results(text),
        [
            outcome("", "numbers keep their digits", TestResult::Passed),
            outcome("", "text (with brackets) is text", TestResult::Failed),
            outcome("", "later", TestResult::Skipped),
        ]
    );
}

#[test]
fn playwrights_report_is_read_with_its_nested_suites() {
    let report = r#"{"suites": [{"specs": [{"title": "one", "ok": true, "file": "a.spec.ts", "tests": [{"status": "expected"}]}],
        "suites": [{"specs": [
            {"title": "two", "ok": false, "file": "a.spec.ts", "tests": [{"status": "unexpected"}]},
            {"title": "three", "ok": true, "file": "a.spec.ts", "tests": [{"status": "skipped"}]}]}]}]}"#;
    assert_eq!(
        browser_results(report),
        [
            outcome("a.spec.ts", "one", TestResult::Passed),
            outcome("a.spec.ts", "two", TestResult::Failed),
            outcome("a.spec.ts", "three", TestResult::Skipped),
        ]
    );
    assert_eq!(browser_results("no JSON"), []);
}

#[test]
fn a_run_of_one_fuzzing_target_leaves_what_is_known_of_the_others() {
    let tests = "// Faults: F-M01, F-M02\n#[test]\nfn a() {\n    try_out(\"frames\");\n}\n// Faults: F-M02\n#[test]\nfn b() {\n    \
                 try_out(\"http\");\n}\n";
    let found = |name: &str, result: &str, date: &str| -> Map<String, Value> {
        [(name.to_owned(), json!({"result": result, "executions": 7, "date": date}))].into_iter().collect()
    };
    let first = fuzz_record(tests, &Value::Null, found("frames", "passed", "2026-12-19"));
    let second = fuzz_record(tests, &first, found("http", "failed", "2026-12-20"));
    let third = fuzz_record(tests, &second, found("gone", "failed", "2026-12-20"));
    assert_eq!(second, third, "a target that the tests do not name any more is forgotten");
    let mut results = Results::default();
    results.read_nightly(&second.to_string());
    let known = |row: &str| {
        let nightly = &results.nightly_results[row][0];
        (nightly.verdict, nightly.date.clone(), nightly.test.clone())
    };
    assert_eq!(known("F-M01"), (TestResult::Passed, "2026-12-19".to_owned(), "fuzz frames".to_owned()));
    assert_eq!(known("F-M02"), (TestResult::Failed, "2026-12-19".to_owned(), "fuzz frames, http".to_owned()));
    assert!(
        results.nightly_results["F-M02"][0].detail.contains("http: 7 executions, 2026-12-20"),
        "{results:?}"
    );
}
