//! Tests setting up a cluster without sharing private keys: four operators each create a replica
//! directory, and all install the same committee file.

use crate::PROGRAM;
use outvote_chat::NEWEST_RULES;
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, free_ports, until, until_is, wait_for_quorum,
};
use serde_json::Value;
use std::fs;

pub(crate) const PEOPLE: [&str; 4] = ["ada", "ben", "cy", "dee"];

/// What each of them does alone, and sends to the others. Half of them send a line, half a file.
pub(crate) fn public_parts(stage: &Stage, port: u16) -> Vec<String> {
    let part = |(name, id): (&str, u16)| {
        let address = format!("127.0.0.1:{}", port + 100 + id);
        let http = format!("127.0.0.1:{}", port + id);
        let arguments = ["init", "--home", name, "--address", &address, "--http", &http];
        if id % 2 == 0 {
            let done = stage.run(&arguments);
            assert_eq!(done.code, 0, "{done:?}");
            return done.out.trim().to_string();
        }
        let file = format!("{name}.json");
        fs::write(stage.path(&file), stage.json(&arguments).to_string()).unwrap();
        file
    };
    PEOPLE.into_iter().zip(0..).map(part).collect()
}

/// One of them makes the file, and everybody checks and installs it.
pub(crate) fn agree_on_a_committee(stage: &Stage, parts: &[String]) {
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    let made = stage.json(&[&["committee", "create", "-o", "committee.toml"], parts.as_slice()].concat());
    assert_eq!(made["members"], 4);
    let cluster = made["cluster"].as_str().unwrap();
    let file = fs::read_to_string(stage.path("committee.toml")).unwrap();
    assert!(file.contains(cluster), "members compare the name that was printed with the file's");
    for name in PEOPLE {
        fs::write(stage.path(name).join("config/committee.toml"), &file).unwrap();
        let done = stage.run(&["config", "check", "--home", name]);
        assert_eq!(done.code, 0, "{done:?}");
    }
}

pub(crate) fn done(stage: &Stage, arguments: &[&str]) -> String {
    let done = stage.run(arguments);
    assert_eq!(done.code, 0, "{arguments:?}: {done:?}");
    done.out
}

pub(crate) fn texts(stage: &Stage, room: &str, home: &str) -> Vec<String> {
    let found = stage.json(&["chat", "history", room, "--home", home]);
    let messages = found["messages"].as_array().unwrap();
    messages.iter().map(|message| message["text"].as_str().unwrap().to_string()).collect()
}

/// What `kill` needs stands in the table, at the replica whose process it is.
fn the_table_names_each_process(stage: &Stage, running: &[Running]) {
    // On a busy machine one of them may answer later than `status` waits.
    let table = until("nobody is away", PATIENCE, || {
        Some(done(stage, &["status", "--home", "ada"])).filter(|table| !table.contains(" offline "))
    });
    assert!(table.contains("pid"), "{table}");
    for (id, replica) in running.iter().enumerate() {
        let id = id.to_string();
        let pid = replica.child.id().to_string();
        let row = table.lines().find(|line| line.split_whitespace().next() == Some(id.as_str())).unwrap();
        assert_eq!(row.split_whitespace().nth(2), Some(pid.as_str()), "{table}");
    }
}

/// Nobody's page has to be reached for that.
fn the_doctor_compares_all_clocks(stage: &Stage) {
    let all = ["4 of 4 replicas respond", "clocks: the clocks of replicas 0, 1, 2 and 3 agree"];
    until("all four answer the doctor, and in time", PATIENCE, || {
        let said = stage.run(&["doctor", "--home", "dee"]).out;
        all.iter().all(|words| said.contains(words)).then_some(())
    });
}

