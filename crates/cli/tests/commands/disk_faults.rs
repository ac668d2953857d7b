//! Tests disk I/O errors: the replica exits with the cause and a fix, the others continue, and no
//! data is lost.

use crate::PROGRAM;
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, can_trace, chat_goes_on, ended, until,
};
use std::process::Command;

/// The flush, counted in each thread, from which on all fail: late enough that the start succeeds.
const FIRST_FAILURE: usize = 15;
/// The write from which on all fail, likewise.
const FIRST_FULL_WRITE: usize = 40;
/// So many messages surely take more flushes than that.
const MESSAGES_MAX: usize = 200;

/// A replica whose system calls fail as `inject` says. They are logged to `calls.txt` in its
/// directory.
pub(crate) fn start_traced(stage: &Stage, home: &str, inject: &str) -> Running {
    let mut traced = Command::new("strace");
    let calls = inject.split(':').next().unwrap();
    let trace = format!("trace={calls}");
    let inject = format!("inject={inject}");
    traced.args(["-f", "-qq", "-o", &format!("{home}/calls.txt"), "-e", &trace, "-e", &inject]);
    traced.arg(PROGRAM).args(["start", "--with-parent", "--home", home]);
    traced.current_dir(stage.folder.path()).env_remove("OUTVOTE_HOME");
    let replica = Running::of(traced, stage, home);
    replica.says(&["serves http://"]);
    replica
}

/// Three replicas that are well.
fn three_others(stage: &Stage) -> Vec<Running> {
    stage.testnet("net");
    (0..3).map(|id| Running::start(stage, &format!("net/replica-{id}"))).collect()
}

fn open_lobby(stage: &Stage) {
    chat_goes_on(stage, "net", "ada");
    for arguments in [&["chat", "create", "lobby", "--public"][..], &["chat", "join", "lobby"]] {
        assert_eq!(stage.run(&[arguments, &["--home", "net"]].concat()).code, 0);
    }
}

fn send(stage: &Stage, number: usize) {
    let done = stage.run(&["chat", "send", "lobby", &format!("message {number}"), "--home", "net"]);
    assert_eq!(done.code, 0, "the others go on: {done:?}");
}

/// The last replica's disk fails permanently, and the replica exits immediately with a suggested
/// fix. Once the disk works again, the replica returns, votes and has all data.
fn fails_and_comes_back(inject: &str, words: &[&str]) {
    let stage = Stage::new(PROGRAM);
    let _others = three_others(&stage);
    let mut ill = start_traced(&stage, "net/replica-3", inject);
    open_lobby(&stage);
    let mut sent = 0;
    while ill.child.try_wait().unwrap().is_none() {
        send(&stage, sent);
        sent += 1;
        assert!(sent < MESSAGES_MAX, "its disk fails and nobody notices: {}", ill.said());
    }
    let ended = until("it has ended", PATIENCE, || ill.child.try_wait().unwrap());
    assert_eq!(ended.code(), Some(1));
    let said = ill.said();
    let last = said.lines().last().unwrap();
    for word in words {
        assert!(last.contains(word), "{word}: {said}");
    }
    let _well = Running::start(&stage, "net/replica-3");
    let replicas = all_reach_each_other(&stage, "net");
    assert_eq!(replicas[3]["observer"], false, "its promises were kept");
    let history = stage.json(&["chat", "history", "lobby", "--limit", "500", "--home", "net"]);
    assert_eq!(history["messages"].as_array().unwrap().len(), sent);
}

// Faults: F-S01
// D20: a flush is never retried, because a second one may report success for data that the system
// has discarded.
#[test]
#[ignore = "slow"]
fn a_replica_whose_fsync_fails_exits_with_a_fix_and_restarts_without_data_loss() {
    if !can_trace("a_replica_whose_fsync_fails_exits_with_a_fix_and_restarts_without_data_loss") {
        return;
    }
    let inject = format!("fsync,fdatasync:error=EIO:when={FIRST_FAILURE}+");
    fails_and_comes_back(&inject, &["replica-3/data", "Input/output error", "check the disk", "start again"]);
}

// Faults: F-S02
// D20: a partial write counts as a failed write.
#[test]
#[ignore = "slow"]
fn a_replica_whose_disk_fills_up_exits_with_a_fix_and_restarts_once_there_is_space() {
    if !can_trace("a_replica_whose_disk_fills_up_exits_with_a_fix_and_restarts_once_there_is_space") {
        return;
    }
    let inject = format!("pwrite64:error=ENOSPC:when={FIRST_FULL_WRITE}+");
    fails_and_comes_back(&inject, &["replica-3/data", "the disk is full", "free some space", "start again"]);
}

// Faults: F-S03
#[test]
#[ignore = "slow"]
fn interrupted_writes_and_syncs_are_retried() {
    if !can_trace("interrupted_writes_and_syncs_are_retried") {
        return;
    }
    let stage = Stage::new(PROGRAM);
    let _others = three_others(&stage);
    let mut disturbed =
        start_traced(&stage, "net/replica-3", "pwrite64,fsync,fdatasync:error=EINTR:when=2+3");
    open_lobby(&stage);
    (0..10).for_each(|number| send(&stage, number));
    let replicas = all_reach_each_other(&stage, "net");
    assert_eq!(replicas[3]["observer"], false);
    assert!(disturbed.child.try_wait().unwrap().is_none(), "it has ended: {}", disturbed.said());
}

// D28: the operator wants to know why the replica on that disk does nothing.
#[test]
#[ignore = "slow"]
fn doctor_reports_a_hanging_disk_without_hanging_itself() {
    if !can_trace("doctor_reports_a_hanging_disk_without_hanging_itself") {
        return;
    }
    let stage = Stage::with_testnet(PROGRAM, "net");
    let mut traced = Command::new("strace");
    // For longer than it waits. A process ends no earlier than its delayed call.
    let inject = "inject=fdatasync:delay_enter=12000000";
    traced.args(["-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", inject]);
    traced.arg(PROGRAM).args(["doctor", "--home", "net/replica-3"]);
    let done = ended(traced.current_dir(stage.folder.path()).env_remove("OUTVOTE_HOME").output().unwrap());
    assert!(done.out.contains("FAIL  replica-3: disk: the disk is hung"), "{done:?}");
}
