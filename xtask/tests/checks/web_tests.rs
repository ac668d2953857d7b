//! Tests parsing the reports of the web app's test runners.

use std::time::Duration;
use xtask::{TestTime, WebTests, browser_failures, browser_results, spec_results};

#[test]
fn the_spec_reporter_is_read() {
    let text = "✔ numbers keep their digits (1.25ms)\n✖ text (with brackets) is text (3ms)\n﹣ later (0.1ms) # SKIP\nℹ tests 3\n";
    let times =
        vec![TestTime { name: "numbers keep their digits".into(), duration: Duration::from_micros(1250) }];
    assert_eq!(spec_results(text), WebTests { passed: 1, skipped: vec!["later".to_owned()], times });
}

#[test]
fn playwrights_report_is_read_with_its_nested_suites() {
    let report = r#"{"suites": [{"specs": [{"title": "one", "ok": true, "file": "a.spec.ts",
            "tests": [{"status": "expected", "results": [{"duration": 2500}]}]}],
        "suites": [{"specs": [
            {"title": "two", "ok": false, "file": "a.spec.ts", "tests": [{"status": "unexpected"}]},
            {"title": "three", "ok": true, "file": "a.spec.ts", "tests": [{"status": "skipped"}]}]}]}]}"#;
    let times = vec![TestTime { name: "a.spec.ts: one".into(), duration: Duration::from_millis(2500) }];
    assert_eq!(browser_results(report), WebTests { passed: 1, skipped: vec!["three".to_owned()], times });
    assert_eq!(browser_results("no JSON"), WebTests::default());
}

#[test]
fn each_failed_browser_test_is_shown_with_the_start_of_its_error() {
    let text = "  ✘  1 a.spec.ts › one (2s)\n\n  1) a.spec.ts › one\n\n    Error: not visible\n    at a.spec.ts:3\n\n  2) b.spec.ts › two\n";
    assert_eq!(
        browser_failures(text, 2),
        ["1) a.spec.ts › one\n    Error: not visible", "2) b.spec.ts › two"]
    );
    assert_eq!(browser_failures("  ✓  1 a.spec.ts › one (two) three (2s)\n", 2), [""; 0]);
}
