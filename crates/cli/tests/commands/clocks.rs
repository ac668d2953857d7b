//! Tests replica processes whose wall clocks are shifted.

use crate::PROGRAM;
use crate::door::get;
use crate::gather::{Machine, token_on};
use outvote_node::joining::{JoinToken, TokenKind};
use outvote_testkit::{
    PATIENCE, Running, Stage, cannot_be_done_here, chat_goes_on, clock_library, ended, free_ports, until,
    wait_for_quorum,
};
use outvote_util::clock::{DAY_US, now_us};
use serde_json::Value;
use std::fs;
use std::path::Path;

/// A replica of the network whose clock is off by so much, as `-60s`.
fn start_off(stage: &Stage, id: usize, library: &Path, offset: &str) -> Running {
    let home = format!("net/replica-{id}");
    let mut command = stage.command(&["start", "--with-parent", "--home", &home]);
    command.env("LD_PRELOAD", library).env("FAKETIME", offset).env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    Running::of(command, stage, &home)
}

fn start(stage: &Stage, id: usize) -> Running {
    Running::start(stage, &format!("net/replica-{id}"))
}

/// Waits until the command says all of this at once: on a busy machine any replica may answer later
/// than the command waits.
fn says(stage: &Stage, command: &str, all: &[&str]) {
    until(&all.join(" ... "), PATIENCE, || {
        let said = stage.run(&[command, "--home", "net"]).out;
        all.iter().all(|words| said.contains(words)).then_some(())
    });
}

#[test]
#[ignore = "slow"]
fn a_clock_that_is_a_minute_slow_is_reported_and_counted_as_a_lost_vote() {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("a_clock_that_is_a_minute_slow_is_named", "libfaketime");
    };
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let mut others: Vec<Running> = [0, 1, 3].map(|id| start(&stage, id)).into();
    let _slow = start_off(&stage, 2, &library, "-60s");
    let named = "60 s behind the other replicas' clocks";
    let wrong = format!("FAIL  replica 2: clock: the clock is {named}");
    says(&stage, "doctor", &["clocks: the clocks of replicas 0, 1 and 3 agree", &wrong]);
    says(&stage, "status", &[&format!("replica 2: its clock is {named}")]);
    // Each machine's own page says the same, and so does that of the slow one.
    for id in [0, 2] {
        until("the page knows", PATIENCE, || {
            let report = get(port + id, "/status").1;
            let report: Value = serde_json::from_str(&report).ok()?;
            let wrong = |entry: &Value| entry["clock_wrong"] == true;
            let wrong: Vec<bool> = report["replicas"].as_array()?.iter().map(wrong).collect();
            (wrong == [false, false, true, false]).then_some(())
        });
        let figures = [
            "outvote_replica_clock_wrong{replica=\"2\"} 1",
            "outvote_replica_clock_ahead_seconds{replica=\"2\"} -",
        ];
        until("the metrics say it", PATIENCE, || {
            let metrics = get(port + id, "/metrics").1;
            figures.iter().all(|figure| metrics.contains(figure)).then_some(())
        });
    }
    // It cannot stand in for an offline replica.
    drop(others.pop());
    let few = "only 2 of 4 replicas respond and have a correct clock, but 3 are needed";
    says(&stage, "status", &[&format!("{few}, so no writes can be committed")]);
    says(&stage, "doctor", &[few]);
}

// W3
#[test]
#[ignore = "slow"]
fn timestamps_in_the_future_are_explained() {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("timestamps_in_the_future_are_explained", "libfaketime");
    };
    let stage = Stage::with_testnet(PROGRAM, "net");
    let ahead: Vec<Running> = (0..4).map(|id| start_off(&stage, id, &library, "+400d")).collect();
    wait_for_quorum(&stage, "net");
    for words in
        [&["register", "ada"][..], &["create", "lobby", "--public"], &["send", "lobby", "from next year"]]
    {
        stage.done(&[&["chat"], words, &["--home", "net"]].concat());
    }
    drop(ahead);
    let running: Vec<Running> = (0..4).map(|id| start(&stage, id)).collect();
    says(&stage, "status", &["new blocks are dated 20"]);
    let agree = "clocks: the clocks of replicas 0, 1, 2 and 3 agree";
    says(&stage, "doctor", &["FAIL  dates: new blocks are dated 20", agree]);
    running[0].says(&["WARN", "a timestamp in the future"]);
    let history = stage.done(&["chat", "history", "lobby", "--home", "net"]).err;
    assert!(history.contains("some messages are dated in the future"), "{history}");
}

