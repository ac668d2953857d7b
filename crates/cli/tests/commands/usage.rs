//! Tests usage errors and invalid files: the exit code is 2, and the message says what is wrong,
//! where, and how to fix it.

use crate::PROGRAM;
use outvote_testkit::{Ended, Stage, ended};
use std::fs;

pub(crate) fn assert_usage(stage: &Stage, arguments: &[&str], words: &[&str]) {
    let done = stage.run(arguments);
    assert_eq!(done.code, 2, "{arguments:?}: {done:?}");
    assert_eq!(done.out, "", "nothing but data goes to stdout");
    for word in words {
        assert!(done.err.contains(word), "{arguments:?} should say {word:?}: {}", done.err);
    }
}

// Faults: F-M15
#[test]
fn bad_usage_exits_with_2_and_help_with_0() {
    let stage = Stage::new(PROGRAM);
    assert_usage(&stage, &["chat", "create"], &["Usage"]);
    assert_usage(&stage, &["no-such-command"], &["no-such-command"]);
    assert_usage(&stage, &["status", "--output", "yaml"], &["json"]);
    // Without a command the demo runs, and takes its options.
    assert_usage(&stage, &["--home", "net", "--port", "0"], &["port 0 is not supported"]);
    assert_usage(&stage, &["--port", "many"], &["'many'"]);
    assert_usage(&stage, &["--home", "net", "status"], &["--home", "status --home"]);
    for command in
        ["demo", "start", "doctor", "sim", "chat import", "receipt verify", "kv", "evidence", "config"]
    {
        let arguments: Vec<&str> = command.split(' ').chain(["--help"]).collect();
        let done = stage.run(&arguments);
        assert_eq!(done.code, 0, "{command}: {done:?}");
    }
}

#[test]
fn a_directory_without_a_cluster_is_reported_with_a_fix() {
    let stage = Stage::new(PROGRAM);
    assert_usage(&stage, &["status", "--home", "nowhere"], &["nowhere", "outvote demo", "--home"]);
    assert_usage(&stage, &["chat", "register", "ada", "--home", "nowhere"], &["nowhere"]);
    assert_usage(
        &stage,
        &["chat", "send", "lobby", "hello", "--home", "nowhere"],
        &["nowhere", "outvote demo"],
    );
    assert!(!stage.path("nowhere").exists(), "no key is left behind where there is no cluster");
}

#[test]
#[ignore = "slow"]
fn a_command_against_a_stopped_demo_suggests_starting_it() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let done = stage.run(&["chat", "rooms", "--home", "net"]);
    assert!(
        done.code == 1 && done.err.contains("the demo is not running") && done.err.contains("outvote demo"),
        "{done:?}"
    );
}

#[test]
fn init_never_overwrites_a_replica_directory() {
    let stage = Stage::new(PROGRAM);
    let arguments = ["init", "--home", "ada", "--address", "127.0.0.1:4100"];
    assert_eq!(stage.run(&arguments).code, 0);
    let key = fs::read(stage.path("ada/keys/consensus.key")).unwrap();
    assert_usage(&stage, &arguments, &["ada", "already a replica directory"]);
    assert_eq!(fs::read(stage.path("ada/keys/consensus.key")).unwrap(), key);
}

fn public_parts(stage: &Stage, count: usize) -> Vec<String> {
    let one = |id: usize| {
        let home = format!("home-{id}");
        let address = format!("127.0.0.1:{}", 4100 + id);
        let done = stage.run(&["init", "--home", &home, "--address", &address]);
        assert_eq!(done.code, 0, "{done:?}");
        done.out.trim().to_string()
    };
    (0..count).map(one).collect()
}

fn create(stage: &Stage, parts: &[String], file: &str) -> Ended {
    let mut arguments = vec!["committee", "create", "-o", file];
    arguments.extend(parts.iter().map(String::as_str));
    stage.run(&arguments)
}

// Faults: F-O03
#[test]
fn a_committee_needs_four_members_with_valid_distinct_keys() {
    let stage = Stage::new(PROGRAM);
    let parts = public_parts(&stage, 4);
    let too_few = create(&stage, &parts[..3], "three.toml");
    assert_eq!(too_few.code, 2, "{too_few:?}");
    assert!(too_few.err.contains("at least 4") && too_few.err.contains("--mode federated"), "{too_few:?}");
    let federated = ["committee", "create", "--mode", "federated", "-o", "trust.toml"];
    let three: Vec<&str> = parts[..3].iter().map(String::as_str).collect();
    assert_eq!(stage.run(&[&federated[..], &three].concat()).code, 0);

    let twice = create(
        &stage,
        &[parts[0].clone(), parts[1].clone(), parts[2].clone(), parts[0].clone()],
        "twice.toml",
    );
    assert_eq!(twice.code, 2, "{twice:?}");
    assert!(twice.err.contains("replica 3"), "{twice:?}");

    let mut short = parts.clone();
    short[1].remove(0);
    let short = create(&stage, &short, "short.toml");
    assert_eq!(short.code, 2, "{short:?}");
    assert!(short.err.contains("64 hexadecimal"), "{short:?}");

    for file in ["three.toml", "twice.toml", "short.toml"] {
        assert!(!stage.path(file).exists());
    }
    assert_eq!(create(&stage, &parts, "committee.toml").code, 0);
    assert_eq!(create(&stage, &parts, "committee.toml").code, 2, "a committee file is never overwritten");
}

