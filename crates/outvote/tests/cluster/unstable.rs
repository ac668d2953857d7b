//! Tests the extension points in `outvote::unstable` with a shop that downloads a price list.

use crate::support::{Counter, PATIENCE, count_up};
use outvote::committee::{Committee, ReplicaId};
use outvote::keys::Signature;
use outvote::protocol::{decode, encode};
use outvote::replica::Status;
use outvote::setup::{Restore, back_up};
use outvote::unstable::attestations::{Attestation, Subject, attest};
use outvote::unstable::files::{AppFile, register_files};
use outvote::unstable::messages::{self, Connection, SendError};
use outvote::unstable::route_messages::send_route_messages;
use outvote::unstable::rules::RulesSwitch;
use outvote::unstable::settings::{Section, register_section, section};
use outvote::unstable::statements::{Approval, Signed, is_signed};
use outvote::unstable::status::{Note, StatusPart, publish_status_part, register_status_part, status_part};
use outvote::unstable::upgrades::approve_rules;
use outvote::unstable::{demo, local};
use outvote::{Answer, Cluster, Digest, NodeDir, PublicKey};
use outvote_testkit::until_async;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fs;
use std::sync::OnceLock;
use tokio::time::timeout;

const FIRST: ReplicaId = ReplicaId(0);
const SECOND: ReplicaId = ReplicaId(1);

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Prices {
    refresh_ms: u64,
}

impl Section for Prices {
    const NAME: &'static str = "prices";
    const KEYS: &'static [(&'static str, &'static str)] = &[("refresh_ms", "The time between downloads.")];

    fn check(&self) -> Result<(), String> {
        Ok(())
    }
}

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Downloads {
    done: u64,
    failed: u64,
}

impl StatusPart for Downloads {
    const NAME: &'static str = "downloads";

    fn notes(&self) -> Vec<Note> {
        vec![Note { message: format!("{} failed", self.failed), remedy: "wait".into() }]
    }
}

