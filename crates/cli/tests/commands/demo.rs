//! End-to-end tests of the demo's four processes: chatting, a killed leader, a liar and a restart.

use crate::PROGRAM;
use outvote_testkit::{Demo, PATIENCE, Stage, all_reach_each_other, history, kill, signal, until, until_is};
use serde_json::Value;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;

fn send(demo: &Demo, text: &str, more: &[&str]) {
    demo.done(&[&["chat", "send", "lobby", text], more].concat());
}

/// Every hexadecimal digest of the receipt, changed one at a time, is noticed.
fn tampering_is_noticed(stage: &Stage, receipt: &Path) {
    let text = fs::read_to_string(receipt).unwrap();
    let verify = |path: &str| stage.run(&["receipt", "verify", path, "--committee", "demo/committee.toml"]);
    let good = stage.json(&["receipt", "verify", "receipt.json", "--committee", "demo/committee.toml"]);
    assert_eq!(good["valid"], true);
    assert_eq!(good["message"]["text"], "first");
    let is_digit = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
    let starts: Vec<usize> = text
        .match_indices('"')
        .map(|(at, _)| at + 1)
        .filter(|at| text.as_bytes()[*at..].iter().take_while(|byte| is_digit(**byte)).count() >= 64)
        .collect();
    assert!(starts.len() > 10, "a receipt holds many digests");
    for at in starts {
        let mut bytes = text.clone().into_bytes();
        bytes[at] = if bytes[at] == b'0' { b'1' } else { b'0' };
        fs::write(stage.path("bad.json"), bytes).unwrap();
        let done = verify("bad.json");
        assert_eq!(done.code, 1, "the digit at {at} was changed: {done:?}");
    }
    fs::write(stage.path("bad.json"), "{}").unwrap();
    assert_eq!(verify("bad.json").code, 1);
}

