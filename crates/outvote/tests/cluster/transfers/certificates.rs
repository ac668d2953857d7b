//! The check that an application applies to a blob's certificate.

use crate::blob_app::{Command, Files, Rejection, content, reserve};
use outvote::blobs::{BlobCertificate, BlobId};
use outvote::prelude::*;

#[tokio::test(flavor = "multi_thread")]
async fn a_post_needs_a_quorum_of_distinct_and_valid_approvals_for_its_own_blob() {
    let cluster = Cluster::start(4, || Files.into_application()).await.unwrap();
    let client = cluster.client().await.unwrap().typed::<Files>();
    let id = reserve(&client, &content(9, 1)).await;
    let other = reserve(&client, &content(9, 1)).await;
    let approve = |replica, id: BlobId| {
        cluster.handle(ReplicaId(replica)).unwrap().approve(id.approval_statement()).unwrap()
    };
    let mut forged = approve(3, id);
    let mut relabelled = approve(2, other);
    let mut stranger = approve(2, id);
    forged.body.replica = ReplicaId(2);
    relabelled.body.statement = id.approval_statement();
    stranger.body.replica = ReplicaId(4);

    let post = |last: Vec<_>| {
        let certificate =
            BlobCertificate::new([vec![approve(0, id), approve(1, id)], last].concat()).unwrap();
        client.execute(Command::Post { id, certificate })
    };
    for (name, last) in [
        ("too few", vec![]),
        ("duplicate", vec![approve(1, id)]),
        ("duplicate out of order", vec![approve(0, id)]),
        ("foreign", vec![approve(2, other)]),
        ("relabelled", vec![relabelled]),
        ("forged", vec![forged]),
        ("not a member", vec![stranger]),
    ] {
        let result = post(last).await;
        assert!(matches!(result, Err(CallError::Application(Rejection::NotStored))), "{name}: {result:?}");
    }
    assert_eq!(post(vec![approve(3, id)]).await.unwrap(), id);

    let json = serde_json::to_string(&id).unwrap();
    assert_eq!(json, format!("\"{id}\""));
    assert_eq!(serde_json::from_str::<BlobId>(&json).unwrap(), id);
    cluster.stop().await;
}