/// The dialled address and the listening address differ, because a machine behind a router does not
/// own its public address.
#[test]
fn a_member_advertises_its_public_address_and_listens_on_a_local_one() {
    let stage = Stage::new(PROGRAM);
    let mut parts = Vec::new();
    for (name, address, listens) in [
        ("ada", "ada.example.org:4100", "[::]:4100"),
        ("ben", "192.0.2.7:4200", "0.0.0.0:4200"),
        ("cy", "[2001:db8::7]:4300", "[::]:4300"),
        ("dee", "localhost:4400", "127.0.0.1:4400"),
    ] {
        let part = stage.json(&["init", "--home", name, "--address", address]);
        assert_eq!(part["address"], address);
        let config = stage.json(&["config", "show", "--home", name]);
        assert_eq!(config["network"]["listen"], listens);
        fs::write(stage.path(&format!("{name}.json")), part.to_string()).unwrap();
        parts.push(format!("{name}.json"));
    }
    agree_on_a_committee(&stage, &parts);
    let file = fs::read_to_string(stage.path("committee.toml")).unwrap();
    let pages: Vec<&str> = file.lines().filter(|line| line.starts_with("http = ")).collect();
    assert_eq!(pages, ["http = \"127.0.0.1:4000\""], "what its own machine alone opens is nobody else's");

    let own = ["init", "--home", "eve", "--address", "192.0.2.9:80", "--listen", "10.0.0.9:4100"];
    stage.json(&own);
    assert_eq!(stage.json(&["config", "show", "--home", "eve"])["network"]["listen"], "10.0.0.9:4100");
    for bad in ["0.0.0.0:4100", "[::]:4100", "192.0.2.7", "192.0.2:4100", "ada.org:0", ":4100", "a b:4100"] {
        let done = stage.run(&["init", "--home", "nobody", "--address", bad]);
        assert!(done.code == 2 && done.err.contains("--address"), "{bad}: {done:?}");
        assert!(!stage.path("nobody").exists());
    }
}

#[test]
#[ignore = "slow"]
fn four_separately_created_replicas_form_a_chat_cluster_with_receipts() {
    let stage = Stage::new(PROGRAM);
    let parts = public_parts(&stage, free_ports());
    agree_on_a_committee(&stage, &parts);
    let mut running: Vec<Running> = PEOPLE.iter().map(|name| Running::start(&stage, name)).collect();
    all_reach_each_other(&stage, "dee");
    the_table_names_each_process(&stage, &running);
    the_doctor_compares_all_clocks(&stage);

    done(&stage, &["chat", "register", "ada", "--home", "ada"]);
    done(&stage, &["chat", "create", "lobby", "--public", "--home", "ada"]);
    done(&stage, &["chat", "send", "lobby", "hello", "--home", "ada", "--receipt", "proof.json"]);
    done(&stage, &["chat", "register", "ben", "--home", "ben"]);
    done(&stage, &["chat", "send", "lobby", "hello ada", "--home", "ben"]);
    for name in PEOPLE {
        until_is(&["hello", "hello ada"], || texts(&stage, "lobby", name));
    }

    let verify = |file| stage.json(&["receipt", "verify", file, "--committee", "cy/config/committee.toml"]);
    let verdict = verify("proof.json");
    assert_eq!((&verdict["valid"], &verdict["message"]["text"]), (&Value::Bool(true), &"hello".into()));

    // One of four replicas may stop, and an offline replica has no process to show.
    drop(running.remove(0));
    done(&stage, &["chat", "send", "lobby", "who is missing?", "--home", "ben"]);
    let table = done(&stage, &["status", "--home", "cy"]);
    let row = table.lines().find(|line| line.starts_with("0 ")).unwrap();
    assert_eq!(row.split_whitespace().take(3).collect::<Vec<_>>(), ["0", "offline", "-"], "{table}");
    // They are no demonstration: nobody can make one of them lie.
    let refused = stage.run(&["traitor", "1", "mute", "--home", "ben"]);
    assert!(refused.code == 2 && refused.err.contains("demo"), "{refused:?}");
}

