//! Tests the totals and the verdict of `cargo xtask check`, and the options of long-running
//! commands.

use std::fs;
use std::process::ExitCode;
use xtask::{CargoTest, Steps, Tree, main_with, prerequisites, requires_coverage, run};

fn run_step(tree: &Tree, step: &str) -> (bool, String) {
    let mut out = Vec::new();
    let is_good = run(tree, Steps::Only(step), None, &mut out).expect("written to memory");
    (is_good, String::from_utf8(out).expect("text"))
}

/// Returns comments that cite the first `count` protocol rules.
fn citations(count: usize) -> String {
    (1..=count).map(|number| format!("// V{number}\n")).collect()
}

/// Creates a tree with these directories and 90 protocol rules. It also has 20 chat rules and 50
/// scenarios, which are all cited and add 92 passing checks.
fn tree_with_rules(directories: &[&str]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    let root = folder.path();
    for part in ["docs/reference", "apps/chat/docs/spec", "testing"].iter().chain(directories) {
        fs::create_dir_all(root.join(part)).expect("folders");
    }
    let protocol: String = (1..=90).map(|number| format!("- **V{number}** A rule.\n")).collect();
    let chat: String = (1..=20).map(|number| format!("- **G{number}** A rule.\n")).collect();
    let citing: String = (1..=20).map(|number| format!("// G{number}\n")).collect();
    let scenarios: String = (1..=50).map(|number| format!("| {number} | A scenario. |\n")).collect();
    let citing = (1..=50).fold(citing, |text, number| format!("{text}// Scenario {number}.\n"));
    fs::write(root.join("testing/scenarios.txt"), format!("## Scenarios\n\n{scenarios}")).expect("scenarios");
    fs::write(root.join("docs/reference/protocol-rules.md"), protocol).expect("the protocol's book");
    fs::write(root.join("apps/chat/docs/spec/rules.md"), chat).expect("the chat's book");
    for part in ["apps/chat/src", "apps/chat/tests"] {
        fs::create_dir_all(root.join(part)).expect("folders");
        fs::write(root.join(part).join("a.rs"), &citing).expect("citations");
    }
    folder
}

#[test]
fn a_failure_fails_the_run_and_its_step_is_named_in_the_last_line() {
    let folder = tempfile::tempdir().expect("a folder");
    let (is_good, text) = run_step(&Tree::at(folder.path()), "rules");
    assert!(!is_good);
    assert!(text.ends_with("\nChecks: 0 passed, 1 failed, 0 skipped\nFailed steps: rules\n"), "{text}");
    assert!(text.contains("docs/reference/protocol-rules.md is missing"), "{text}");
}

#[test]
fn rules_cited_by_code_and_tests_pass() {
    let folder = tree_with_rules(&["crates/a/src", "crates/a/tests"]);
    let citing = citations(90);
    fs::write(folder.path().join("crates/a/src/a.rs"), &citing).expect("code");
    fs::write(folder.path().join("crates/a/tests/a.rs"), &citing).expect("a test");
    let (is_good, text) = run_step(&Tree::at(folder.path()), "rules");
    assert!(is_good, "{text}");
    assert_eq!(text.lines().last(), Some("Checks: 274 passed, 0 failed, 0 skipped"));
    fs::write(folder.path().join("crates/a/tests/b.rs"), "// Scenario 51.\n").expect("a test");
    let (is_good, text) = run_step(&Tree::at(folder.path()), "rules");
    assert!(!is_good && text.contains("b.rs:1 tests scenario 51"), "{text}");
}

#[test]
fn uncited_rules_are_counted_one_by_one_and_listed_in_one_line() {
    let folder = tree_with_rules(&["crates/a/src"]);
    let citing = citations(88);
    fs::write(folder.path().join("crates/a/src/a.rs"), &citing).expect("code");
    let (is_good, text) = run_step(&Tree::at(folder.path()), "rules");
    assert!(!is_good);
    assert!(text.contains("correct replica or client cites V89, V90\n"), "{text}");
    assert!(text.contains("\nChecks: 182 passed, 92 failed, 0 skipped\n"), "{text}");
}

