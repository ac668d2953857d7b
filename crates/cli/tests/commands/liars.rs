//! Tests commands against a replica that sends arbitrary responses. It must not crash a command or
//! get an honest replica blamed.

use crate::PROGRAM;
use outvote::committee::ReplicaId;
use outvote::{KeyFile, KeyRole, NodeDir, read_committee};
use outvote_testkit::{PATIENCE, Stage, until};
use outvote_transport::{
    ClientConnection, Limits, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, bind,
};
use outvote_types::client::{ToClient, ToReplica};
use outvote_types::{Blob, decode, encode};
use serde_json::json;
use std::sync::Arc;
use tokio::runtime::Runtime;
use tokio::sync::mpsc;

/// Replica 0 of a network whose others are away. It says the same of everything that it is asked
/// about.
fn liar(stage: &Stage, says: &str) -> (Links, Runtime) {
    let file = read_committee(stage.path("net/committee.toml")).unwrap();
    let key = KeyFile::load(&NodeDir::new(stage.path("net/replica-0")).link_key(), KeyRole::Link).unwrap();
    let member = |(id, address): (usize, &String)| PeerAddress {
        link_key: file.committee.members[id].link_key,
        address: address.clone(),
    };
    let config = LinksConfig {
        me: ReplicaId(0),
        cluster: (&file.committee).into(),
        members: file.addresses.iter().enumerate().map(member).collect(),
        limits: Limits::default(),
        urgent: None,
    };
    let (gateway, mut clients) = mpsc::channel(8);
    let listener = bind(file.addresses[0].parse().unwrap()).unwrap();
    let runtime = Runtime::new().unwrap();
    let links = {
        let _inside = runtime.enter();
        let sink = Arc::new(|_: LinkEvent| {});
        Links::start(config, &LinkKey::new(key), listener, sink, Some(gateway)).unwrap()
    };
    let says = says.as_bytes().to_vec();
    runtime.spawn(async move {
        while let Some(client) = clients.recv().await {
            tokio::spawn(answer(client, says.clone()));
        }
    });
    (links, runtime)
}

async fn answer(client: ClientConnection, says: Vec<u8>) {
    let ClientConnection { mut reader, mut writer, .. } = client;
    while let Ok(Some(frame)) = reader.next().await {
        if let Ok(ToReplica::Inspect { id, .. }) = decode(&frame) {
            let report = ToClient::Report { id, json: Blob::new(says.clone()).unwrap() };
            if writer.send(&[encode(&report)]).await.is_err() {
                return;
            }
        }
    }
}

// X2
#[test]
#[ignore = "slow"]
fn a_malformed_report_crashes_no_command_and_an_invalid_proof_convicts_nobody() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let accusation =
        r#"{"id":"ab","accused":1,"rule":"two proposals for one slot","view":3,"sequence":9,"proof":"00"}"#;
    let own = r#"{"id":3,"reachable":true,"view":18446744073709551615,"executed":18446744073709551615}"#;
    for says in [
        "7".to_string(),
        r#"{"replicas":[7,7,7,7],"evidence":{}}"#.into(),
        format!(r#"{{"replicas":[{own}],"evidence":[7,{accusation}]}}"#),
    ] {
        let _liar = liar(&stage, &says);
        // On a busy machine even a liar may answer later than `status` waits.
        let status = until("its report is there", PATIENCE, || {
            let status = stage.json(&["status", "--home", "net"]);
            (status["replicas"][0]["reachable"] == says.contains("true")).then_some(status)
        });
        let replicas = status["replicas"].as_array().unwrap();
        let ids: Vec<_> = replicas.iter().map(|replica| replica["id"].as_u64().unwrap()).collect();
        assert_eq!(ids, [0, 1, 2, 3], "{says}");
        assert_eq!(status["evidence"], json!([]), "{says}");
    }
}

#[test]
#[ignore = "slow"]
fn a_replicas_report_cannot_inject_output_lines_about_other_replicas() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let own = json!({"reachable": true, "behaviour": "mute\nFORGED", "address": "here\nFORGED"});
    let _liar = liar(&stage, &json!({"replicas": [own]}).to_string());
    for command in ["status", "doctor"] {
        let said = until("its report is there", PATIENCE, || {
            let said = stage.run(&[command, "--home", "net"]).out;
            said.contains("FORGED").then_some(said)
        });
        assert!(!said.lines().any(|line| line.starts_with("FORGED")), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn status_shows_state_repairs_duplicate_processes_and_a_missing_quorum() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let replicas = json!([{"reachable": true, "repairing": true}, {"twins_met": 1}, {}, {}]);
    let _one = liar(&stage, &json!({"me": 0, "replicas": replicas}).to_string());
    let table = until("its report is there", PATIENCE, || {
        Some(stage.run(&["status", "--home", "net"]).out).filter(|table| table.contains(" repairing "))
    });
    assert!(table.contains("replica 1: a second process with its keys was detected"), "{table}");
    assert!(table.contains("3 replicas are offline, but the cluster tolerates only 1"), "{table}");
}

#[test]
#[ignore = "slow"]
fn no_time_reported_by_a_replica_crashes_doctor() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let replicas = json!([{"reachable": true, "clock_ahead_us": i64::MIN}, {}, {}, {}]);
    let _one =
        liar(&stage, &json!({"now_us": u64::MAX, "dated_us": u64::MAX, "replicas": replicas}).to_string());
    let said = until("its report is there", PATIENCE, || {
        Some(stage.run(&["doctor", "--home", "net"]))
            .filter(|done| done.out.contains("the clock of replica 0 could not be compared"))
    });
    assert!(said.code == 1 && !said.out.contains("new blocks are dated"), "one replica's word: {said:?}");
}

#[test]
#[ignore = "slow"]
fn replicas_unreachable_only_from_this_machine_are_not_reported_as_a_lost_quorum() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let path = stage.path("net/committee.toml");
    let mut file = std::fs::read_to_string(&path).unwrap();
    for id in 1..4 {
        let elsewhere = format!("elsewhere-{id}.invalid:4100");
        file = file.replace(&format!("127.0.0.1:{}", port + 100 + id), &elsewhere);
    }
    std::fs::write(&path, file).unwrap();
    for (is_reached, words) in [(true, " no route "), (false, "cannot tell whether the others have a quorum")]
    {
        let other = json!({"reachable": is_reached});
        let replicas = json!([{"reachable": true}, other, other, other]);
        let _one = liar(&stage, &json!({"me": 0, "replicas": replicas}).to_string());
        let table = until(words, PATIENCE, || {
            Some(stage.run(&["status", "--home", "net"]).out).filter(|table| table.contains(words))
        });
        assert!(!table.contains("no writes can be committed"), "{table}");
    }
}
