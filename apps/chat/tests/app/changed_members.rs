//! Tests that the HTTP API keeps serving while a replica is replaced.

use crate::cluster::{Cluster, Person, submission};
use crate::served::{create, post, register};
use outvote::membership::{Learner, MembershipChangeRequest};
use outvote::replica::status::Standing;
use outvote_chat::{Access, NEWEST_RULES};
use outvote_sdk::committee::ReplicaId;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn browsers_keep_writing_across_an_epoch_change_and_the_new_replica_serves_them() {
    let mut cluster = Cluster::start_with_first_rules().await;
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    ada.does(&cluster, 0, create("lobby", Access::Public)).await;
    let (new, newcomer) = cluster.replicas.add_machine().await.unwrap();
    cluster.pages.push(cluster.replicas.http(new).unwrap());
    assert_eq!(cluster.get_json(4, "/status").await["standing"], "newcomer");
    assert_eq!((cluster.get(4, "/readyz").await.status, cluster.get(4, "/metrics").await.status), (503, 200));

    let handle = |id| cluster.replicas.handle(ReplicaId(id)).unwrap();
    let come = vec![Learner { name: "dee".into(), ..newcomer }];
    let change = handle(0)
        .propose_change(MembershipChangeRequest { mode: None, leave: vec![ReplicaId(3)], come })
        .unwrap();
    for id in [1, 2] {
        let shown =
            cluster.get_until(id.into(), "/status", |status| status.json()["changes"] != json!([])).await;
        assert_eq!(shown.json()["changes"][0]["id"], change.to_hex());
        handle(id).approve_change(change).unwrap();
    }
    // Write through the same replica until the epoch has changed, and then through the new replica.
    let mut posted = 0;
    let mut since = 0;
    while since < 2 {
        since +=
            usize::from(handle(0).report().epoch == 1 && handle(4).report().standing == Standing::Member);
        let body = submission(&ada.sign(&cluster, &post("lobby", "hello")));
        let answer = loop {
            let answer = cluster.post([0, 0, 4][since], "/api/v1/submit", &body).await.json();
            if answer["outcome"] != "pending" {
                break answer;
            }
        };
        assert_eq!(
            (&answer["outcome"], &answer["answer"]["index"]),
            (&json!("committed"), &json!(posted)),
            "{answer}"
        );
        posted += 1;
        assert!(posted < 10_000, "the members change");
    }
    let shown = cluster.get(0, "/api/v1/cluster").await;
    assert_eq!((&shown.json()["epoch"], &shown.json()["members"][3]["name"]), (&json!(1), &json!("dee")));
    assert!(shown.headers["content-security-policy"].contains(&format!("http://{}", cluster.pages[4])));
    // G2: only two replicas approved newer rules before. The new replica completes the quorum.
    cluster.get_until(4, "/api/v1/rules", |rules| rules.json()["version"] == NEWEST_RULES).await;
    cluster.stop().await;
}
