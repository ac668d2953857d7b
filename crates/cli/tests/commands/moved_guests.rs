//! Guests find their chat again after it has moved to a new cluster.

use crate::PROGRAM;
use crate::door::chat;
use crate::own_machines::{done, texts};
use outvote_chat_client::ChatClient;
use outvote_testkit::{Running, Stage, free_ports, until_is};
use std::fs;

/// Starts a cluster of one replica, and returns it with its address.
fn start(stage: &Stage, directory: &str, more: &[&str]) -> (Running, String) {
    let port = free_ports();
    let alone = ["-n", "1", "--mode", "federated", "--starting-port", &port.to_string()];
    done(stage, &[&["testnet", "-o", directory], &alone[..], more].concat());
    let running = Running::start(stage, &format!("{directory}/replica-0"));
    running.says(&["serves"]);
    (running, format!("127.0.0.1:{}", port + 100))
}

fn invite(stage: &Stage, home: &str) -> String {
    chat(stage, home, &["invite", "lobby", "--people", "5"]).lines().next().unwrap().into()
}

// H32
#[test]
#[ignore = "slow"]
fn a_new_link_or_a_fetch_leads_a_guest_to_the_successor_only_with_proof() {
    let stage = Stage::new(PROGRAM);
    let cluster_in = |home: &str| {
        let text = fs::read_to_string(stage.path(home).join("committee.toml")).unwrap();
        outvote::CommitteeFile::parse(&text).unwrap().committee.cluster_id().to_hex()
    };
    let (old, _) = start(&stage, "old", &[]);
    chat(&stage, "old/replica-0", &["register", "ada"]);
    let link = invite(&stage, "old/replica-0");
    for guest in ["ben", "bot", "cy", "dee"] {
        done(&stage, &["join", &link, "--as", guest, "--home", guest]);
    }
    old.stop();
    stage.json(&["snapshot", "save", "--home", "old/replica-0", "-o", "saved"]);
    let (_new, address) = start(&stage, "new", &["--from", "saved"]);

    done(&stage, &["committee", "fetch", "--from", &address, "--home", "ben"]);
    chat(&stage, "ben", &["send", "lobby", "fetched"]);
    chat(&stage, "ben", &["create", "hut", "--public"]);
    let link = chat(&stage, "ben", &["invite", "hut", "--people", "2"]).lines().next().unwrap().to_owned();
    done(&stage, &["join", &link, "--home", "cy"]);
    chat(&stage, "cy", &["send", "lobby", "linked"]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let bot = ChatClient::open_or_join(stage.path("bot"), &link, "bot").await.unwrap();
        assert_eq!(bot.rooms().await.unwrap().len(), 2);
    });
    until_is(&["fetched", "linked"], || texts(&stage, "lobby", "ben"));

    // Without the snapshot's key, the old committee has not authorised the successor.
    fs::remove_file(stage.path("saved.key")).unwrap();
    let (_unsigned, address) = start(&stage, "unsigned", &["--from", "saved"]);
    let fetch = ["committee", "fetch", "--from", &address, "--home", "dee"];
    let refused = stage.run(&fetch);
    assert!(refused.code == 1 && refused.err.contains("--committee"), "{refused:?}");
    assert_eq!(cluster_in("dee"), cluster_in("old"));
    done(&stage, &[&fetch[..], &["--committee", &cluster_in("unsigned")]].concat());
    assert_eq!(cluster_in("dee"), cluster_in("unsigned"));
}
