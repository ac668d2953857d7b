//! Tests uploads, downloads and their authorisation.

use super::{Fixture, SIZE};
use crate::blob_app::{Access, Command, content, reserve};
use futures_util::FutureExt as _;
use outvote::KeyPair;
use outvote::blobs::{BlobId, Manifest};
use outvote::committee::ReplicaId;
use outvote::protocol::Sequence;
use outvote_crypto::{Ed25519, Scheme as _};
use outvote_node::probes::TestBlobService;
use outvote_transport::{Limits, connect_client};
use outvote_types::blob_transfer::{BlobAction, BlobCredential, BlobRefusal, BlobRequest, BlobResponse};
use outvote_types::news::MembershipStatement;
use outvote_types::{BLOB_CHUNK_BYTES, Domain, PublicKey, ToClient, ToReplica, decode, encode};
use serde_json::json;

fn error(status: u16, code: &str) -> (u16, String) {
    (status, code.into())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upload_resumes_after_a_crash_and_is_approved_only_when_complete() {
    let mut fixture = Fixture::start(|_| "min_free = 0\ncapacity = \"3 GiB\"").await;
    assert_eq!(fixture.cluster.handle(ReplicaId(1)).unwrap().blob_capacity(), 3 << 30);
    fixture.until_counts(1, json!({"stored": 0, "missing": 0, "disk_full": false})).await;
    assert!(!fixture.directory(1).exists(), "a replica without blobs has no blob directory");

    let bytes = content(SIZE, 1);
    let id = reserve(&fixture.client, &bytes).await;
    let manifest = Manifest::of(&bytes).unwrap();
    let chunks: Vec<&[u8]> = bytes.chunks(BLOB_CHUNK_BYTES).collect();
    let status = fixture.get(1, id, "status", Access::Upload).await.json();
    assert_eq!(status, json!({"has_manifest": false, "missing": [0, 1, 2], "approvals": []}));
    assert_eq!(fixture.put(1, id, "0", chunks[0]).await.error(), error(404, "blob-missing"));
    for (part, body) in [("manifest", manifest.as_bytes()), ("2", chunks[2]), ("0", chunks[0])] {
        assert_eq!(fixture.put(1, id, part, body).await.json(), json!({}));
    }
    fixture.cluster.kill_replica(ReplicaId(1)).await.unwrap();
    fixture.cluster.start_replica(ReplicaId(1)).await.unwrap();
    let handle = fixture.cluster.handle(ReplicaId(1)).unwrap();
    handle.last_executed().wait_for(|executed| *executed >= id.sequence()).await.unwrap();
    let status = fixture.get(1, id, "status", Access::Upload).await.json();
    assert_eq!(status, json!({"has_manifest": true, "missing": [1], "approvals": []}));

    assert_eq!(fixture.put(1, id, "1", chunks[1]).await.status, 200);
    let certificate = fixture.certificate(1, id, 4).await;
    fixture.client.execute(Command::Post { id, certificate }).await.expect("the approvals are valid");
    for (part, expected) in [("manifest", manifest.as_bytes()), ("0", chunks[0]), ("2", chunks[2])] {
        let response = fixture.get(3, id, part, Access::Download).await;
        assert!(response.body == expected, "{part}: {}", response.head);
        let headers =
            ["content-type: application/octet-stream", "content-disposition: attachment", "nosniff"];
        assert!(headers.iter().all(|header| response.head.contains(header)), "{}", response.head);
    }
    let empty = fixture.post(&[], 4).await;
    assert!((0..4).all(|replica| fixture.has(replica, empty, &[])));
    fixture.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_chunk_can_be_uploaded_in_pieces() {
    let fixture = Fixture::start(|_| "min_free = 0").await;
    let bytes = content(BLOB_CHUNK_BYTES + 1000, 9);
    let id = reserve(&fixture.client, &bytes).await;
    let (first, last) = bytes.split_at(BLOB_CHUNK_BYTES);
    fixture
        .cluster
        .handle(ReplicaId(0))
        .unwrap()
        .last_executed()
        .wait_for(|executed| *executed >= id.sequence())
        .await
        .unwrap();
    assert_eq!(fixture.put(0, id, "manifest", Manifest::of(&bytes).unwrap().as_bytes()).await.status, 200);
    let body =
        |chunk: u32, offset: u32, piece: &[u8]| [&chunk.to_le_bytes(), &offset.to_le_bytes(), piece].concat();
    let put =
        async |chunk, offset, piece: &[u8]| fixture.put(0, id, "pieces", &body(chunk, offset, piece)).await;

    let download = super::authorization(Access::Download);
    let line = format!("PUT /api/v1/blobs/{id}/pieces");
    assert_eq!(
        fixture.http(0, &line, &download, &body(1, 0, &last[..9])).await.error(),
        error(403, "blob-denied")
    );
    assert_eq!(put(1, 9, &last[9..]).await.error(), error(409, "blob-piece-misplaced"));
    assert_eq!(fixture.put(0, id, "pieces", &[0; 7]).await.error(), error(400, "blob-invalid"));
    assert_eq!(put(1, 0, b"not right").await.json(), json!({}));
    assert_eq!(put(1, 9, &last[9..]).await.error(), error(400, "blob-invalid"));

    for (chunk, offset, piece) in
        [(0, 0, &first[..9]), (1, 0, &last[..9]), (0, 9, &first[9..]), (1, 9, &last[9..])]
    {
        assert_eq!(put(chunk, offset, piece).await.json(), json!({}));
    }
    fixture.certificate(0, id, 4).await;
    assert!((0..4).all(|replica| fixture.has(replica, id, &bytes)));
    fixture.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn unauthorised_and_invalid_requests_are_refused() {
    let fixture = Fixture::start(|_| "min_free = 0").await;
    let bytes = content(1000, 2);
    let id = fixture.post(&bytes, 4).await;
    for part in ["manifest", "0", "status"] {
        assert_eq!(fixture.get(0, id, part, Access::Denied).await.error(), error(403, "blob-denied"));
    }
    let download = super::authorization(Access::Download);
    let line = format!("PUT /api/v1/blobs/{id}/0");
    assert_eq!(fixture.http(0, &line, &download, &bytes).await.error(), error(403, "blob-denied"));
    assert_eq!(fixture.http(0, &line, "", &bytes).await.error(), error(403, "blob-denied"));
    let malformed = "Authorization: Query xyz\r\n";
    assert_eq!(fixture.http(0, &line, malformed, &bytes).await.error(), error(400, "bad-input"));
    assert_eq!(fixture.get(0, id, "status", Access::Download).await.json()["approvals"], json!([]));

    assert_eq!(fixture.put(0, id, "0", &content(1000, 3)).await.error(), error(400, "blob-invalid"));
    assert_eq!(fixture.put(0, id, "1", &bytes).await.error(), error(400, "blob-invalid"));
    let too_large = content(BLOB_CHUNK_BYTES + 1, 3);
    assert_eq!(fixture.put(0, id, "0", &too_large).await.error(), error(413, "body-too-large"));
    assert_eq!(fixture.get(0, id, "1", Access::Download).await.error(), error(404, "blob-missing"));
    assert_eq!(fixture.get(0, id, "-1", Access::Download).await.error(), error(400, "bad-input"));
    assert_eq!(
        fixture.http(0, "GET /api/v1/blobs/ab/0", &download, &[]).await.error(),
        error(400, "bad-input")
    );

    let manifest = Manifest::of(&bytes).unwrap();
    let unreserved = BlobId::new(id.sequence(), 7, id.digest());
    let refused = fixture.put(0, unreserved, "manifest", manifest.as_bytes()).await;
    assert_eq!(refused.error(), error(404, "blob-unknown"));
    let future = BlobId::new(Sequence(u64::MAX), 0, id.digest());
    let refused = fixture.put(0, future, "manifest", manifest.as_bytes()).await;
    assert_eq!(refused.error(), error(503, "unavailable"), "the replica might only be lagging");
    // A reservation must not cover a larger blob than it was charged for.
    let small = Command::Reserve { digest: id.digest(), size: 1, lifetime_ms: 3_600_000 };
    let small = fixture.client.execute(small).await.unwrap();
    assert_eq!(
        fixture.put(0, small, "manifest", manifest.as_bytes()).await.error(),
        error(400, "blob-invalid")
    );

    let origin = fixture.cluster.http(ReplicaId(1)).unwrap();
    let preflight = format!("Origin: http://{origin}\r\nAccess-Control-Request-Method: PUT\r\n");
    let head = fixture.http(0, &format!("OPTIONS /api/v1/blobs/{id}/0"), &preflight, &[]).await.head;
    let allowed =
        ["methods: get, post, put", "headers: content-type, authorization", "media-src 'self' blob:"];
    assert!(allowed.iter().all(|text| head.contains(text)), "{head}");

    only_members_download_as_peers(&fixture, id, &bytes).await;
    a_forged_credential_is_refused_only_after_a_pause(&fixture, id);
    a_full_send_queue_refuses_only_downloads_of_chunks(&fixture, id, &bytes).await;
    fixture.cluster.stop().await;
}

/// Returns the credential with which `signer` asks the replica that has the link key `to`.
fn peer_credential(fixture: &Fixture, signer: &Ed25519, to: PublicKey) -> BlobCredential {
    let domain = Domain::clients(&fixture.cluster.committee().committee.cluster_id());
    let signature = signer.sign(&MembershipStatement::BlobTransfer { to }.signing_bytes(&domain));
    BlobCredential::Peer { key: signer.public_key(), signature }
}

/// Returns the keys of replica 1 and of a stranger.
fn member_and_stranger(fixture: &Fixture) -> (Ed25519, Ed25519) {
    let home = outvote::NodeDir::new(fixture.cluster.home(ReplicaId(1)).unwrap());
    (Ed25519::new(home.keys().unwrap().consensus), Ed25519::new(KeyPair::generate().unwrap()))
}

async fn only_members_download_as_peers(fixture: &Fixture, id: BlobId, bytes: &[u8]) {
    let file = fixture.cluster.committee();
    let link_key = |replica: usize| file.committee.members[replica].link_key;
    let (mut reader, mut writer) =
        connect_client(&file.addresses[0], link_key(0), &Limits::default()).await.unwrap();
    let mut download = async |signer: &Ed25519, to: PublicKey| {
        let credential = peer_credential(fixture, signer, to);
        let request = BlobRequest { id, credential, action: BlobAction::GetChunk(0) };
        writer.send(&[encode(&ToReplica::Blob(request.into()))]).await.unwrap();
        loop {
            let frame = reader.next().await.unwrap().unwrap();
            if let ToClient::Blob(response) = decode(&frame).unwrap() {
                assert!(ToClient::is_blob(&frame));
                return *response;
            }
        }
    };
    let (member, stranger) = member_and_stranger(fixture);
    assert!(matches!(download(&member, link_key(0)).await, BlobResponse::Bytes(chunk) if *chunk == *bytes));
    let denied = BlobResponse::Refused(BlobRefusal::Denied);
    assert_eq!(download(&stranger, link_key(0)).await, denied);
    assert_eq!(download(&member, link_key(2)).await, denied, "a credential is valid for one recipient");
}

fn blob_service(fixture: &Fixture, replica: u16) -> TestBlobService {
    TestBlobService::of(fixture.cluster.handle(ReplicaId(replica)).unwrap()).unwrap()
}

/// Without the pause, a stranger could make a replica verify signatures without limit.
fn a_forged_credential_is_refused_only_after_a_pause(fixture: &Fixture, id: BlobId) {
    let service = blob_service(fixture, 0);
    let (member, stranger) = member_and_stranger(fixture);
    let immediate_response = |signer: &Ed25519, to: usize| {
        let credential =
            peer_credential(fixture, signer, fixture.cluster.committee().committee.members[to].link_key);
        // Peers may not ask for the status, so even a valid credential gets a refusal.
        service.answer(BlobRequest { id, credential, action: BlobAction::Status }).now_or_never()
    };
    assert_eq!(immediate_response(&member, 0), Some(BlobResponse::Refused(BlobRefusal::Denied)));
    assert_eq!([immediate_response(&member, 2), immediate_response(&stranger, 0)], [None, None]);
}

async fn a_full_send_queue_refuses_only_downloads_of_chunks(fixture: &Fixture, id: BlobId, bytes: &[u8]) {
    assert!(fixture.get(0, id, "0", Access::Download).await.body == bytes);
    // At the initial rate limit, this fills the queue for a quarter of an hour.
    blob_service(fixture, 0).occupy_uplink(1 << 30).await;
    assert_eq!(fixture.get(0, id, "0", Access::Download).await.error(), error(503, "unavailable"));
    assert_eq!(fixture.get(0, id, "status", Access::Download).await.status, 200);
    assert_eq!(fixture.put(0, id, "0", bytes).await.status, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_disk_stops_only_uploads() {
    let full = "min_free = \"1000000 TiB\"\nrepair_interval_ms = 100";
    let mut fixture = Fixture::start(|replica| if replica == 3 { full } else { "min_free = 0" }).await;
    let bytes = content(1000, 4);
    let id = fixture.post(&bytes, 3).await;
    let refused = fixture.put(3, id, "manifest", Manifest::of(&bytes).unwrap().as_bytes()).await;
    assert_eq!(refused.error(), error(507, "disk-full"));
    fixture.until_counts(3, json!({"stored": 0, "missing": 1, "disk_full": true})).await;
    assert_eq!(fixture.cluster.handle(ReplicaId(3)).unwrap().missing_blobs(), Some(1));
    // Without replica 2, no block is committed unless replica 3 votes.
    fixture.cluster.stop_replica(ReplicaId(2)).await.unwrap();
    fixture.client.execute(Command::Delete { id }).await.expect("the replica with the full disk votes");
    fixture.cluster.stop().await;
}
