//! The errors of transfers, and whether they are permanent.

use super::{start, starting_at};
use crate::blob_app::{Access, Command, content, download, post, reserve, upload};
use crate::support::{own, until};
use outvote::blobs::{BlobError, Manifest};
use outvote::prelude::*;
use std::fs::File;
use std::io::{self, Write as _};
use std::time::Duration;

/// Asserts that a transfer failed with this error, and whether the error is permanent.
macro_rules! assert_fails {
    ($result:expr, $error:pat, $is_permanent:expr) => {
        let error = $result.expect_err("the transfer fails");
        assert!(matches!(error, $error) && error.is_permanent() == $is_permanent, "{error:?}");
    };
}

#[tokio::test(flavor = "multi_thread")]
async fn mistakes_of_the_caller_and_refusals_by_a_quorum_are_permanent() {
    let (cluster, client) = start().await;
    let bytes = content(100, 1);
    let other = content(100, 2);
    let id = post(&client, &bytes).await;
    let manifest = Manifest::of(&bytes).unwrap();
    let source = || io::Cursor::new(bytes.clone());

    assert_fails!(client.download_blob(id, || Access::Denied).size().await, BlobError::Denied, true);
    let untyped = client.untyped();
    assert_fails!(untyped.download_blob(id, || vec![9]).size().await, BlobError::Denied, true);
    assert_fails!(
        untyped.download_blob(id, || vec![0; 70_000]).size().await,
        BlobError::InvalidQuery { .. },
        true
    );
    let by_reader = untyped.upload_blob(id, manifest.clone(), source(), || Access::Download.bytes());
    assert_fails!(by_reader.await, BlobError::Denied, true);
    assert_fails!(upload(&client, id, &other).await, BlobError::Mismatch { .. }, true);

    let wrong_size = Command::Reserve { digest: manifest.digest(), size: 99, lifetime_ms: 1_000_000 };
    let too_small = client.execute(wrong_size).await.unwrap();
    assert_fails!(upload(&client, too_small, &bytes).await, BlobError::Mismatch { .. }, true);

    let directory = tempfile::tempdir().unwrap();
    let write_only = File::create(directory.path().join("file")).unwrap();
    let unreadable =
        client.upload_blob(reserve(&client, &bytes).await, manifest, write_only, || Access::Upload);
    assert_fails!(unreadable.await, BlobError::Source(_), true);

    let deleted = client.execute(Command::Delete { id }).with_details().await.unwrap().1.sequence;
    let has_deleted = |replica| own(&cluster, ReplicaId(replica)).executed >= deleted.0;
    until("all replicas have executed the deletion", || (0..4).all(has_deleted)).await;
    assert_fails!(download(&client, id).await, BlobError::NotFound, true);
    assert_fails!(upload(&client, id, &bytes).await, BlobError::NotFound, true);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn one_full_disk_is_tolerated_and_two_cause_a_temporary_error() {
    let (mut cluster, client) = start().await;
    let bytes = content(100, 3);
    let first = reserve(&client, &bytes).await;
    let second = reserve(&client, &bytes).await;
    fill_disk(&mut cluster, ReplicaId(2)).await;
    upload(&client, first, &bytes).options(starting_at(2)).await.expect("one refusal is not final");
    fill_disk(&mut cluster, ReplicaId(3)).await;
    assert_fails!(upload(&client, second, &bytes).options(starting_at(2)).await, BlobError::DiskFull, false);
    cluster.stop().await;
}

async fn fill_disk(cluster: &mut Cluster, replica: ReplicaId) {
    cluster.stop_replica(replica).await.unwrap();
    let path = cluster.home(replica).unwrap().join("config/config.toml");
    writeln!(File::options().append(true).open(path).unwrap(), "[blobs]\nmin_free = \"1000000 TiB\"")
        .unwrap();
    cluster.start_replica(replica).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn an_upload_without_a_quorum_fails_temporarily_and_finishes_when_replicas_return() {
    let (mut cluster, client) = start().await;
    let bytes = content(100, 4);
    let id = reserve(&client, &bytes).await;
    for replica in [2, 3] {
        cluster.stop_replica(ReplicaId(replica)).await.unwrap();
    }
    let impatient = starting_at(0).retry_timeout(Duration::ZERO);
    let error = upload(&client, id, &bytes).options(impatient).await.unwrap_err();
    assert!(!error.is_permanent() && error.to_string().contains("replica 3: "), "{error}");
    cluster.start_replica(ReplicaId(3)).await.unwrap();
    let certificate = upload(&client, id, &bytes).options(starting_at(0)).await.unwrap();
    assert!(certificate.verify(id, &cluster.committee().committee));
    cluster.stop().await;
}
