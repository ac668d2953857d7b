//! M18: what operators and users are told while replicas run another wire version.

use crate::PROGRAM;
use outvote::{NodeDir, read_committee};
use outvote_testkit::{Running, Stage, all_reach_each_other, until_is};
use outvote_transport::{LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, WIRE_VERSION, bind};
use outvote_types::ReplicaId;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::runtime::Runtime;

/// Listens at member `id`'s address with this wire version, and with the link key in `home`.
fn listen(runtime: &Runtime, stage: &Stage, id: u16, home: &str, wire_version: u8) -> Links {
    let file = read_committee(stage.path("net/committee.toml")).unwrap();
    let key = LinkKey::new(NodeDir::new(stage.path(home)).keys().unwrap().link);
    let members = file.committee.members.iter().zip(&file.addresses);
    let members =
        members.map(|(one, address)| PeerAddress { link_key: one.link_key, address: address.clone() });
    let mut config = LinksConfig {
        me: ReplicaId(id),
        cluster: (&file.committee).into(),
        members: members.collect(),
        limits: outvote_transport::Limits::default(),
        urgent: None,
    };
    config.cluster.wire_version = wire_version;
    let listener = bind(file.addresses[usize::from(id)].parse().unwrap()).unwrap();
    let (gateway, _) = tokio::sync::mpsc::channel(1);
    let _inside = runtime.enter();
    Links::start(config, &key, listener, Arc::new(|_: LinkEvent| {}), Some(gateway)).unwrap()
}

fn members(runtime: &Runtime, stage: &Stage, ids: &[u16], wire_version: u8) -> Vec<Links> {
    ids.iter().map(|id| listen(runtime, stage, *id, &format!("net/replica-{id}"), wire_version)).collect()
}

fn upgrade(stage: &Stage) -> Value {
    stage.json(&["status", "--home", "net"])["upgrade"].clone()
}

#[test]
#[ignore = "slow"]
fn status_and_doctor_name_the_members_that_must_upgrade_and_believe_no_stranger() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    stage.testnet("strangers");
    let runtime = Runtime::new().unwrap();
    let upgraded = Running::start(&stage, "net/replica-0");
    let _older = members(&runtime, &stage, &[1, 2], WIRE_VERSION - 1);
    let _stranger = listen(&runtime, &stage, 3, "strangers/replica-3", WIRE_VERSION - 1);
    upgraded.says(&["another wire version"]);
    let expected =
        json!({"older": [1, 2], "newer": [], "pauses_writes": true, "replicas": [1, 2], "needed": 2});
    until_is(&expected, || upgrade(&stage));
    for command in ["status", "doctor"] {
        let out = stage.run(&[command, "--home", "net"]).out;
        let words = out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains("writes are paused until 3 replicas run the same release"), "{out}");
        assert!(words.contains("install this release on replica 1"), "{out}");
        assert!(!words.contains("successor") && !words.contains("--replace"), "{out}");
    }
}

#[test]
#[ignore = "slow"]
fn a_quorum_of_another_version_gets_no_rival_successor() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let runtime = Runtime::new().unwrap();
    let _older = members(&runtime, &stage, &[1, 2, 3], WIRE_VERSION - 1);
    let refused = stage.run(&["restore", "--successor", "--home", "net/replica-0"]);
    assert!(refused.code != 0 && refused.err.contains("3 of its 4 replicas are running"), "{refused:?}");
}

#[test]
#[ignore = "slow"]
fn a_client_is_told_to_upgrade_and_its_stored_message_is_delivered_afterwards() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let chat = |words: &[&str]| stage.run(&[&["chat"], words, &["--home", "net"]].concat());
    let start_all = || {
        let all = [0, 1, 2, 3].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
        all_reach_each_other(&stage, "net");
        all
    };
    let replicas = start_all();
    assert_eq!(chat(&["register", "ada"]).code, 0);
    assert_eq!(chat(&["send", "lobby", "before"]).code, 0);
    replicas.into_iter().for_each(Running::stop);

    let runtime = Runtime::new().unwrap();
    let newer = members(&runtime, &stage, &[0, 1, 2, 3], WIRE_VERSION + 1);
    let refused = chat(&["send", "lobby", "meanwhile"]);
    assert!(refused.code == 4 && refused.err.contains("upgrade this program"), "{refused:?}");
    newer.into_iter().for_each(|links| runtime.block_on(links.close()).unwrap());
    drop(runtime);

    let _replicas = start_all();
    assert_eq!(chat(&["send", "lobby", "after"]).code, 0);
    until_is(&json!(["before", "meanwhile", "after"]), || {
        let history = stage.json(&["chat", "history", "lobby", "--home", "net"]);
        history["messages"].as_array().unwrap().iter().map(|one| one["text"].clone()).collect::<Value>()
    });
}
