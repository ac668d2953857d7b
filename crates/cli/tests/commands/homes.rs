//! Tests unusable replica directories: each causes an error that names the problem and a fix, and
//! no data is lost.

use crate::PROGRAM;
use outvote_testkit::{
    Ended, KillOnDrop, PATIENCE, Running, Stage, cannot_be_done_here, ended, free_ports, set_mode, until,
};
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::process::{Command, Stdio};

fn start(stage: &Stage, home: &str) -> KillOnDrop {
    let child = stage
        .command(&["start", "--home", home])
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let lock = stage.path(home).join("data/PID");
    let pid = child.id().to_string();
    until("the replica takes its folder", PATIENCE, || {
        fs::read_to_string(&lock).ok().filter(|text| text.trim() == pid)
    });
    KillOnDrop(child)
}

fn assert_says(done: &Ended, code: i32, words: &[&str]) {
    assert_eq!(done.code, code, "{done:?}");
    for word in words {
        assert!(done.err.contains(word), "should say {word:?}: {}", done.err);
    }
}

// Faults: F-O04
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_key_that_others_can_read_is_refused() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let key = stage.path("net/replica-0/keys/consensus.key");
    set_mode(&key, 0o644);
    assert_says(&stage.start_and_fail("net/replica-0"), 2, &["consensus.key", "chmod 600"]);
    set_mode(&key, 0o600);
    fs::write(&key, "nonsense").unwrap();
    assert_says(&stage.start_and_fail("net/replica-0"), 2, &["consensus.key", "not a valid key file"]);
}

// Faults: F-O02
#[test]
fn two_processes_never_share_a_replica_directory() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let running = start(&stage, "net/replica-0");
    // Other ports, so that the home alone is what they fight for.
    let config = stage.path("net/replica-0/config/config.toml");
    let text = fs::read_to_string(&config).unwrap();
    let moved = text
        .replace(&format!(":{port}\""), &format!(":{}\"", port + 5))
        .replace(&format!(":{}\"", port + 100), &format!(":{}\"", port + 105));
    fs::write(&config, moved).unwrap();
    let pid = running.0.id().to_string();
    assert_says(&stage.start_and_fail("net/replica-0"), 1, &["in use", &pid]);
}

// Faults: F-O09
#[test]
fn a_port_in_use_is_reported_with_its_setting() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let held = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
    assert_says(
        &stage.start_and_fail("net/replica-0"),
        1,
        &[&port.to_string(), "network.http", "config.toml"],
    );
    drop(held);
    let _held = TcpListener::bind((Ipv4Addr::LOCALHOST, port + 100)).unwrap();
    assert_says(&stage.start_and_fail("net/replica-0"), 1, &[&(port + 100).to_string()]);
}

// Faults: F-O08
#[test]
fn a_newer_data_directory_requires_a_newer_program() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    fs::write(stage.path("net/replica-0/data/VERSION"), "outvote data 99\n").unwrap();
    assert_says(&stage.start_and_fail("net/replica-0"), 1, &["99", "newer program"]);
}

#[test]
#[ignore = "slow"]
fn a_replica_with_another_clusters_committee_reports_that_it_is_not_a_member() {
    let stage = Stage::new(PROGRAM);
    stage.testnet("one");
    stage.testnet("other");
    fs::copy(stage.path("other/committee.toml"), stage.path("one/replica-0/config/committee.toml")).unwrap();
    // It is what a new machine looks like.
    Running::start(&stage, "one/replica-0").says(&["not a member yet"]);
    let doctor = stage.run(&["doctor", "--home", "one/replica-0"]);
    assert!(doctor.code == 1 && doctor.out.contains("keys are not in the committee file"), "{doctor:?}");
}

// Faults: F-O01
#[test]
fn a_changed_committee_file_is_refused() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let path = stage.path("net/replica-0/config/committee.toml");
    let text = fs::read_to_string(&path).unwrap();
    fs::write(&path, text.replace("demo = true", "demo = false")).unwrap();
    assert_says(&stage.start_and_fail("net/replica-0"), 2, &["committee", "cluster"]);
}

#[test]
fn a_replica_directory_keeps_its_application() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let done = stage.run(&["start", "--home", "net/replica-0", "--app", "kv"]);
    assert_says(&done, 2, &["chat", "kv"]);
}

/// The other program is a user's own, with an application that this program lacks.
#[test]
fn a_directory_used_by_another_program_is_not_opened_as_a_chat() {
    let stage = Stage::new(PROGRAM);
    stage.json(&["testnet", "-o", "net", "--starting-port", &free_ports().to_string()]);
    let note = stage.path("net/replica-0/config/application");
    fs::write(stage.path("net/replica-0/data/state.redb"), "").unwrap();
    assert_says(&stage.start_and_fail("net/replica-0"), 2, &["net/replica-0", "another program", "--app"]);
    assert!(!note.exists());
}

