//! Tests the cluster that other tests share. Each test starts this test program again, as a child
//! with its own shared cluster, to see what remains when that program ends.

use crate::PROGRAM;
use outvote_testkit::{Demo, KillOnDrop, PATIENCE, history, until, until_is};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::process::{Command, Stdio};
use std::thread;
use tempfile::TempDir;

/// This variable is set in the child.
const IS_CHILD: &str = "OUTVOTE_TEST_CHILD";
const READY: &str = "the cluster is ready";

/// A second run of the current test, whose temporary files are in the directory `tmp`.
struct ChildTest {
    process: KillOnDrop,
    folder: TempDir,
}

impl ChildTest {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let temporary = folder.path().join("tmp");
        fs::create_dir(&temporary).unwrap();
        let output = File::create(folder.path().join("output")).unwrap();
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--include-ignored", "--nocapture", "--exact", thread::current().name().unwrap()]);
        command.env(IS_CHILD, "1").envs(["TMPDIR", "TMP"].map(|name| (name, &temporary)));
        command.stdin(Stdio::piped()).stdout(output.try_clone().unwrap()).stderr(output);
        Self { process: KillOnDrop(command.spawn().unwrap()), folder }
    }

    fn output(&self) -> String {
        fs::read_to_string(self.folder.path().join("output")).unwrap()
    }

    fn temporary_files(&self) -> usize {
        fs::read_dir(self.folder.path().join("tmp")).unwrap().count()
    }

    /// Counts the processes whose arguments name the child's directory. Only Linux lists them here.
    fn processes(&self) -> usize {
        let folder = self.folder.path().to_str().unwrap();
        let all = fs::read_dir("/proc").into_iter().flatten().flatten();
        let arguments = all.filter_map(|process| fs::read_to_string(process.path().join("cmdline")).ok());
        arguments.filter(|arguments| arguments.contains(folder)).count()
    }

    fn assert_nothing_remains(&self) {
        until_is(&[0, 0], || [self.temporary_files(), self.processes()]);
    }
}

/// Acts as a test that wants the same names as every other one.
fn talk(text: &str) -> Demo {
    let demo = Demo::shared(PROGRAM);
    let [ada, porch] = demo.own_names(["ada", "porch"]);
    demo.register(&[ada]);
    demo.done(&["chat", "create", porch, "--public"]);
    demo.done(&["chat", "send", porch, text]);
    assert_eq!(history(&demo, porch), [text]);
    demo
}

/// Runs three tests at once, of which one fails, and then a fourth.
fn run_tests_beside_a_failure() {
    let failing = thread::spawn(|| talk("failing").stop());
    let others = ["one", "two"].map(|text| thread::spawn(move || talk(text).port));
    assert!(failing.join().is_err());
    let ports = others.map(|test| test.join().unwrap());
    assert_eq!(ports, [talk("later").port; 2], "they all use the same replicas");
}

#[test]
#[ignore = "slow"]
fn a_failing_test_shows_the_logs_and_disturbs_no_other_and_nothing_remains_at_the_end() {
    if std::env::var_os(IS_CHILD).is_some() {
        return run_tests_beside_a_failure();
    }
    let mut child = ChildTest::start();
    let status = until("the child ends", PATIENCE, || child.process.0.try_wait().unwrap());
    let output = child.output();
    assert!(status.success() && output.contains("other tests use the shared cluster"), "{output}");
    for id in 0..4 {
        let (_, log) = output.split_once(&format!("--- the end of demo/replica-{id}/log.txt\n")).unwrap();
        assert!(!log.starts_with('\n'), "the log is empty: {output}");
    }
    child.assert_nothing_remains();
}

#[test]
#[ignore = "slow"]
fn nothing_remains_if_the_test_program_is_killed() {
    if std::env::var_os(IS_CHILD).is_some() {
        let _demo = Demo::shared(PROGRAM);
        println!("{READY}");
        io::stdin().read_to_end(&mut Vec::new()).unwrap();
        return;
    }
    let mut child = ChildTest::start();
    until("the child has a cluster", PATIENCE, || {
        assert_eq!(child.process.0.try_wait().unwrap(), None, "{}", child.output());
        child.output().contains(READY).then_some(())
    });
    assert_eq!(child.temporary_files(), 1);
    if cfg!(target_os = "linux") {
        assert!(child.processes() >= 5, "four replicas and the cleaner run");
    }
    child.process.0.kill().unwrap();
    child.assert_nothing_remains();
}