#[test]
fn citations_in_the_simulator_do_not_count() {
    let folder = tree_with_rules(&["testing/sim/src", "testing/sim/tests"]);
    let citing = citations(90);
    fs::write(folder.path().join("testing/sim/src/a.rs"), format!("{citing}// V91\n")).expect("code");
    fs::write(folder.path().join("testing/sim/tests/a.rs"), &citing).expect("a test");
    let (is_good, text) = run_step(&Tree::at(folder.path()), "rules");
    assert!(!is_good);
    assert!(text.contains("a.rs:91 cites V91"), "{text}");
    assert!(text.contains("\nChecks: 183 passed, 91 failed, 0 skipped\n"), "{text}");
}

#[test]
fn an_unknown_step_fails_and_the_steps_are_named() {
    let (is_good, text) = run_step(&Tree::own(), "rules,polish");
    assert!(!is_good);
    assert!(text.contains("no step \"polish\"") && text.contains("licences"), "{text}");
}

#[test]
fn a_failed_early_check_stops_the_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let tree = Tree::at(folder.path());
    let early = Steps::Early.names(&tree).unwrap();
    for selection in [Steps::Quick, Steps::Ci, Steps::All] {
        let mut out = Vec::new();
        assert!(!run(&tree, selection, None, &mut out).expect("written to memory"));
        let text = String::from_utf8(out).expect("text");
        for step in Steps::All.names(&tree).unwrap() {
            let has_run = text.lines().any(|line| line.starts_with(&format!("{step} ")));
            assert_eq!(has_run, early.contains(&step), "{step} in\n{text}");
        }
    }
}

#[test]
fn the_parts_of_the_ci_script_add_up_to_all_checks_of_ci() {
    let names = |selection: Steps<'_>| selection.names(&Tree::own()).unwrap();
    assert_eq!([names(Steps::Early), vec!["readme"], names(Steps::Remaining)].concat(), names(Steps::Ci));
}

#[test]
fn skipping_steps_runs_exactly_the_others() {
    let folder = tempfile::tempdir().expect("a folder");
    let others: Vec<&str> = prerequisites(true).into_keys().filter(|name| *name != "rules").collect();
    let mut out = Vec::new();
    assert!(
        !run(&Tree::at(folder.path()), Steps::Except(&others.join(",")), None, &mut out).expect("in memory")
    );
    let text = String::from_utf8(out).expect("text");
    assert!(text.ends_with("\nChecks: 0 passed, 1 failed, 0 skipped\nFailed steps: rules\n"), "{text}");
}

#[test]
fn the_checks_finish_and_report_only_after_cargo_test_has_finished() {
    let folder = tempfile::tempdir().expect("a folder");
    let tree = Tree::at(folder.path());
    let marker = folder.path().join("marker");
    fs::write(&marker, "").expect("the marker");
    let output = folder.path().join("output");
    fs::write(&output, "test a::is_slow ... ok <12.345s>\n").expect("the output");
    let beside = CargoTest { marker: &marker, output: &output };
    let mut out = Vec::new();
    std::thread::scope(|scope| {
        let checks = scope.spawn(|| run(&tree, Steps::Only("rules,units"), Some(beside), &mut out));
        // A run of the same steps without the marker finishes in the meantime.
        let other_output = run_step(&tree, "rules,units").1;
        let has_finished_early = checks.is_finished();
        // Remove the marker before asserting, or a failure would leave the thread waiting.
        fs::remove_file(&marker).expect("the marker");
        assert!(other_output.contains("dependencies are missing"));
        assert!(!has_finished_early);
    });
    let text = String::from_utf8(out).expect("text");
    assert!(text.contains("dependencies are missing") && text.contains("rules.md is missing"), "{text}");
    assert!(text.contains("12.3 s   readme     a::is_slow\n"), "{text}");
}

#[test]
fn zero_schedules_are_rejected() {
    let words = ["schedules", "--count", "0"].map(str::to_owned);
    assert_ne!(format!("{:?}", main_with(&words)), format!("{:?}", ExitCode::SUCCESS));
}

#[test]
fn only_long_campaigns_require_full_coverage() {
    for long in [&["--minutes", "480"][..], &["--replicas", "4", "--minutes=480"], &["--seeds", "1000000"]] {
        assert!(requires_coverage(long), "{long:?}");
    }
    for other in [
        &["--replicas", "7"][..],
        &["--minutes", "479.5"],
        &["--seeds", "1000"],
        &["--seed", "2000000"],
        &["--minutes"],
        &["--minutes", "600", "--beyond-bound"],
        &["--liars-beyond", "--minutes", "600"],
        &["--minutes", "600", "--require-coverage"],
    ] {
        assert!(!requires_coverage(other), "{other:?}");
    }
}
