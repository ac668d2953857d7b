//! Tests that each ignored test belongs to a tier, and that CI selects exactly the slow ones.

use std::process::Command;
use xtask::{Ignored, Program, Steps, Tests, Tier, Tree, tier_of};

fn ignored(name: &str, reason: &str) -> Ignored {
    Ignored { name: name.to_owned(), reason: reason.to_owned() }
}

#[test]
fn the_reason_determines_the_tier() {
    let tier = |reason| tier_of("networks", &ignored("nat::a_router_restarts", reason));
    assert_eq!(tier("slow"), Ok(Tier::Slow));
    assert_eq!(tier("run `cargo xtask nat`"), Ok(Tier::Command("nat")));
    assert_eq!(tier("needs a host with Unix"), Ok(Tier::OtherHost));
    for reason in ["", "flaky", "run `cargo xtask later`"] {
        assert!(tier(reason).unwrap_err().contains("belongs to no tier"), "{reason}");
    }
}

#[test]
fn a_test_that_its_command_would_not_find_belongs_to_no_tier() {
    for (program, name) in [("networks", "links::a_router_restarts"), ("commands", "nat::a_router_restarts")]
    {
        let problem = tier_of(program, &ignored(name, "run `cargo xtask nat`")).unwrap_err();
        assert!(problem.contains("`cargo xtask nat` does not run"), "{problem}");
    }
}

#[test]
fn each_command_with_ignored_tests_is_a_step_of_the_full_check() {
    let steps = Steps::All.names(&Tree::own()).unwrap();
    for command in xtask::suite_commands().filter(|command| *command != "check") {
        assert!(steps.contains(&command), "`cargo xtask check --all` does not run `cargo xtask {command}`");
    }
}

const SAMPLE: &str = r#"#[test] fn is_quick() {}
#[test] #[ignore = "slow"] fn is_slow() {}
#[test] #[ignore = "slow"] #[should_panic] fn is_slow_and_panics() { panic!() }
#[test] #[ignore = "flaky"] fn is_slow_and_flaky() {}
#[test] #[ignore] fn is() {}"#;

#[test]
fn a_real_test_program_runs_its_slow_tests_and_reports_the_other_ignored_ones() {
    let folder = tempfile::tempdir().unwrap();
    let source = folder.path().join("sample.rs");
    let path = folder.path().join("sample");
    std::fs::write(&source, SAMPLE).unwrap();
    assert!(
        Command::new("rustc").arg("--test").arg(&source).arg("-o").arg(&path).status().unwrap().success()
    );
    let slow = ["is_slow", "is_slow_and_panics"];
    for (tests, expected) in
        [(Tests::Slow, slow.to_vec()), (Tests::QuickAndSlow, [&["is_quick"][..], &slow].concat())]
    {
        let program =
            Program { folder: folder.path().into(), source: "sample.rs".into(), path: path.clone(), tests };
        let (arguments, mut left_out) = program.selection().unwrap();
        left_out.sort_by(|one, other| one.name.cmp(&other.name));
        assert_eq!(left_out, [ignored("is", ""), ignored("is_slow_and_flaky", "flaky")]);

        let output = Command::new(&path).args(arguments).arg("--test-threads=1").output().unwrap();
        let output = String::from_utf8(output.stdout).unwrap();
        let passed = output.lines().filter(|line| line.ends_with("... ok"));
        let passed: Vec<&str> = passed.filter_map(|line| line.split(' ').nth(1)).collect();
        assert_eq!(passed, expected, "{output}");
    }
}