#[test]
fn the_replicas_own_names_cannot_be_registered() {
    #[derive(Default, Serialize, Deserialize)]
    struct Disk {}

    impl Section for Disk {
        const NAME: &'static str = "disk";
        const KEYS: &'static [(&'static str, &'static str)] = &[];

        fn check(&self) -> Result<(), String> {
            Ok(())
        }
    }

    impl StatusPart for Disk {
        const NAME: &'static str = "disk";

        fn notes(&self) -> Vec<Note> {
            Vec::new()
        }
    }

    assert!(std::panic::catch_unwind(register_section::<Disk>).is_err());
    assert!(std::panic::catch_unwind(register_status_part::<Disk>).is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_has_the_section_with_which_it_started() {
    register_section::<Prices>();
    let mut cluster = Cluster::start(4, Counter::default).await.unwrap();
    fs::write(NodeDir::new(cluster.home(FIRST).unwrap()).config(), "[prices]\nrefresh_ms = 5").unwrap();
    assert_eq!(section::<Prices>(cluster.handle(FIRST).unwrap()), Prices::default());
    cluster.stop_replica(FIRST).await.unwrap();
    cluster.start_replica(FIRST).await.unwrap();
    assert_eq!(section::<Prices>(cluster.handle(FIRST).unwrap()), Prices { refresh_ms: 5 });
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_returns_a_secret_but_no_cache() {
    let files =
        [AppFile::secret("exchange.key"), AppFile::cache("prices"), AppFile::cache_of_commands("orders")];
    register_files(&files);
    let mut cluster = Cluster::of(4).outside_demo().start(Counter::default).await.unwrap();
    cluster.stop_replica(FIRST).await.unwrap();
    let home = cluster.home(FIRST).unwrap();
    for file in files {
        fs::write(file.path(&home), "contents").unwrap();
    }
    let restoring = move || {
        let folder = tempfile::tempdir().unwrap();
        let backup = folder.path().join("backup");
        let restored = NodeDir::new(folder.path().join("restored"));
        back_up(&NodeDir::new(home), &backup, Counter::default()).unwrap();
        Restore::new(&restored).backup(backup).run(Counter::default()).unwrap();
        files.map(|file| file.path(restored.root()).exists())
    };
    assert_eq!(tokio::task::spawn_blocking(restoring).await.unwrap(), [true, false, false]);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_read_the_applications_part_of_the_status() {
    register_status_part::<Downloads>();
    let cluster = Cluster::start(4, Counter::default).await.unwrap();
    let client = cluster.client().await.unwrap();
    let replica = cluster.handle(FIRST).unwrap();
    assert_eq!(status_part::<Downloads>(&replica.status()), None);
    publish_status_part(replica, &Downloads { done: 3, failed: 2 });
    let report = until_async("a status", PATIENCE, async || client.inspect(FIRST, "status").await.ok()).await;
    assert!(report.contains(r#""downloads":{"done":3,"failed":2}"#), "{report}");
    let status = Status::from_json(report).unwrap();
    assert_eq!(status_part(&status), Some(Downloads { done: 3, failed: 2 }));
    assert_eq!(outvote_node::extension::status_notes(&status)[0].1.message, "2 failed");
    assert_eq!(status_part::<Downloads>(&local::public_status(replica)), None);
    cluster.stop().await;

    let lie =
        Status::from_json(r#"{"n": 4, "downloads": {"done": "many", "failed": 1}, "other": {}}"#).unwrap();
    assert_eq!(status_part(&lie), Some(Downloads { done: 0, failed: 1 }));
    assert_eq!(lie.n, 4);
    assert_eq!(json!(lie).get("other"), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_reach_the_application_on_other_replicas() {
    let cluster = Cluster::start(4, Counter::default).await.unwrap();
    let sender = cluster.handle(FIRST).unwrap();
    let receiver = cluster.handle(SECOND).unwrap();
    let mut direct = messages::receive(receiver);
    let mut broadcasts = messages::receive_broadcasts(receiver);

    let mut connection =
        until_async("a connection", PATIENCE, async || Connection::open(sender, SECOND).await).await;
    assert!(messages::is_reachable(sender, SECOND));
    assert!(matches!(connection.send(vec![0; 8 << 20]).await, Err(SendError::TooLong { .. })));
    connection.send(b"quote".to_vec()).await.unwrap();
    assert_eq!(timeout(PATIENCE, direct.recv()).await.unwrap().unwrap(), b"quote");

    assert_eq!(messages::broadcast(sender, vec![0; 129]), Err(SendError::TooLong { bytes_max: 128 }));
    messages::broadcast(sender, vec![7; 128]).unwrap();
    assert_eq!(timeout(PATIENCE, broadcasts.recv()).await.unwrap().unwrap(), [7; 128]);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_gets_a_response_only_from_an_application_that_takes_calls() {
    let cluster = Cluster::start(4, Counter::default).await.unwrap();
    let client = cluster.client().await.unwrap();
    let mut calls = messages::receive_client_calls(cluster.handle(FIRST).unwrap());
    tokio::spawn(async move {
        let call = calls.recv().await.unwrap();
        let length = call.message.len();
        call.respond(&json!({"length": length}));
    });
    let call = [b"price".to_vec()];
    assert_eq!(send_route_messages(&client, FIRST, &call).await.unwrap(), [br#"{"length":5}"#]);
    assert_eq!(send_route_messages(&client, SECOND, &call).await, None);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_task_observes_its_own_replica() {
    let cluster = Cluster::start(4, Counter::default).await.unwrap();
    let client = cluster.client().await.unwrap();
    let replica = cluster.handle(FIRST).unwrap();
    let mut heard = demo::heard(replica).unwrap();
    count_up(&client).await;
    let count = async || local::read_state(replica, |state| Some(state.get(b"count")?.to_vec())).await?;
    assert_eq!(until_async("the count", PATIENCE, count).await, 1u64.to_le_bytes());
    timeout(PATIENCE, local::last_executed(replica).wait_for(|block| block.0 > 0)).await.unwrap().unwrap();
    assert!(!timeout(PATIENCE, heard.recv()).await.unwrap().unwrap().is_empty());

    let own = attest(replica, Subject::Profile).await.unwrap();
    assert_eq!(own.key, cluster.committee().committee.members[0].consensus_key.to_hex());
    let name = Subject::Profile.report_name();
    let report = until_async("a profile", PATIENCE, async || client.inspect(FIRST, &name).await.ok()).await;
    assert_eq!(serde_json::from_str::<Attestation>(&report).unwrap().key, own.key);
    cluster.stop().await;
}

/// The counter counts a switch like any other operation, so the first one activates version 2.
struct CountedSwitch;

impl RulesSwitch for CountedSwitch {
    fn newest(&self) -> u16 {
        2
    }
    fn statement(&self, version: u16, _: &Committee) -> Digest {
        Digest::of_prefixed(b"shop rules", &version)
    }
    fn verify(&self, key: PublicKey, bytes: [u8; 65], signature: Signature) -> bool {
        is_signed(key, bytes, signature)
    }
    fn encode(&self, version: u16, _: &Committee, approvals: Vec<Signed<Approval>>) -> Option<Vec<u8>> {
        Some(encode(&(version, approvals)))
    }
    fn is_switch(&self, _: &[u8]) -> bool {
        true
    }
    fn decode(&self, operation: &[u8]) -> Option<(u16, Vec<Signed<Approval>>)> {
        decode(operation).ok()
    }
    fn query(&self) -> Vec<u8> {
        Vec::new()
    }
    fn active(&self, response: &Answer) -> Option<u16> {
        Some(if *response == Answer::done(vec![0; 8]) { 1 } else { 2 })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_work_after_an_upgrade_waits_until_the_rules_are_active() {
    let cluster = Cluster::start(4, Counter::default).await.unwrap();
    let replica = cluster.handle(FIRST).unwrap();
    let was_active = OnceLock::new();
    let finish = || async {
        was_active.set(local::read_state(replica, |state| state.get(b"count").is_some()).await).unwrap();
    };
    timeout(PATIENCE, Box::pin(approve_rules(replica, &CountedSwitch, finish))).await.unwrap();
    assert_eq!(was_active.get(), Some(&Some(true)));
    cluster.stop().await;
}

#[tokio::test]
async fn the_replicas_of_a_demo_share_a_reset_request_and_the_lock_on_liars() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("committee.toml"), "").unwrap();
    let first = folder.path().join("replica-0");
    let second = folder.path().join("replica-1");

    let request = demo::DemoReset { by: "ada lovelace".into(), wait: std::time::Duration::ZERO };
    request.write(&demo::demo_directory(&first)).unwrap();
    assert_eq!(demo::DemoReset::read(&demo::demo_directory(&second)), Some(request));
    assert!(demo::DemoReset::remove(folder.path()).unwrap());
    assert!(!demo::DemoReset::remove(folder.path()).unwrap());

    let lock = demo::lock_liar_changes(&first).await.unwrap().unwrap();
    assert!(demo::lock_liar_changes(&second).await.is_err());
    drop(lock);
    assert!(demo::lock_liar_changes(&second).await.unwrap().is_some());
}
