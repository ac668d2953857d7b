//! End-to-end tests of crash-tolerant ("federated") mode: its status output, the failures that it
//! survives, and the fork that one liar can cause.

use crate::PROGRAM;
use outvote_testkit::{Demo, PATIENCE, Stage, is_last, kill, until};
use std::process::Stdio;

const BELIEVED: &str = "a replica that lies is believed";

// Faults: F-T08
#[test]
#[ignore = "slow"]
fn three_replicas_continue_when_one_fails() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "3"]);
    let trust = format!("3 replicas trust each other, 2 votes decide, 1 may be offline; {BELIEVED}");
    assert!(demo.done(&["status"]).out.contains(&trust));
    let status = demo.json(&["status"]);
    let told = ["mode", "n", "f", "quorum"].map(|field| status[field].to_string());
    assert_eq!(told, ["\"federated\"", "3", "0", "2"]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "send", "lobby", "all three are here"]);
    kill(&demo.some_leader());
    demo.done(&["chat", "send", "lobby", "two are enough"]);
    is_last(&demo, "two are enough");
    demo.all_are_there();
    let doctor = demo.run(&["doctor"]).out;
    assert!(doctor.contains(&format!("ok    trust: {trust}")), "{doctor}");
}

// The replicas accept both of the leader's conflicting proposals, and afterwards the evidence
// identifies the leader.
// Faults: F-T06
#[test]
#[ignore = "slow"]
fn one_lying_leader_splits_three_replicas() {
    // With the longest view timeout, a pause of this machine does not replace the liar early.
    let stage = Stage { variables: vec![("OUTVOTE_TIMEOUTS__VIEW_MS", "10000")], ..Stage::new(PROGRAM) };
    let demo = Demo::start_in(stage, &["--mode", "federated", "--replicas", "3"]);
    demo.done(&["chat", "register", "ada"]);
    let liar = demo.some_leader()["id"].to_string();
    let told = demo.done(&["traitor", &liar, "equivocate"]);
    assert!(told.err.contains(&format!("cannot outvote replica {liar}")), "{told:?}");
    let split = format!("Both were signed by replica {liar}, which the others trusted");
    // Whether it is agreed on does not matter: it gives the liar something to lie about.
    let talk = || {
        let mut send = demo.command(&["chat", "send", "lobby", "who is right?"]);
        send.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
    };
    let mut talking = talk();
    until("the histories have parted", PATIENCE, || {
        if talking.try_wait().unwrap().is_some() {
            talking = talk();
        }
        demo.run(&["status"]).out.contains(&split).then_some(())
    });
    talking.kill().unwrap();
    talking.wait().unwrap();
    let doctor = until("the doctor names the cure", PATIENCE, || {
        Some(demo.run(&["doctor"])).filter(|done| done.out.contains("to start over with four replicas"))
    });
    assert_eq!(doctor.code, 1, "{doctor:?}");
    // The pages of the two that were lied to differ: one lacks what was said, or has it in another
    // block.
    until("each has a history of its own", PATIENCE, || {
        let honest = (0..3).filter(|id| id.to_string() != liar);
        let pages: Vec<String> = honest.map(|id| lobby_at(demo.port + id)).collect();
        (pages[0] != pages[1]).then_some(())
    });
}

/// The lobby as this replica serves it to the web app.
fn lobby_at(port: u16) -> String {
    crate::door::get(port, "/api/v1/rooms/lobby/messages").1
}

// Faults: F-T08
#[test]
#[ignore = "slow"]
fn a_single_replica_runs_a_chat_with_receipts() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "send", "lobby", "alone", "--receipt", "alone.json"]);
    let verify = ["receipt", "verify", "alone.json", "--committee", "demo/committee.toml"];
    let verdict = demo.stage.run(&verify);
    assert!(verdict.code == 0 && verdict.out.contains("only if you trust every replica"), "{verdict:?}");
    assert!(demo.done(&["status"]).out.contains("1 replica decides alone, and is believed"));
    kill(&demo.some_leader());
    demo.all_are_there();
    demo.done(&["chat", "send", "lobby", "and back"]);
    is_last(&demo, "and back");
}