// Faults: F-O03
#[test]
fn committee_creation_reports_duplicate_and_unreachable_members() {
    let stage = Stage::new(PROGRAM);
    for (name, address) in [
        ("ada", "192.0.2.7:4100"),
        ("ben", "192.0.2.8:4100"),
        ("cy", "192.0.2.9:4100"),
        ("copycat", "192.0.2.7:4100"),
        ("homebody", "localhost:4100"),
    ] {
        let part = stage.json(&["init", "--home", name, "--address", address]);
        fs::write(stage.path(&format!("{name}.json")), part.to_string()).unwrap();
    }
    let create = |last: &str| {
        stage.run(&["committee", "create", "ada.json", "ben.json", "cy.json", last, "-o", "committee.toml"])
    };
    for (last, words) in [
        ("cy.json", ["replica 2 (`cy.json`) and replica 3 (`cy.json`)", "outvote init"]),
        ("copycat.json", ["replica 0 (`ada.json`) and replica 3 (`copycat.json`)", "192.0.2.7:4100"]),
    ] {
        let done = create(last);
        assert_eq!(done.code, 2, "{done:?}");
        assert!(words.iter().all(|word| done.err.contains(word)), "{words:?}: {done:?}");
        assert!(!stage.path("committee.toml").exists());
    }
    let done = create("homebody.json");
    assert!(done.code == 0 && done.err.contains("other machines cannot reach replica 3"), "{done:?}");
}

// Faults: F-M14
#[test]
fn an_unknown_configuration_key_is_refused_with_a_suggestion() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let path = stage.path("net/replica-0/config/config.toml");
    let text = fs::read_to_string(&path).unwrap();
    assert_eq!(stage.run(&["config", "check", "--home", "net"]).code, 0);

    fs::write(&path, text.replace("count_max", "count_maxx")).unwrap();
    assert_usage(
        &stage,
        &["config", "check", "--home", "net/replica-0"],
        &["config.toml", "line", "count_max`?"],
    );
    let done = stage.start_and_fail("net/replica-0");
    assert_eq!(done.code, 2, "{done:?}");

    fs::write(&path, text.replace("listen = \"127.0.0.1", "listen = \"ada.example.org")).unwrap();
    assert_usage(
        &stage,
        &["config", "check", "--home", "net/replica-0"],
        &["config.toml", "line", "IP:PORT"],
    );

    fs::write(&path, text.replace("view_ms = 500", "view_ms = 1")).unwrap();
    assert_usage(&stage, &["config", "check", "--home", "net/replica-0"], &["timeouts.view_ms"]);
}

#[test]
fn every_setting_is_explained_and_shown() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let all = stage.json(&["config", "explain"]);
    let settings = all["settings"].as_array().unwrap();
    assert!(settings.len() > 8);
    assert!(settings.iter().all(|setting| !setting["about"].as_str().unwrap().is_empty()));
    assert_eq!(stage.json(&["config", "explain", "view_ms"])["settings"][0]["default"], "500");
    let agreed = &stage.json(&["config", "explain", "tenure_blocks"])["settings"][0];
    assert_eq!(
        (agreed["key"].as_str(), agreed["default"].as_str()),
        (Some("committee.tenure_blocks"), Some("0"))
    );
    assert!(agreed["about"].as_str().unwrap().contains("committee.toml"));
    assert_usage(&stage, &["config", "explain", "nonsense"], &["nonsense", "batch.count_max"]);
    let shown = stage.json(&["config", "show", "--home", "net/replica-1"]);
    assert_eq!((&shown["batch"]["count_max"], &shown["timeouts"]["view_ms"]), (&50.into(), &500.into()));
    let mut show = stage.command(&["config", "show", "--home", "net/replica-1"]);
    let shown = ended(show.env("OUTVOTE_TIMEOUTS__VIEW_MS", "800").output().unwrap());
    assert!(shown.out.contains("view_ms = 800\n") && shown.out.contains("format = \"text\""), "{shown:?}");
}

// Faults: F-M15
#[test]
fn invalid_numbers_are_rejected_before_anything_is_created() {
    let stage = Stage::new(PROGRAM);
    for arguments in
        [["demo", "--home", "net", "--port", "0"], ["testnet", "-o", "net", "--starting-port", "65500"]]
    {
        assert_usage(&stage, &arguments, &[]);
    }
    assert_eq!(fs::read_dir(stage.folder.path()).unwrap().count(), 0);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn output_that_does_not_fit_on_the_disk_is_reported_as_a_failure() {
    let stage = Stage::new(PROGRAM);
    let full = fs::File::options().write(true).open("/dev/full").unwrap();
    let done = ended(stage.command(&["config", "explain"]).stdout(full).output().unwrap());
    assert!(done.code == 1 && done.err.contains("standard output"), "{done:?}");
}

// Faults: F-M15
#[test]
fn an_unknown_identity_is_reported_with_a_fix() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let arguments = ["chat", "send", "lobby", "hello", "--as", "ada", "--home", "net"];
    assert_usage(&stage, &arguments, &["ada", "chat register"]);
    assert_usage(&stage, &["chat", "register", " ", "--home", "net"], &["name"]);
}

