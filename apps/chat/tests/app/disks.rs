//! Tests what users see when replicas lack disk space, or have deleted old blocks.

use crate::cluster::{Cluster, PATIENCE, Person, submission};
use outvote_chat::ChatOperation;
use outvote_sdk::committee::ReplicaId;
use outvote_testkit::until_async;

const MIB: u64 = 1 << 20;
const HISTORY: &str = "/api/v1/rooms/lobby/messages";

fn post(text: &str) -> ChatOperation {
    ChatOperation::Post { room: "lobby".into(), text: text.into() }
}

async fn registered(cluster: &Cluster, name: &str) -> Person {
    let mut person = Person::new();
    person.does(cluster, 0, ChatOperation::Register { name: name.into() }).await;
    person
}

fn set_free_space(cluster: &Cluster, ids: &[u16], bytes: u64) {
    ids.iter().for_each(|id| cluster.replicas.handle(ReplicaId(*id)).unwrap().simulate_free_space(bytes));
}

async fn until_metric(cluster: &Cluster, id: usize, line: &str) {
    cluster.get_until(id, "/metrics", |metrics| metrics.text().lines().any(|found| found == line)).await;
}

// D29, G74
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn without_a_quorum_of_disks_only_reads_and_deletions_work_until_there_is_space() {
    let cluster = Cluster::start_without_timeouts().await;
    let mut ada = registered(&cluster, "ada").await;
    let mut ben = registered(&cluster, "ben").await;
    set_free_space(&cluster, &[2, 3], 3000 * MIB);
    until_metric(&cluster, 2, "outvote_is_disk_low 1").await;
    ada.does(&cluster, 2, post("early")).await;

    set_free_space(&cluster, &[2, 3], 400 * MIB);
    for id in 0..4 {
        until_metric(&cluster, id, "outvote_is_refusing_writes 1").await;
    }
    let waiting = submission(&ben.sign(&cluster, &post("late")));
    assert_eq!(cluster.post(0, "/api/v1/submit", &waiting).await.error(), (507, "disk-full".into()));
    let delete = ChatOperation::HideMessage { room: "lobby".into(), index: 0 };
    until_committed(&cluster, &submission(&ada.sign(&cluster, &delete))).await;
    let history = cluster.get_until(3, HISTORY, |page| page.text().contains("hid message 0")).await;
    assert!(!history.text().contains("late"), "{}", history.text());

    set_free_space(&cluster, &[2], 9000 * MIB);
    assert_eq!(until_committed(&cluster, &waiting).await["answer"]["index"], 2);
    cluster.stop().await;
}

/// Sends a request until it is no longer pending, as the web app does.
async fn until_committed(cluster: &Cluster, request: &serde_json::Value) -> serde_json::Value {
    let committed = async || {
        Some(cluster.post(0, "/api/v1/submit", request).await.json())
            .filter(|json| json["outcome"] == "committed")
    };
    until_async("the request is committed", PATIENCE, committed).await
}

// D29
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_leader_with_a_full_disk_pauses_and_later_catches_up_and_votes() {
    let mut cluster = Cluster::start_without_timeouts().await;
    let mut ada = registered(&cluster, "ada").await;
    set_free_space(&cluster, &[0], 100 * MIB);
    cluster.get_until(0, "/readyz", |ready| ready.text().contains("its disk is full")).await;
    ada.does(&cluster, 1, post("meanwhile")).await;
    assert!(!cluster.get(0, HISTORY).await.text().contains("meanwhile"));

    set_free_space(&cluster, &[0], 9000 * MIB);
    cluster.get_until(0, HISTORY, |page| page.text().contains("meanwhile")).await;
    cluster.stop_replica(3).await;
    until_committed(&cluster, &submission(&ada.sign(&cluster, &post("with its vote")))).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_outlives_its_block_and_its_receipt_is_reported_as_forgotten() {
    let builder = outvote::Cluster::of(4).checkpoint_interval(4);
    let cluster = Cluster::of(builder.configure(|config| config.limits.retain_blocks = 4)).await;
    let mut ada = registered(&cluster, "ada").await;
    let first = until_committed(&cluster, &submission(&ada.sign(&cluster, &post("the oldest")))).await;
    for _ in 0..24 {
        ada.does(&cluster, 0, post("newer")).await;
    }
    let path =
        format!("/api/v1/receipts?sequence={}&position={}", first["sequence"], first["answer"]["position"]);
    let gone = cluster.get_until(0, &path, |response| response.status == 410).await;
    assert_eq!(gone.error().1, "receipt-forgotten");
    assert!(cluster.get(0, HISTORY).await.text().contains("the oldest"));
    cluster.stop().await;
}
