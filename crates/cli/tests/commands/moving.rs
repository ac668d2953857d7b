//! Tests migrating a chat to a new cluster after a machine has died, without copying any secret key
//! out of its replica directory.

use crate::PROGRAM;
use crate::door::until_owner_link_is_open;
use crate::own_machines::{PEOPLE, agree_on_a_committee, done, public_parts, texts};
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, copy_all, free_ports, until, until_is, wait_for_quorum,
};
use std::fs;

/// Four friends have talked, and all four replicas are stopped.
fn stopped_chat(stage: &Stage) {
    let port = free_ports();
    agree_on_a_committee(stage, &public_parts(stage, port));
    let running: Vec<Running> = PEOPLE.iter().map(|name| Running::start(stage, name)).collect();
    wait_for_quorum(stage, "ada");
    // Each replica registers its owner link by itself, which must not happen between two stops.
    for (name, port) in PEOPLE.iter().zip(port..) {
        until_owner_link_is_open(stage, name, [port]);
    }
    stage.done(&["chat", "register", "ada", "--home", "ada"]);
    done(stage, &["chat", "create", "garden", "--public", "--home", "ada"]);
    done(stage, &["chat", "send", "garden", "before", "--home", "ada"]);
    stop_leader_last(stage, running);
}

fn start_anyway(stage: &Stage) -> Vec<Running> {
    let start = |name| {
        Running::of(stage.command(&["start", "--with-parent", "--force", "--home", name]), stage, name)
    };
    PEOPLE.map(start).into()
}

/// Stops all replicas at the same block. The leader stops last, because the others would otherwise
/// replace it and commit the next leader's first block.
fn stop_leader_last(stage: &Stage, mut running: Vec<Running>) {
    let leader = until("all four have a leader", PATIENCE, || {
        let all = all_reach_each_other(stage, "ada");
        all.iter().position(|one| one["leader"] == true)
    });
    running.rotate_left(leader + 1);
    running.into_iter().for_each(Running::stop);
    let blocks = last_blocks(stage);
    assert_eq!(blocks, [blocks[0]; 4], "the replicas stopped at different blocks");
}

/// Read from copies, because signing marks a replica directory.
fn last_blocks(stage: &Stage) -> [u64; 4] {
    let copies = Stage::new(PROGRAM);
    let asked = request(&copies, "probe.snapshot");
    PEOPLE.map(|name| {
        copy_all(&stage.path(name), &copies.path(name));
        copies.json(&["snapshot", "sign", &asked, "--home", name])["block"].as_u64().unwrap()
    })
}

fn request(stage: &Stage, file: &str) -> String {
    stage.json(&["snapshot", "request", "-o", file])["request"].as_str().unwrap().into()
}

fn sign(stage: &Stage, request: &str, name: &str, file: &str) {
    fs::write(stage.path(file), done(stage, &["snapshot", "sign", request, "--home", name])).unwrap();
}

fn save<'a>(signed: &[&'a str]) -> Vec<&'a str> {
    [&["snapshot", "save", "--home", "ada", "-o", "chat.snapshot", "--signed"], signed].concat()
}