// G1, G6
#[test]
#[ignore = "slow"]
fn a_chat_has_the_newest_rules_although_one_of_four_replicas_is_offline_from_the_start() {
    let stage = Stage::new(PROGRAM);
    agree_on_a_committee(&stage, &public_parts(&stage, free_ports()));
    let _running: Vec<Running> = PEOPLE[..3].iter().map(|name| Running::start(&stage, name)).collect();
    wait_for_quorum(&stage, "ada");
    let rooms = stage.done(&["chat", "rooms", "--home", "ada"]).out;
    assert!(rooms.starts_with("lobby "), "{rooms}");
    for words in ["register ada", "send lobby hello", "react lobby 0 👍", "create plans", "invite plans"] {
        let words = ["chat"].into_iter().chain(words.split(' ')).chain(["--home", "ada"]);
        stage.done(&words.collect::<Vec<_>>());
    }
}

// G1
#[test]
fn a_committee_starts_with_the_newest_rules_that_every_identity_file_supports() {
    let stage = Stage::new(PROGRAM);
    let mut parts = public_parts(&stage, free_ports());
    let create = |file: &str, parts: &[String], more: &[&str]| {
        let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
        let ended = stage.run(&[&["committee", "create", "-o", file], &parts[..], more].concat());
        let text = fs::read_to_string(stage.path(file)).unwrap_or_default();
        (text.lines().find_map(|line| line.strip_prefix("rules = ")?.parse::<u16>().ok()), ended)
    };
    let (rules, ended) = create("newest.toml", &parts, &[]);
    assert_eq!((rules, ended.err.as_str()), (Some(NEWEST_RULES), ""));
    assert_eq!(create("chosen.toml", &parts, &["--rules", "3"]).0, Some(3));
    let line = parts[2].rsplit_once("@rules=").unwrap().0.to_string();
    parts[2] = format!("{line}@cy@rules=2");
    assert_eq!(create("known.toml", &parts, &[]).0, Some(2));
    let (_, ended) = create("too-new.toml", &parts, &["--rules", "3"]);
    assert!(ended.code == 2 && ended.err.contains("at most 2"), "{ended:?}");
    parts[2].clone_from(&line);
    assert!(create("cut.toml", &parts, &[]).1.err.contains("its end is missing"));
    for bad in ["", "0", "four", "70000"] {
        parts[2] = format!("{line}@rules={bad}");
        assert_eq!(create("bad.toml", &parts, &[]).1.code, 2, "{bad}");
    }
}

/// An operator created the file twice, and one member has the other version. Its keys and address
/// are in both.
#[test]
fn a_committee_file_mismatch_is_reported_as_such_instead_of_as_a_firewall() {
    let stage = Stage::new(PROGRAM);
    let parts = public_parts(&stage, free_ports());
    agree_on_a_committee(&stage, &parts);
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    stage.json(&[&["committee", "create", "-o", "other.toml"], parts.as_slice()].concat());
    fs::copy(stage.path("other.toml"), stage.path("dee/config/committee.toml")).unwrap();
    let _running: Vec<Running> = PEOPLE.iter().map(|name| Running::start(&stage, name)).collect();
    for (command, words) in [
        ("doctor", "replica 3 (dee's machine): the replica belongs to another cluster"),
        ("status", "replica 3 belongs to another cluster"),
    ] {
        let said = until(words, PATIENCE, || {
            Some(stage.run(&[command, "--home", "ada"]).out).filter(|said| said.contains(words))
        });
        assert!(!said.contains("cannot connect to replica 3"), "{said}");
    }
}

/// Ada dials Ben, and Ben dials Cy. Both must notice the change.
#[test]
#[ignore = "slow"]
fn each_disconnect_and_reconnect_of_a_member_is_logged_by_every_replica() {
    let stage = Stage::new(PROGRAM);
    agree_on_a_committee(&stage, &public_parts(&stage, free_ports()));
    let [ada, ben, cy, _dee] = PEOPLE.map(|name| Running::start(&stage, name));
    all_reach_each_other(&stage, "ada");
    // The members started one after the other, which may have left such lines too.
    let ends_with = |replica: &Running, last: &str, other: &str| {
        until(&format!("the log's last word on Ben is {last:?}"), PATIENCE, || {
            let said = replica.said();
            let mut lines = said.lines().filter(|line| line.contains("peer=1"));
            lines.rfind(|line| line.contains(last) || line.contains(other))?.contains(last).then_some(())
        });
    };
    let away = "a replica is offline";
    let back = "the replica is back online";
    ben.stop();
    ends_with(&ada, away, back);
    ends_with(&cy, away, back);
    ada.says(&["WARN", "cannot connect", "peer=1"]);
    let _ben = Running::start(&stage, "ben");
    ends_with(&ada, back, away);
    ends_with(&cy, back, away);
    ends_with(&ada, "the connection is restored", "cannot connect");
}

