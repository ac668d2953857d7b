//! Tests how the demo supervises its replica processes when they fail to start, die or hang.

use crate::PROGRAM;
use outvote_testkit::{PATIENCE, Running, Stage, all_reach_each_other, kill, signal, until};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Less than replicas are given to end.
const AT_ONCE: Duration = Duration::from_secs(8);

fn demo(stage: &Stage) -> Running {
    Running::of(stage.command(&["demo", "--home", "net"]), stage, "net")
}

// Faults: F-P01
#[test]
#[ignore = "slow"]
fn a_replica_that_dies_during_a_rebuild_restarts_with_the_new_program_and_others_keep_running() {
    let stage = Stage::new(PROGRAM);
    let real = Path::new(PROGRAM);
    stage.testnet("net");
    // Another name for the program: a copy could not be started while a child of another test still
    // had it open.
    let built = tempfile::tempdir_in(real.parent().unwrap()).unwrap();
    let program = built.path().join("outvote");
    fs::hard_link(real, &program).unwrap();
    let mut command = Command::new(&program);
    command.args(["demo", "--home", "net"]).current_dir(stage.folder.path()).env_remove("OUTVOTE_HOME");
    let demo = Running::of(command, &stage, "net");
    let before = all_reach_each_other(&stage, "net");

    fs::remove_file(&program).unwrap();
    kill(&before[3]);
    demo.says(&["cannot start a replica", "trying again"]);
    fs::hard_link(real, &program).unwrap();
    let after = all_reach_each_other(&stage, "net");
    assert_ne!(before[3]["pid"], after[3]["pid"]);
    for id in 0..3 {
        assert_eq!(before[id]["pid"], after[id]["pid"], "replica {id} ran on");
    }
    // As the page asks for it. The log of this test is in the way, so the same replicas begin.
    fs::write(stage.path("net/.start-over"), "").unwrap();
    demo.says(&["The demo continues with its existing data"]);
    all_reach_each_other(&stage, "net");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_second_ctrl_c_does_not_wait_for_hanging_replicas() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let mut demo = demo(&stage);
    for replica in all_reach_each_other(&stage, "net") {
        signal(u32::try_from(replica["pid"].as_u64().unwrap()).unwrap(), "STOP");
    }
    signal(demo.child.id(), "INT");
    demo.says(&["stopping all replicas"]);
    signal(demo.child.id(), "INT");
    let ended = until("it ends at once", AT_ONCE, || demo.child.try_wait().unwrap());
    assert_eq!(ended.code(), Some(0));
}

/// The demo was killed after it had recorded the application in the first replica directory only.
#[test]
fn all_demo_replicas_run_the_application_of_the_first() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let note = |id: usize| stage.path(&format!("net/replica-{id}/config/application"));
    fs::write(note(0), "kv").unwrap();
    (1..4).for_each(|id| fs::remove_file(note(id)).unwrap());
    let _demo = demo(&stage);
    let last = until("the last one is told", PATIENCE, || fs::read_to_string(note(3)).ok());
    assert_eq!(last, "kv");
}