#[test]
#[ignore = "slow"]
fn three_operators_sign_a_snapshot_separately_and_the_chat_continues_with_its_users() {
    let stage = Stage::new(PROGRAM);
    stopped_chat(&stage);
    fs::remove_dir_all(stage.path("dee")).unwrap();
    let request = request(&stage, "chat.snapshot");
    sign(&stage, &request, "ben", "ben.signed");
    let as_json = stage.json(&["snapshot", "sign", &request, "--home", "cy"]);
    fs::write(stage.path("cy.signed"), format!("\u{feff}{as_json:#}\r\n")).unwrap();
    done(&stage, &save(&["ben.signed", "cy.signed"]));
    assert_eq!(stage.json(&["snapshot", "verify", "chat.snapshot"])["valid"], true);

    // The old cluster does not come back by itself, as under a supervisor.
    for name in ["ada", "ben", "cy"] {
        let refused = stage.start_and_fail(name);
        assert!(refused.code == 2 && refused.err.contains("conflicting history"), "{refused:?}");
        assert!(refused.err.contains("your signature on the snapshot stays valid"), "{refused:?}");
    }

    let new = Stage::new(PROGRAM);
    let file = stage.path("chat.snapshot").to_string_lossy().into_owned();
    let parts = public_parts(&new, free_ports());
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    let made =
        done(&new, &[&["committee", "create", "-o", "committee.toml", "--from", &file], &parts[..]].concat());
    assert!(made.contains("outvote snapshot restore") && made.contains("1 ben"), "{made}");
    for name in PEOPLE {
        fs::copy(new.path("committee.toml"), new.path(name).join("config/committee.toml")).unwrap();
        done(&new, &["snapshot", "restore", &file, "--home", name]);
    }
    copy_all(&stage.path("ada/client"), &new.path("ada/client"));
    let _running: Vec<Running> = PEOPLE.iter().map(|name| Running::start(&new, name)).collect();
    wait_for_quorum(&new, "ada");
    new.done(&["chat", "send", "garden", "after", "--home", "ada"]);
    until_is(&["before", "after"], || texts(&new, "garden", "dee"));
    assert_eq!(new.run(&["chat", "register", "ada", "--home", "dee"]).code, 3, "her name is still hers");
}

#[test]
#[ignore = "slow"]
fn invalid_snapshot_signatures_are_reported_and_a_quorum_of_valid_ones_suffices() {
    let stage = Stage::new(PROGRAM);
    stopped_chat(&stage);
    let asked = request(&stage, "chat.snapshot");
    let other = request(&stage, "other.snapshot");
    assert_eq!(request(&stage, "chat.snapshot"), asked);
    sign(&stage, &asked, "ben", "old.signed");

    // They start again, and talk on.
    let running = start_anyway(&stage);
    wait_for_quorum(&stage, "ada");
    stage.done(&["chat", "send", "garden", "one more", "--home", "ada"]);
    stop_leader_last(&stage, running);

    sign(&stage, &asked, "ben", "ben.signed");
    sign(&stage, &asked, "cy", "cy.signed");
    sign(&stage, &other, "dee", "other.signed");
    let mut forged =
        hex::decode(done(&stage, &["snapshot", "sign", &asked, "--home", "dee"]).trim()).unwrap();
    *forged.iter_mut().nth_back(40).unwrap() ^= 1;
    fs::write(stage.path("forged.signed"), hex::encode(forged)).unwrap();
    fs::write(stage.path("cut.signed"), "00ff").unwrap();
    for (file, code, words) in [
        ("cy.signed", 1, "2 of the 3 required members"),
        ("old.signed", 1, "replica 1 stopped at block"),
        ("other.signed", 1, "replica 3 signed a different snapshot request"),
        ("forged.signed", 1, "replica 3 signed a different state"),
        ("cut.signed", 2, "cut.signed does not contain a replica's signatures"),
    ] {
        let refused = stage.run(&save(&["cy.signed", file]));
        assert!(refused.code == code && refused.err.contains(words), "{file}: {refused:?}");
        assert!(!stage.path("chat.snapshot").exists());
    }
    let saved = stage.run(&save(&["forged.signed", "cy.signed", "ben.signed"]));
    assert!(saved.code == 0 && saved.err.contains("replica 3 signed a different state"), "{saved:?}");
}

#[test]
#[ignore = "slow"]
fn after_a_snapshot_a_replica_starts_only_once_it_was_forced() {
    let stage = Stage::new(PROGRAM);
    stopped_chat(&stage);
    let homes = PEOPLE.iter().flat_map(|name| ["--home", name]);
    done(&stage, &["snapshot", "save", "-o", "copy.snapshot"].into_iter().chain(homes).collect::<Vec<_>>());
    for name in PEOPLE {
        let refused = stage.start_and_fail(name);
        assert!(refused.code == 2 && refused.err.contains("--force"), "{refused:?}");
    }
    for force in [&["--force"][..], &[]] {
        let arguments = [&["start", "--with-parent", "--home", "ada"], force].concat();
        let replica = Running::of(stage.command(&arguments), &stage, "ada");
        replica.says(&["serves"]);
        assert_eq!(replica.said().contains("conflicting history"), !force.is_empty());
        replica.stop();
    }
}