// Faults: F-P01, F-P02
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn the_demo_keeps_working_through_a_leader_crash_a_liar_and_a_restart() {
    let mut demo = Demo::start(PROGRAM, &[]);
    demo.register(&["ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    a_second_one_leaves_it_alone(&demo);
    it_knows_the_keys_of_no_other_application(&demo);
    let greeting = || fs::read_to_string(demo.stage.path("demo.log")).unwrap();
    let is_there = || greeting().contains("after `export OUTVOTE_HOME=/").then_some(());
    until("the greeting says how the commands find this folder", PATIENCE, is_there);
    send(&demo, "first", &["--receipt", "receipt.json"]);
    tampering_is_noticed(&demo.stage, &demo.stage.path("receipt.json"));

    let refused = demo.run(&["chat", "send", "no-such-room", "x"]);
    assert_eq!(refused.code, 3, "{refused:?}");
    assert!(refused.err.contains("the room \"no-such-room\" does not exist or is private"), "{refused:?}");

    let dead = demo.some_leader();
    kill(&dead);
    send(&demo, "second", &[]);
    // The dead one is started again, and still leads its old view in name until reports are
    // renewed.
    until("another one leads", PATIENCE, || {
        demo.leader().filter(|leader| leader["view"].as_u64() > dead["view"].as_u64())
    });
    until_is(&["first", "second"], || history(&demo, "lobby"));

    assert_eq!(demo.stop(), Some(0), "Ctrl-C is a clean end");
    // Somebody wanted it to begin again, and nobody heeded that: this chat is kept.
    fs::write(demo.stage.path("demo/.start-over"), "").unwrap();
    demo.start_again();
    until_is(&["first", "second"], || history(&demo, "lobby"));

    a_liar_is_convicted_and_follows_from_then_on(&mut demo);
    an_import_is_done_once(&demo);
    assert_eq!(demo.stop(), Some(0));
}

/// Storing a value in a chat is rejected, and leaves no key behind that could pass for a chat
/// user's.
fn it_knows_the_keys_of_no_other_application(demo: &Demo) {
    let key = demo.stage.path("demo/client/identities/kv.key");
    let refused = demo.run(&["kv", "put", "a", "b"]);
    assert!(refused.code == 1 && refused.err.contains("--app kv"), "{refused:?}");
    assert!(!key.exists());
}

/// Starting another demo in the same directory, on any ports, does not move the running one.
fn a_second_one_leaves_it_alone(demo: &Demo) {
    let file = || fs::read(demo.stage.path("demo/committee.toml")).unwrap();
    let before = file();
    let second = demo.run(&["demo", "--port", "5000"]);
    assert!(second.code == 1 && second.err.contains("a demo is already running in demo"), "{second:?}");
    assert_eq!(file(), before);
}

// Faults: F-O09
#[test]
#[ignore = "slow"]
fn a_demo_whose_port_is_taken_reports_it_and_suggests_another() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let before = fs::read(stage.path("net/committee.toml")).unwrap();
    for taken in [port + 1, port + 102] {
        let _held = TcpListener::bind((Ipv4Addr::LOCALHOST, taken)).unwrap();
        let done = stage.run(&["demo", "--home", "net"]);
        assert!(done.code == 1 && done.out.is_empty(), "{done:?}");
        let words = format!("port {taken} is already in use");
        assert!(done.err.contains(&words) && done.err.contains("--port "), "{done:?}");
    }
    assert_eq!(fs::read(stage.path("net/committee.toml")).unwrap(), before);
}

/// A proof names it; told to keep to the rules again, it is shown votes that its disk knows nothing
/// of, and never votes again.
fn a_liar_is_convicted_and_follows_from_then_on(demo: &mut Demo) {
    let accused = demo.some_leader()["id"].clone();
    let liar = accused.to_string();
    demo.done(&["traitor", &liar, "equivocate"]);
    for count in 0..5 {
        send(demo, &format!("m{count}"), &[]);
    }
    // On a busy machine another one may lead by now: then it votes for two things, and more is said
    // before somebody has seen both.
    until("somebody holds a proof", PATIENCE, || {
        let is_caught = demo.evidence().iter().any(|entry| entry["accused"] == accused);
        if !is_caught {
            send(demo, "and more", &[]);
        }
        is_caught.then_some(())
    });
    demo.proof_holds_against(&accused);

    make_honest_with_the_same_keys(demo, &accused);
    let entry = |all: Vec<Value>| all.into_iter().find(|one| one["id"] == accused);
    let observer = || {
        let own = demo.replicas().and_then(entry)?;
        (own["observer"] == true && own["behaviour"] == "honest").then_some(own)
    };
    let repentant = until("it may follow only, and keeps to the rules", PATIENCE, observer);
    // On a busy machine it may answer one of these commands later than that waits.
    let is_shown = || demo.done(&["status"]).out.contains("observer").then_some(());
    until("people see it, too", PATIENCE, is_shown);
    let advice = format!("Because it has lied, replace it with `outvote traitor {liar} honest`");
    let is_advised = || demo.done(&["status"]).out.contains(&advice).then_some(());
    until("the status advises replacing the liar", PATIENCE, is_advised);
    let words = ": the replica follows the log, but can never vote with this key again";
    let doctor = || {
        Some(demo.run(&["doctor"]))
            .filter(|doctor| doctor.out.lines().any(|line| line.contains(&format!("replica {liar}{words}"))))
    };
    assert_eq!(until("the doctor names it", PATIENCE, doctor).code, 1);
    it_follows(demo, &accused);
    // D18: not even a restart gives its vote back.
    kill(&repentant);
    let is_new = |one: &Value| one["pid"] != repentant["pid"];
    until("it is an observer after its restart", PATIENCE, || observer().filter(is_new));
    it_follows(demo, &accused);
    its_vote_is_missed(demo, &accused);
}

/// Uses the library, because `outvote traitor` would have the demo replace the replica.
fn make_honest_with_the_same_keys(demo: &Demo, liar: &Value) {
    let liar = outvote::committee::ReplicaId(u16::try_from(liar.as_u64().unwrap()).unwrap());
    let file = outvote::read_committee(demo.stage.path("demo/committee.toml")).unwrap();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let client = runtime.block_on(outvote::Client::builder(file).connect()).unwrap();
    until("the client has reached the liar", PATIENCE, || {
        let connections = runtime.block_on(client.connections()).unwrap();
        connections.iter().any(|state| state.replica == liar && state.up).then_some(())
    });
    runtime.block_on(client.set_behaviour(liar, "honest")).unwrap();
}

/// What is said stands at the observer, too.
fn it_follows(demo: &Demo, observer: &Value) {
    send(demo, "while it follows", &[]);
    until("it holds what the others hold", PATIENCE, || {
        let all = demo.replicas()?;
        let most = all.iter().filter_map(|one| one["executed"].as_u64()).max()?;
        let own = all.iter().find(|one| one["id"] == *observer)?;
        let peer = all.iter().find(|one| one["id"] != *observer)?;
        let is_level =
            own["executed"].as_u64() == Some(most) && own["state_digest_at"].as_u64() == Some(most);
        (is_level && own["state_digest"] == peer["state_digest"]).then_some(())
    });
}

/// With one of the three others frozen there is no quorum, and the observer makes none: what is
/// sent is neither agreed nor rejected, and is agreed once when there is one again.
fn its_vote_is_missed(demo: &Demo, observer: &Value) {
    let all = all_reach_each_other(&demo.stage, "demo");
    let leader = demo.some_leader();
    let frozen = all.iter().find(|one| one["id"] != *observer && one["id"] != leader["id"]).unwrap();
    let pid = u32::try_from(frozen["pid"].as_u64().unwrap()).unwrap();
    signal(pid, "STOP");
    let sent = demo.run(&["chat", "send", "lobby", "waits for a quorum"]);
    signal(pid, "CONT");
    assert_eq!(sent.code, 4, "agreed with an observer's vote, or given up: {sent:?}");
    assert!(sent.out.is_empty() && sent.err.contains("still pending"), "{sent:?}");
    demo.all_are_there();
    let until_said = |text: &str| {
        let has_text = |said: &Vec<String>| said.iter().any(|other| other == text);
        until(text, PATIENCE, || Some(history(demo, "lobby")).filter(has_text))
    };
    until_said("waits for a quorum");
    send(demo, "and again there is one", &[]);
    // Whoever shows this one shows all that came before it.
    let said = until_said("and again there is one");
    let stands = said.iter().filter(|text| *text == "waits for a quorum").count();
    assert_eq!(stands, 1, "sent once, it stands once");
}

fn an_import_is_done_once(demo: &Demo) {
    let log =
        "[10:00] <ada> another ada\n[10:01] <ben> hi\nnonsense\n[10:02] <cy> \u{fc}ber\n[10:03] <ben> bye\n";
    fs::write(demo.stage.path("a.log"), log).unwrap();
    let arguments = ["chat", "import", "a.log", "--room", "logs", "--public", "--skip-unreadable"];
    let report = demo.json(&arguments);
    // Ada's own words stand under her own name, as everybody's do, in the file's order.
    assert_eq!((report["messages"].as_u64(), report["posted"].as_u64()), (Some(4), Some(4)), "{report}");
    assert_eq!(report["skipped_lines"], 1);
    let all = ["[log 10:00] another ada", "[log 10:01] hi", "[log 10:02] \u{fc}ber", "[log 10:03] bye"];
    until_is(&all, || history(demo, "logs"));
    let again = demo.json(&arguments);
    assert_eq!(
        (&again["posted"], &again["already_there"]),
        (&0.into(), &4.into()),
        "it adds nothing: {again}"
    );
}

/// No other could be made in its place: so it is not deleted.
fn a_demonstration_with_a_strangers_file_goes_on(demo: &Demo) {
    let diary = demo.stage.path("demo/diary.txt");
    fs::write(&diary, "mine").unwrap();
    fs::write(demo.stage.path("demo/.start-over"), "").unwrap();
    let said = || fs::read_to_string(demo.stage.path("demo.log")).unwrap();
    until("it says why", PATIENCE, || said().contains("continues with its existing data").then_some(()));
    demo.all_are_there();
    until_is(&["gone soon"], || history(demo, "lobby"));
    assert_eq!(fs::read(&diary).unwrap(), b"mine");
    fs::remove_file(diary).unwrap();
}

/// A demo halts after losing two votes, and a visitor has no terminal. A button in the web app
/// therefore lets an owner of the Lobby reset it.
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_demo_can_be_reset_in_place() {
    let mut demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    // In its first second a demonstration may have none.
    demo.done(&["chat", "create", "lobby", "--public"]);
    send(&demo, "gone soon", &[]);
    a_demonstration_with_a_strangers_file_goes_on(&demo);
    let cluster = || demo.json(&["status"])["cluster"].clone();
    let before = cluster();
    until("the replica that is asked knows the Lobby", PATIENCE, || {
        crate::door::get(demo.port, "/api/v1/rooms/lobby/messages").1.contains("gone soon").then_some(())
    });
    let mut page = TcpStream::connect((Ipv4Addr::LOCALHOST, demo.port)).unwrap();
    let request = "POST /api/v1/start-over HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\
                Connection: close\r\n\r\n{}";
    page.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    page.read_to_string(&mut answer).unwrap();
    assert!(answer.starts_with("HTTP/1.1 403"), "{answer}");
    assert!(answer.contains("only an owner of the Lobby may start over: ada"), "{answer}");
    // What the replica does for her.
    fs::write(demo.stage.path("demo/.start-over"), "").unwrap();
    until("another cluster runs there", PATIENCE, || {
        let now = demo.run(&["status", "--output", "json"]);
        let now: Value = serde_json::from_str(&now.out).ok()?;
        let is_there = now["cluster"].is_string() && now["cluster"] != before;
        let all = now["replicas"].as_array()?.iter().all(|one| one["reachable"] == true);
        (is_there && all).then_some(())
    });
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    send(&demo, "a new beginning", &[]);
    until_is(&["a new beginning"], || history(&demo, "lobby"));
    assert_eq!(demo.stop(), Some(0));
}