// W8
#[test]
#[ignore = "slow"]
fn a_single_replica_ignores_a_jump_of_its_clock_until_the_owner_confirms_it() {
    const HOME: &str = "net/replica-0";
    let Some(library) = clock_library() else {
        return cannot_be_done_here("a_single_replica_ignores_a_jump_of_its_clock", "libfaketime");
    };
    let stage = Stage::new(PROGRAM);
    stage.json(&[
        "testnet",
        "-o",
        "net",
        "--mode",
        "federated",
        "-n",
        "1",
        "--starting-port",
        &free_ports().to_string(),
    ]);
    let set_clock = |offset: &str| {
        fs::write(stage.path("draft"), offset)
            .and_then(|()| fs::rename(stage.path("draft"), stage.path("clock")))
            .unwrap();
    };
    let start = || {
        let mut command = stage.command(&["start", "--with-parent", "--home", HOME]);
        command.env("LD_PRELOAD", &library).env("FAKETIME_TIMESTAMP_FILE", stage.path("clock"));
        command.env("FAKETIME_NO_CACHE", "1").env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        Running::of(command, &stage, HOME)
    };
    let days_ahead_of_next_message = || {
        stage.json(&["chat", "send", "lobby", "hello", "--home", HOME]);
        let history = stage.json(&["chat", "history", "lobby", "--limit", "1", "--home", HOME]);
        (history["messages"][0]["time_us"].as_u64().unwrap() + DAY_US / 2 - now_us()) / DAY_US
    };
    set_clock("+0");
    let replica = start();
    chat_goes_on(&stage, HOME, "ada");
    set_clock("+400d");
    assert_eq!(days_ahead_of_next_message(), 0);
    replica.says(&["ERROR", "has jumped 400 days ahead"]);
    replica.stop();
    let replica = start();
    says(&stage, "doctor", &["FAIL  replica-0: clock", "data/accept-clock"]);
    wait_for_quorum(&stage, "net");
    assert_eq!(days_ahead_of_next_message(), 0);
    fs::write(stage.path(HOME).join("data/accept-clock"), "").unwrap();
    replica.says(&["follows the machine's clock again"]);
    assert_eq!(days_ahead_of_next_message(), 400);
}

/// Checks that `token` is of no use to a machine whose clock is five hours behind.
pub(crate) fn check_that_gather_compares_the_clocks(stage: &Stage, token: &str) {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("check_that_gather_compares_the_clocks", "libfaketime");
    };
    let mut command =
        stage.command(&Machine::new(stage, "slow").arguments(&[token, "--expect", "0123456789ab"]));
    command.env("LD_PRELOAD", library).env("FAKETIME", "-310m").env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    let done = ended(command.output().unwrap());
    assert!(done.code == 1 && done.err.contains("the inviter's clock is 5 hours ahead"), "{done:?}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_machine_does_not_join_an_inviter_whose_clock_differs() {
    let stage = Stage::new(PROGRAM);
    let inviter = Machine::new(&stage, "ada").gather(&[]);
    check_that_gather_compares_the_clocks(&stage, &token_on(&inviter));
    assert!(!stage.path("slow").exists());
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn gather_warns_if_the_inviter_does_not_report_its_time() {
    let stage = Stage::new(PROGRAM);
    let inviter = Machine::new(&stage, "ada").gather(&[]);
    // Like the meeting of an earlier release, a replica does not know a meeting's request for the
    // time.
    let token = JoinToken { kind: TokenKind::Meeting, ..JoinToken::parse(&token_on(&inviter)).unwrap() };
    let done = stage.run(&Machine::new(&stage, "ben").arguments(&[&token.to_text(), "--timeout", "1"]));
    assert_eq!(done.err.matches("warning: the clocks were not compared").count(), 1, "{done:?}");
}