/// A first start by another user, such as root, would leave a file that the service cannot read.
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_start_that_fails_on_its_keys_leaves_no_application_marker() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let note = stage.path("net/replica-0/config/application");
    fs::remove_file(&note).unwrap();
    set_mode(&stage.path("net/replica-0/keys/consensus.key"), 0o644);
    assert_says(&stage.start_and_fail("net/replica-0"), 2, &["consensus.key", "chmod 600"]);
    assert!(!note.exists());
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn an_inaccessible_replica_directory_is_not_reported_as_empty() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let home = stage.path("net/replica-0");
    set_mode(&home, 0o000);
    // Root is stopped by no mode, unless it gives that right up.
    let is_root = fs::read_dir(&home).is_ok();
    let powerless = |program: &str| {
        let mut command = Command::new("setpriv");
        command.args(["--bounding-set=-all", "--inh-caps=-all", program]);
        command.current_dir(stage.folder.path()).env_remove("OUTVOTE_HOME");
        command
    };
    let run = |arguments: &[&str]| {
        if !is_root {
            return stage.run(arguments);
        }
        ended(powerless(PROGRAM).args(arguments).output().unwrap())
    };
    if is_root && !powerless("true").output().is_ok_and(|done| done.status.success()) {
        let test = "an_inaccessible_replica_directory_is_not_reported_as_empty";
        return cannot_be_done_here(test, "setpriv, or a user who is not root");
    }
    for command in [&["status"][..], &["start"], &["chat", "rooms"], &["config", "check"]] {
        let done = run(&[command, &["--home", "net/replica-0"]].concat());
        assert_says(
            &done,
            2,
            &["net/replica-0, which belongs to user", "permission denied: user", "the owner"],
        );
    }
    let found = run(&["doctor", "--home", "net/replica-0"]).out;
    assert!(found.contains("permission denied: user") && !found.contains("outvote demo"), "{found}");
    set_mode(&home, 0o700);
}

/// Each command generates keys, and only one committee can list them.
#[test]
#[ignore = "slow"]
fn only_one_concurrent_testnet_command_succeeds_and_its_replicas_belong_together() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let arguments = ["testnet", "-o", "net", "--starting-port", &port];
    let make = |_| stage.command(&arguments).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let making: Vec<_> = (0..4).map(make).collect();
    let made = making.into_iter().map(|mut one| one.wait().unwrap().success());
    assert_eq!(made.filter(|is_made| *is_made).count(), 1);
    let found = stage.run(&["doctor", "--home", "net"]).out;
    assert_eq!(found.matches("the keys belong to replica").count(), 4, "{found}");
}

#[test]
fn a_directory_is_created_despite_leftovers_of_earlier_attempts() {
    let stage = Stage::new(PROGRAM);
    // Two attempts were killed: the first while creating replica directories, and the second while
    // removing them.
    fs::create_dir_all(stage.path("net.new/replica-1/keys")).unwrap();
    stage.testnet("net");
    let again = stage.run(&["testnet", "-o", "net"]);
    assert_says(&again, 2, &["already contains a cluster", "another directory"]);
}

// Faults: F-O04
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn doctor_reports_problems_as_text_and_as_json() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    set_mode(&stage.path("net/replica-2/keys/link.key"), 0o640);
    let done = stage.run(&["doctor", "--home", "net", "--output", "json"]);
    assert_eq!(done.code, 1, "{done:?}");
    let report: serde_json::Value = serde_json::from_str(&done.out).unwrap();
    assert_eq!(report["ok"], false);
    let findings = report["findings"].as_array().unwrap();
    let ill = |about: &str| {
        findings
            .iter()
            .any(|finding| finding["ok"] == false && finding["about"].as_str().unwrap().contains(about))
    };
    assert!(ill("replica-2: link key"), "{}", done.out);
    assert!(!ill("replica-1: keys"));
    assert!(ill("quorum"), "nobody runs");
    let cures = findings.iter().filter(|finding| finding["ok"] == false);
    assert!(cures.clone().all(|finding| !finding["cure"].as_str().unwrap().is_empty()));
    assert!(stage.run(&["doctor", "--home", "net"]).out.contains("what to do"));
    assert!(stage.run(&["doctor", "--home", "empty-disk"]).out.contains("`outvote restore BACKUP`"));
    for command in ["doctor", "status"] {
        let said = stage.run(&[command, "--home", "net/replica-1"]).out;
        assert!(said.contains("`outvote start --home net/replica-1`"), "{said}");
        assert!(!said.contains("--home net/replica-0") && !said.contains("No data is lost"), "{said}");
    }
}

// Faults: F-O16, F-O01
#[test]
fn cluster_wide_parameters_are_set_when_the_committee_is_created() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let arguments = [
        "testnet",
        "-o",
        "net",
        "--starting-port",
        &port,
        "--tenure-blocks",
        "500",
        "--checkpoint-bytes",
        "1048576",
    ];
    let made = stage.json(&arguments);
    let text = fs::read_to_string(stage.path("net/committee.toml")).unwrap();
    for line in
        ["checkpoint_interval = 1024", "checkpoint_bytes = 1048576", "tenure_blocks = 500", "tenure_ms = 0"]
    {
        assert!(text.contains(line), "should say {line:?}: {text}");
    }
    // It is part of the cluster's name: one member alone cannot change it.
    assert!(text.contains(made["cluster"].as_str().unwrap()));
    let own = stage.path("net/replica-0/config/committee.toml");
    fs::write(&own, text.replace("tenure_blocks = 500", "tenure_blocks = 501")).unwrap();
    assert_says(&stage.start_and_fail("net/replica-0"), 2, &["committee", "cluster"]);
    let local = fs::read_to_string(stage.path("net/replica-1/config/config.toml")).unwrap();
    assert!(local.contains("committee.toml") && local.contains("tenure_blocks"), "{local}");
    let made = stage.run(&["testnet", "-o", "bad", "--starting-port", &port, "--checkpoint-interval", "0"]);
    assert_says(&made, 2, &["checkpoint_interval is 0"]);
}