#[test]
fn a_traitor_must_exist_and_the_cluster_must_be_a_demo() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    assert_usage(&stage, &["traitor", "7", "mute", "--home", "net"], &["no replica 7"]);
    assert_usage(&stage, &["traitor", "1", "sulk", "--home", "net"], &["sulk", "equivocate"]);
    let parts = public_parts(&stage, 4);
    assert_eq!(create(&stage, &parts, "home-0/config/committee.toml").code, 0);
    assert_usage(&stage, &["traitor", "1", "mute", "--home", "home-0"], &["demo"]);
}

// Faults: F-O03, F-T07, F-T08
#[test]
fn cluster_size_and_mode_must_be_compatible_and_the_mode_cannot_be_changed() {
    let stage = Stage::new(PROGRAM);
    let three = ["demo", "--replicas", "3", "--home", "three"];
    assert_usage(&stage, &three, &["3 replicas", "at least 4", "--mode federated"]);
    let federated = ["testnet", "--mode", "federated", "-o", "three", "-n"];
    assert_usage(&stage, &[&federated[..], &["0"]].concat(), &["at least one replica"]);
    assert_usage(&stage, &[&federated[..], &["129"]].concat(), &["129 replicas", "exceed the limit of 128"]);
    assert!(!stage.path("three").exists());
    assert_eq!(stage.run(&[&federated[..], &["3"]].concat()).code, 0);
    let other = ["demo", "--mode", "byzantine", "--home", "three"];
    assert_usage(
        &stage,
        &other,
        &["three contains a federated cluster", "applies only to a new demo", "another --home"],
    );
}

#[test]
fn files_with_an_invalid_application_or_identity_are_reported() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    fs::write(stage.path("net/replica-0/config/application"), "chess\n").unwrap();
    let done = stage.start_and_fail("net/replica-0");
    assert!(
        done.code == 2 && done.err.contains("config/application") && done.err.contains("chat or kv"),
        "{done:?}"
    );
    fs::write(stage.path("net/client/identities/default"), "ada").unwrap();
    assert_usage(&stage, &["chat", "send", "lobby", "hello", "--home", "net"], &["ada", "chat register"]);
    fs::write(stage.path("net/client/identities/default"), b"\xff\xfe").unwrap();
    assert_usage(&stage, &["chat", "send", "lobby", "hello", "--home", "net"], &["chat register"]);
}

#[test]
fn a_file_that_is_neither_a_receipt_nor_a_proof_is_reported_and_never_accepted() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let deep = "[".repeat(100_000);
    let bad: [&[u8]; 12] = [
        b"",
        b"{}",
        b"[]",
        b"null",
        b"\xff\xfe",
        b"{\"proof\":1}",
        b"{\"proof\":\"0g\"}",
        b"{\"proof\":\"0\"}",
        b"{\"proof\":\"00\"}",
        b"00",
        b"ffffffff",
        deep.as_bytes(),
    ];
    for bytes in bad {
        fs::write(stage.path("bad.json"), bytes).unwrap();
        for command in [["receipt", "verify"], ["evidence", "verify"]] {
            let arguments = [&command[..], &["bad.json", "--committee", "net/committee.toml"]].concat();
            let done = stage.run(&arguments);
            let start = String::from_utf8_lossy(&bytes[..bytes.len().min(20)]);
            assert_eq!(done.code, 1, "{command:?} of {start:?}: {done:?}");
            assert!(
                done.err.contains("bad.json") && done.out.is_empty(),
                "{command:?} of {start:?}: {done:?}"
            );
        }
    }
    for command in [["receipt", "verify"], ["evidence", "verify"]] {
        let missing =
            stage.run(&[&command[..], &["none.json", "--committee", "net/committee.toml"]].concat());
        assert!(missing.code != 0 && missing.err.contains("none.json"), "{missing:?}");
        let arguments = [&command[..], &["bad.json", "--committee", "bad.json"]].concat();
        assert_usage(&stage, &arguments, &["bad.json"]);
    }
}

#[test]
fn the_web_app_and_the_command_list_the_same_behaviours() {
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/../../apps/chat/web/src/lib/status/behaviours.ts");
    let source = fs::read_to_string(source).unwrap();
    // The web app groups the behaviours that need the leader.
    let mut names: Vec<&str> =
        source.split("name: '").skip(1).map(|rest| rest.split('\'').next().unwrap()).collect();
    // To be honest again has a place of its own there.
    let known = outvote_node::Behaviour::ALL.iter().map(|behaviour| behaviour.name());
    let mut known: Vec<&str> = known.filter(|name| *name != "honest").collect();
    names.sort_unstable();
    known.sort_unstable();
    assert_eq!(names, known);
}
