//! Tests the repair, the verification and the sweep, and that blobs outlive the replicas.

use super::{Fixture, SIZE};
use crate::blob_app::{Access, Command, content, reserve};
use crate::support::until;
use outvote::blobs::{BlobId, Manifest};
use outvote::committee::ReplicaId;
use outvote::membership::MembershipChangeRequest;
use outvote::prelude::*;
use outvote::protocol::Sequence;
use outvote::replica::status::Standing;
use outvote_util::os::FileAt as _;
use serde_json::json;
use std::fs;
use std::path::Path;

fn corrupt(path: &Path, offset: u64) {
    fs::OpenOptions::new().write(true).open(path).unwrap().write_all_at(b"damage", offset).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn deleted_corrupted_and_missed_blobs_are_repaired() {
    let mut fixture = Fixture::start(|replica| match replica {
        1 => "min_free = 0\nrepair_interval_ms = 100\nverify_interval_ms = 300",
        2 => "min_free = 0\nrepair_interval_ms = 100",
        _ => "min_free = 0",
    })
    .await;
    let bytes = content(SIZE, 5);
    // The first page of the application's list is now empty.
    fixture.client.execute(Command::Pad { count: 300 }).await.unwrap();
    let id = fixture.post(&bytes, 4).await;

    corrupt(&fixture.file(1, id, "blob"), 300_000);
    fs::remove_file(fixture.file(2, id, "blob")).unwrap();
    until("the verification repairs a corrupted chunk", || fixture.has(1, id, &bytes)).await;
    until("the scan restores a deleted file", || fixture.has(2, id, &bytes)).await;
    let manifest = Manifest::of(&bytes).unwrap();
    corrupt(&fixture.file(2, id, "manifest"), 10);
    let is_restored =
        || fs::read(fixture.file(2, id, "manifest")).is_ok_and(|file| file == manifest.as_bytes());
    until("the scan restores a corrupted manifest", || is_restored() && fixture.has(2, id, &bytes)).await;

    // Replica 0 would not verify this blob for weeks, but it checks each chunk that it serves.
    corrupt(&fixture.file(0, id, "blob"), 0);
    assert_eq!(fixture.get(0, id, "0", Access::Download).await.error(), (404, "blob-missing".into()));
    until("a failed download starts a repair", || fixture.has(0, id, &bytes)).await;

    fixture.cluster.stop_replica(ReplicaId(3)).await.unwrap();
    fs::remove_dir_all(fixture.directory(3)).unwrap();
    let missed = fixture.post(b"posted while replica 3 was offline", 3).await;
    fixture.cluster.start_replica(ReplicaId(3)).await.unwrap();
    fixture.until_counts(3, json!({"stored": 2, "missing": 0, "disk_full": false})).await;
    assert!(fixture.has(3, id, &bytes) && fixture.has(3, missed, b"posted while replica 3 was offline"));
    fixture.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_sweep_removes_only_released_and_expired_blobs() {
    let fixture = Fixture::start(|_| "min_free = 0\nsweep_interval_ms = 100").await;
    let bytes = content(1000, 6);
    // The first page of the application's list is now empty.
    fixture.client.execute(Command::Pad { count: 300 }).await.unwrap();
    let kept = fixture.post(&bytes, 4).await;
    let reserved = reserve(&fixture.client, &bytes).await;
    fixture.upload(0, reserved, &bytes).await;
    fixture.certificate(0, reserved, 4).await;
    let deleted = fixture.post(&bytes, 4).await;
    // The agreed time stands still until the next block, so even this reservation can be used.
    let short = Command::Reserve { digest: kept.digest(), size: 1000, lifetime_ms: 1 };
    let abandoned = fixture.client.execute(short).await.unwrap();
    fixture.upload(0, abandoned, &bytes).await;
    fixture.certificate(0, abandoned, 4).await;
    // A replica whose state was restored from a backup has blobs that are newer than its state.
    let newer = BlobId::new(Sequence(1_000_000), 0, kept.digest());
    for extension in ["manifest", "blob"] {
        fs::copy(fixture.file(0, kept, extension), fixture.file(0, newer, extension)).unwrap();
    }

    fixture.client.execute(Command::Delete { id: deleted }).await.unwrap();
    let is_gone =
        |replica, id| ["manifest", "blob", "part"].iter().all(|end| !fixture.file(replica, id, end).exists());
    until("released and expired blobs leave every disk", || {
        (0..4).all(|replica| is_gone(replica, deleted) && is_gone(replica, abandoned))
    })
    .await;
    assert!(
        (0..4).all(|replica| fixture.has(replica, kept, &bytes) && fixture.has(replica, reserved, &bytes))
    );
    assert!(fixture.has(0, newer, &bytes));
    assert_eq!(
        fixture.get(0, abandoned, "status", Access::Upload).await.error(),
        (404, "blob-unknown".into())
    );
    fixture.cluster.stop().await;
}

/// Replaces the member with this index by a new replica, and returns the new replica's number.
async fn replace(fixture: &mut Fixture, members: &[u16], index: u16) -> u16 {
    let (new, newcomer) = fixture.cluster.add_machine().await.unwrap();
    let handle = |replica: u16| fixture.cluster.handle(ReplicaId(replica)).unwrap();
    let epoch = fixture.cluster.committee().committee.epoch().0;
    let has_entered = |replica: u16, epoch: u64| {
        let report = handle(replica).report();
        report.epoch == epoch && report.standing == Standing::Member
    };
    until("the members run", || members.iter().all(|member| has_entered(*member, epoch))).await;
    let request = MembershipChangeRequest { mode: None, leave: vec![ReplicaId(index)], come: vec![newcomer] };
    let change = handle(members[0]).propose_change(request).unwrap();
    for member in &members[1..3] {
        until("the change is known", || handle(*member).approve_change(change).is_ok()).await;
    }
    until("the new replica is a member", || has_entered(new.0, epoch + 1)).await;
    new.0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn blobs_survive_the_replacement_of_all_replicas_in_turn() {
    let mut fixture = Fixture::start(|_| "min_free = 0").await;
    let bytes = content(SIZE, 7);
    let rare_bytes = content(1000, 8);
    let id = fixture.post(&bytes, 4).await;
    let rare = fixture.post(&rare_bytes, 4).await;
    let mut members = [0, 1, 2, 3];
    for index in 0..4 {
        members[usize::from(index)] = replace(&mut fixture, &members, index).await;
        fixture.until_counts(index + 4, json!({"stored": 2, "missing": 0, "disk_full": false})).await;
        fixture.cluster.stop_replica(ReplicaId(index)).await.unwrap();
    }
    assert!(members.iter().all(|member| fixture.has(*member, id, &bytes)));

    // Replica 7 leaves with the only copy of a blob. It is not in the committee files with which
    // the others were set up, and they restart after it has left.
    let successor = replace(&mut fixture, &members, 3).await;
    let key = fixture.cluster.home(ReplicaId(7)).unwrap().join("keys/consensus.key");
    until("the new committee has taken over the state", || !key.exists()).await;
    for member in [4, 5, 6, successor] {
        fixture.cluster.stop_replica(ReplicaId(member)).await.unwrap();
    }
    for member in 4..7 {
        fs::remove_file(fixture.file(member, rare, "blob")).unwrap();
        fixture.cluster.start_replica(ReplicaId(member)).await.unwrap();
    }
    until("the former member serves its copy", || {
        (4..7).all(|member| fixture.has(member, rare, &rare_bytes))
    })
    .await;
    assert_eq!(fixture.get(7, id, "0", Access::Download).await.error(), (503, "unavailable".into()));

    // The new committee approves uploads too.
    let later = reserve(&fixture.cluster.client().await.unwrap().typed(), &rare_bytes).await;
    fixture.upload(4, later, &rare_bytes).await;
    assert!(fixture.certificate(4, later, 3).await.verify(later, &fixture.cluster.committee().committee));
    fixture.cluster.stop().await;
}