/// Follows the steps of the manual, and checks what `doctor` says halfway through.
#[test]
#[ignore = "slow"]
fn a_changed_port_is_not_just_blamed_on_a_firewall() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    agree_on_a_committee(&stage, &public_parts(&stage, port));
    let [ada, ben, cy, dee] = PEOPLE.map(|name| Running::start(&stage, name));
    all_reach_each_other(&stage, "ada");
    let [old, new] = [port + 103, free_ports() + 103].map(|port| format!("127.0.0.1:{port}"));
    let restart = |name: &str, replica: Running| {
        replica.stop();
        for file in ["config/committee.toml", "config/config.toml"] {
            let path = stage.path(name).join(file);
            fs::write(&path, fs::read_to_string(&path).unwrap().replace(&old, &new)).unwrap();
        }
        Running::start(&stage, name)
    };
    let doctor_says = |words: &[&str]| {
        until(&format!("the doctor says {words:?}"), PATIENCE, || {
            let said = stage.run(&["doctor", "--home", "ada", "--output", "json"]).out;
            words.iter().all(|words| said.contains(words)).then_some(())
        });
    };
    let _dee = restart("dee", dee);
    ada.says(&["cannot connect", "peer=3", "the address is still correct"]);
    doctor_says(&[&format!("does not respond at {old}"), "If its address has changed"]);
    let _ben = restart("ben", ben);
    // The doctor suspects no firewall on its own machine. So Ada's file spells the old address in a
    // way that it takes for another machine's.
    let path = stage.path("ada/config/committee.toml");
    let far = old.replace("127.0.0.1", "[::ffff:127.0.0.1]");
    let file = fs::read_to_string(&path).unwrap();
    fs::write(&path, file.replace(&old, &far)).unwrap();
    doctor_says(&[
        &format!("cannot connect to {far}, although replica 1 can"),
        "If the replica's address has changed",
    ]);
    fs::write(&path, file).unwrap();
    let _others = [restart("cy", cy), restart("ada", ada)];
    all_reach_each_other(&stage, "ada");
    done(&stage, &["chat", "register", "dee", "--home", "dee"]);
}

/// Every replica responds, so none is reported as offline.
#[test]
fn two_observers_among_four_replicas_are_reported_as_a_lost_quorum() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    for id in [2, 3] {
        fs::remove_dir_all(stage.path(&format!("net/replica-{id}/data"))).unwrap();
    }
    let _running: Vec<Running> =
        (0..4).map(|id| Running::start(&stage, &format!("net/replica-{id}"))).collect();
    let few = "only 2 of 4 replicas respond and can vote, but 3 are needed";
    for (command, words) in
        [("status", few), ("doctor", few), ("doctor", "can never vote again, so this demo")]
    {
        until(words, PATIENCE, || stage.run(&[command, "--home", "net"]).out.contains(words).then_some(()));
    }
}

/// Otherwise, the author of the committee file could make all replicas obey commands from anyone.
#[test]
#[ignore = "slow"]
fn members_are_warned_if_their_cluster_is_a_demo_that_others_can_reach() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let home = "net/replica-0";
    let warning = "can make it lie";
    assert!(!stage.run(&["doctor", "--home", home]).out.contains(warning), "here it is at home");
    let path = stage.path(home).join("config/committee.toml");
    let file = fs::read_to_string(&path).unwrap();
    let last = port + 103;
    fs::write(&path, file.replace(&format!("127.0.0.1:{last}"), &format!("192.0.2.7:{last}"))).unwrap();
    assert!(stage.run(&["doctor", "--home", home]).out.contains(warning));
    Running::start(&stage, home).says(&["WARN", warning]);
}
