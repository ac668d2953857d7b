//! Transfers among honest replicas: sizes, progress, resumption and membership changes.

use super::{SIZE, has_copy, start, starting_at};
use crate::blob_app::{Access, Command, Rejection, content, download, post, reserve, upload};
use crate::support::{own, until};
use outvote::blobs::{BLOB_CHUNK_BYTES, BlobError, BlobOptions, Manifest};
use outvote::membership::MembershipChangeRequest;
use outvote::prelude::*;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

#[tokio::test(flavor = "multi_thread")]
async fn blobs_arrive_intact_and_can_be_read_from_any_chunk() {
    let (cluster, client) = start().await;
    for size in [0, 1, BLOB_CHUNK_BYTES] {
        let bytes = content(size, 1);
        assert!(download(&client, post(&client, &bytes).await).await.unwrap() == bytes, "{size} bytes");
    }
    let bytes = content(SIZE, 2);
    let id = post(&client, &bytes).await;
    // The client creates a new access query for every request.
    let is_expired = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_expired);
    let access = move || if flag.load(Ordering::SeqCst) { Access::Denied } else { Access::Download };
    let mut reading = client.download_blob(id, access);
    assert_eq!(reading.size().await.unwrap(), SIZE as u64);
    assert!(reading.chunk(1).await.unwrap().unwrap() == bytes[BLOB_CHUNK_BYTES..2 * BLOB_CHUNK_BYTES]);
    is_expired.store(true, Ordering::SeqCst);
    assert!(matches!(reading.next_chunk().await, Err(BlobError::Denied)));
    is_expired.store(false, Ordering::SeqCst);
    assert!(reading.next_chunk().await.unwrap().unwrap() == bytes[2 * BLOB_CHUNK_BYTES..]);
    assert_eq!(reading.next_chunk().await.unwrap(), None);
    assert_eq!(reading.chunk(u32::MAX).await.unwrap(), None);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_upload_resumes_with_the_missing_chunks_even_after_a_crash() {
    let (mut cluster, client) = start().await;
    let bytes = content(SIZE, 3);
    let id = reserve(&client, &bytes).await;
    let manifest = Manifest::of(&bytes).unwrap();
    // An hour per chunk keeps the client with one replica, however slow this machine is.
    let options = starting_at(1).chunk_timeout(Duration::from_secs(3600));
    let upload_from = |source: Vec<u8>| {
        client.upload_blob(id, manifest.clone(), io::Cursor::new(source), || Access::Upload).options(options)
    };
    let knows_blob = |cluster: &Cluster| own(cluster, ReplicaId(1)).executed >= id.sequence().0;
    until("the replica knows the blob", || knows_blob(&cluster)).await;
    let interrupted = upload_from(bytes[..BLOB_CHUNK_BYTES].to_vec()).await;
    assert!(matches!(interrupted, Err(BlobError::Mismatch { .. })), "{interrupted:?}");
    cluster.kill_replica(ReplicaId(1)).await.unwrap();
    cluster.start_replica(ReplicaId(1)).await.unwrap();
    until("the replica knows the blob again", || knows_blob(&cluster)).await;

    // The upload would fail if it read the first chunk again.
    let mut rest = bytes.clone();
    rest[..BLOB_CHUNK_BYTES].fill(0);
    let (sender, reports) = mpsc::channel();
    let certificate =
        upload_from(rest).on_progress(move |sent, total| sender.send((sent, total)).unwrap()).await;
    client.execute(Command::Post { id, certificate: certificate.unwrap() }).await.unwrap();
    let mut reports: Vec<_> = reports.try_iter().collect();
    reports.dedup();
    assert_eq!(
        reports,
        [BLOB_CHUNK_BYTES, 2 * BLOB_CHUNK_BYTES, SIZE].map(|sent| (sent as u64, SIZE as u64))
    );
    assert!(download(&client, id).await.unwrap() == bytes);
    cluster.stop().await;
}

/// A liar could otherwise restart an upload forever, by announcing one address after another.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_address_does_not_restart_an_upload() {
    let (mut cluster, client) = start().await;
    let bytes = content(SIZE, 5);
    let id = reserve(&client, &bytes).await;
    until("the replica knows the blob", || own(&cluster, ReplicaId(1)).executed >= id.sequence().0).await;
    let options = BlobOptions::default().first_replica(ReplicaId(1)).chunk_timeout(Duration::from_secs(3600));
    let (sender, mut reports) = tokio::sync::mpsc::unbounded_channel();
    let mut uploading = upload(&client, id, &bytes)
        .options(options)
        .on_progress(move |sent, _| sender.send(sent).unwrap())
        .into_future();
    // The upload stands still after its manifest, until it is polled again.
    tokio::select! {
        biased;
        report = reports.recv() => assert_eq!(report, Some(0)),
        result = &mut uploading => panic!("the upload has ended early: {result:?}"),
    }

    // The socket does not listen. It only keeps other tests from getting the port.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = socket.local_addr().unwrap().to_string();
    cluster.handle(ReplicaId(3)).unwrap().announce_address(&address, None).unwrap();
    let knows_address =
        |replica| cluster.handle(ReplicaId(replica)).unwrap().committee().addresses[3] == address;
    until("the replicas know the address", || (0..3).all(knows_address)).await;
    // A broken connection makes the client ask for the current addresses.
    cluster.stop_replica(ReplicaId(3)).await.unwrap();
    until("the client knows the address", || client.untyped().committee().addresses[3] == address).await;

    uploading.await.unwrap();
    // A restart would report the replica's progress a second time.
    let reports: Vec<_> = std::iter::from_fn(|| reports.try_recv().ok()).take(3).collect();
    assert_eq!(reports, [BLOB_CHUNK_BYTES, 2 * BLOB_CHUNK_BYTES, SIZE].map(|sent| sent as u64));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_repeated_upload_gets_the_approvals_of_a_new_committee() {
    let (mut cluster, client) = start().await;
    let bytes = content(SIZE, 4);
    let id = reserve(&client, &bytes).await;
    let old = upload(&client, id, &bytes).await.unwrap();

    let (_, newcomer) = cluster.add_machine().await.unwrap();
    let handle = |replica| cluster.handle(ReplicaId(replica)).unwrap();
    let request = MembershipChangeRequest { mode: None, leave: vec![ReplicaId(0)], come: vec![newcomer] };
    let change = handle(1).propose_change(request).unwrap();
    for replica in [2, 3] {
        until("the change is known", || handle(replica).approve_change(change).is_ok()).await;
    }
    until("the members change", || cluster.committee().committee.epoch().0 == 1).await;

    let outdated = client.execute(Command::Post { id, certificate: old }).await;
    assert!(matches!(outdated, Err(CallError::Application(Rejection::NotStored))), "{outdated:?}");
    let certificate = upload(&client, id, &bytes).await.unwrap();
    client.execute(Command::Post { id, certificate }).await.unwrap();
    until("the newcomer has a copy", || has_copy(&cluster, 4, id, &bytes)).await;
    assert!(download(&client, id).await.unwrap() == bytes);
    cluster.stop().await;
}
