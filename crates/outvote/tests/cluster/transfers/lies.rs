//! Transfers that start at a replica that lies about blobs.

use super::{SIZE, blob_directory, has_copy, start, starting_at};
use crate::blob_app::{Access, Command, Files, content, reserve, upload};
use crate::support::until;
use outvote::blobs::{BlobCertificate, BlobId};
use outvote::prelude::*;
use std::time::Duration;

const LIAR: u16 = 1;
const HONEST: [u16; 3] = [0, 2, 3];
/// A slow liar needs 70 s for a chunk. An honest replica can need 4 s, because a busy processor
/// lowers its rate limit to as little as 64 KiB/s.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);

fn lies_told(cluster: &Cluster, lie: &str) -> u64 {
    cluster.handle(ReplicaId(LIAR)).unwrap().demo().lies_told(lie)
}

/// Posts a blob whose upload starts at replica `first`, and checks that the liar told `lie`.
async fn post_despite(
    lie: &str,
    first: u16,
    cluster: &Cluster,
    client: &TypedClient<Files>,
    bytes: &[u8],
) -> (BlobId, BlobCertificate) {
    cluster.behave(ReplicaId(LIAR), lie).unwrap();
    let id = reserve(client, bytes).await;
    let certificate = upload(client, id, bytes).options(starting_at(first)).await.expect(lie);
    client.execute(Command::Post { id, certificate: certificate.clone() }).await.expect(lie);
    until(&format!("the liar has told {lie}"), || lies_told(cluster, lie) > 0).await;
    (id, certificate)
}

async fn download_from_liar(client: &TypedClient<Files>, id: BlobId) -> Vec<u8> {
    client.download_blob(id, || Access::Download).options(starting_at(LIAR)).read_to_end().await.unwrap()
}

/// Downloads a whole blob, and asks the liar for the first chunk. A client leaves a replica that is
/// slow to send the manifest, so this fetches the manifest before it chooses the liar.
async fn download_asking_liar_first(client: &TypedClient<Files>, id: BlobId) -> Vec<u8> {
    let mut download = client.download_blob(id, || Access::Download);
    download.size().await.unwrap();
    download.options(starting_at(LIAR).chunk_timeout(CHUNK_TIMEOUT)).read_to_end().await.unwrap()
}

fn signers(certificate: &BlobCertificate) -> Vec<u16> {
    certificate.approvals().iter().map(|approval| approval.body.replica.0).collect()
}

/// Restarts a replica without any of its data.
async fn lose_disk(cluster: &mut Cluster, replica: u16) {
    cluster.kill_replica(ReplicaId(replica)).await.unwrap();
    std::fs::remove_dir_all(cluster.home(ReplicaId(replica)).unwrap().join("data")).unwrap();
    cluster.start_replica(ReplicaId(replica)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_posted_blob_survives_a_false_approval_and_a_lost_disk() {
    let (mut cluster, client) = start().await;
    let bytes = content(SIZE, 1);
    // While replica 3 is offline, the certificate needs the liar, and only two copies exist.
    cluster.stop_replica(ReplicaId(3)).await.unwrap();
    let (id, certificate) = post_despite("blob-approve-unstored", 0, &cluster, &client, &bytes).await;
    assert_eq!(signers(&certificate), [0, LIAR, 2]);
    assert_eq!(
        [0, LIAR, 2, 3].map(|replica| has_copy(&cluster, replica, id, &bytes)),
        [true, false, true, false]
    );

    lose_disk(&mut cluster, 2).await;
    assert!(download_from_liar(&client, id).await == bytes);
    cluster.start_replica(ReplicaId(3)).await.unwrap();
    until("the copies are restored", || {
        HONEST.iter().all(|replica| has_copy(&cluster, *replica, id, &bytes))
    })
    .await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_posted_blob_survives_a_withheld_approval_and_a_lost_disk() {
    let (mut cluster, client) = start().await;
    let bytes = content(SIZE, 2);
    let (id, certificate) = post_despite("blob-never-approve", LIAR, &cluster, &client, &bytes).await;
    assert_eq!(signers(&certificate), HONEST);
    cluster.stop_replica(ReplicaId(LIAR)).await.unwrap();
    lose_disk(&mut cluster, 2).await;
    assert!(download_from_liar(&client, id).await == bytes);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn an_upload_finishes_elsewhere_if_a_replica_discards_it_or_fakes_progress() {
    let (cluster, client) = start().await;
    for (lie, seed) in [("blob-discard", 3), ("blob-fake-progress", 4)] {
        let bytes = content(SIZE, seed);
        let (id, _) = post_despite(lie, LIAR, &cluster, &client, &bytes).await;
        let copies = HONEST.iter().filter(|replica| has_copy(&cluster, **replica, id, &bytes)).count();
        assert!(copies >= 2, "{lie}: {copies} copies");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn clients_and_peers_leave_a_replica_that_serves_wrong_or_slow_chunks() {
    let (cluster, client) = start().await;
    for (lie, seed) in [("blob-wrong-chunks", 5), ("blob-slow-chunks", 6)] {
        let bytes = content(SIZE, seed);
        // At first only the liar has the blob, so the peers have to ask it.
        let (id, _) = post_despite(lie, LIAR, &cluster, &client, &bytes).await;
        until(lie, || HONEST.iter().all(|replica| has_copy(&cluster, *replica, id, &bytes))).await;
        let told_to_peers = lies_told(&cluster, lie);
        assert!(download_asking_liar_first(&client, id).await == bytes, "{lie}");
        until("the liar has lied to the client", || lies_told(&cluster, lie) > told_to_peers).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_client_discards_duplicate_foreign_and_forged_approvals() {
    let (cluster, client) = start().await;
    for lie in ["blob-duplicate-approvals", "blob-foreign-approvals", "blob-forged-approvals"] {
        let (id, certificate) = post_despite(lie, LIAR, &cluster, &client, &content(100, 7)).await;
        assert!(certificate.verify(id, &cluster.committee().committee), "{lie}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn honest_replicas_store_nothing_of_an_unreserved_blob() {
    let (cluster, client) = start().await;
    let mut reserved = Vec::new();
    // The second upload gives the peers time to act on the announcement that came with the first.
    for seed in [8, 9] {
        let (id, _) =
            post_despite("blob-announce-unreserved", LIAR, &cluster, &client, &content(100, seed)).await;
        reserved.push(id.to_string());
    }
    for entry in
        HONEST.iter().flat_map(|replica| std::fs::read_dir(blob_directory(&cluster, *replica)).unwrap())
    {
        let name = entry.unwrap().file_name().into_string().unwrap();
        assert!(reserved.iter().any(|id| name.starts_with(id)), "{name}");
    }
    cluster.stop().await;
}
