//! Tests the replicas' blob service through its HTTP routes and its files on disk.

mod routes;
mod upkeep;

use crate::blob_app::{Access, Command, Files, reserve};
use crate::support::PATIENCE;
use outvote::blobs::{BlobCertificate, BlobId, Manifest};
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote::testing::ClusterBuilder;
use outvote_testkit::{holds_within_async, raise_open_file_limit, until_async};
use outvote_types::{BLOB_CHUNK_BYTES, decode};
use serde_json::Value;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::PathBuf;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// Two whole chunks and a short one.
const SIZE: usize = 2 * BLOB_CHUNK_BYTES + 1000;

struct Response {
    status: u16,
    /// The status line and the headers, in lower case.
    head: String,
    body: Vec<u8>,
}

impl Response {
    fn json(&self) -> Value {
        serde_json::from_slice(&self.body).expect("the response is JSON")
    }

    fn error(&self) -> (u16, String) {
        (self.status, self.json()["error"]["code"].as_str().expect("the response is an error").into())
    }
}

/// Four replicas of [`Files`], and a client.
struct Fixture {
    cluster: Cluster,
    client: TypedClient<Files>,
}

impl Fixture {
    /// Starts a cluster in which each replica has the `[blobs]` section that `settings` returns.
    async fn start(settings: impl Fn(u16) -> &'static str) -> Self {
        raise_open_file_limit();
        let stopped = (0..4).map(ReplicaId).fold(Cluster::of(4), ClusterBuilder::without);
        let mut cluster = stopped.start(|| Files.into_application()).await.unwrap();
        for replica in 0..4 {
            let path = cluster.home(ReplicaId(replica)).unwrap().join("config/config.toml");
            let mut config = std::fs::OpenOptions::new().append(true).open(path).unwrap();
            writeln!(config, "[blobs]\n{}", settings(replica)).unwrap();
            cluster.start_replica(ReplicaId(replica)).await.unwrap();
        }
        let client = cluster.client().await.unwrap().typed();
        Self { cluster, client }
    }

    async fn http(&self, replica: u16, line: &str, headers: &str, body: &[u8]) -> Response {
        let address = self.cluster.http(ReplicaId(replica)).unwrap();
        let mut stream = TcpStream::connect(address).await.unwrap();
        let head = format!(
            "{line} HTTP/1.1\r\nHost: {address}\r\n{headers}Content-Length: {}\r\nConnection: close\r\n\r\n",
            body.len()
        );
        stream.write_all(&[head.as_bytes(), body].concat()).await.unwrap();
        let mut bytes = Vec::new();
        stream.read_to_end(&mut bytes).await.unwrap();
        let body = bytes.split_off(bytes.windows(4).position(|end| end == b"\r\n\r\n").unwrap() + 4);
        let head = String::from_utf8(bytes).unwrap().to_lowercase();
        Response { status: head[9..12].parse().unwrap(), head, body }
    }

    async fn get(&self, replica: u16, id: BlobId, part: &str, access: Access) -> Response {
        self.http(replica, &format!("GET /api/v1/blobs/{id}/{part}"), &authorization(access), &[]).await
    }

    async fn put(&self, replica: u16, id: BlobId, part: &str, body: &[u8]) -> Response {
        self.http(replica, &format!("PUT /api/v1/blobs/{id}/{part}"), &authorization(Access::Upload), body)
            .await
    }

    async fn upload(&self, replica: u16, id: BlobId, bytes: &[u8]) {
        let manifest = Manifest::of(bytes).unwrap();
        assert_eq!(self.put(replica, id, "manifest", manifest.as_bytes()).await.status, 200);
        for (number, chunk) in bytes.chunks(BLOB_CHUNK_BYTES).enumerate() {
            assert_eq!(self.put(replica, id, &number.to_string(), chunk).await.status, 200);
        }
    }

    /// Polls one replica until it has collected `count` approvals.
    async fn certificate(&self, replica: u16, id: BlobId, count: usize) -> BlobCertificate {
        let approvals = until_async("the approvals arrive", PATIENCE, async || {
            let status = self.get(replica, id, "status", Access::Upload).await.json();
            Some(status["approvals"].as_array().unwrap().clone()).filter(|all| all.len() >= count)
        })
        .await;
        let approval = |text: &Value| decode(&from_hex(text.as_str().unwrap())).unwrap();
        BlobCertificate::new(approvals.iter().map(approval).collect()).unwrap()
    }

    /// Reserves a blob, uploads it to replica 0, and posts it once `count` replicas have stored it.
    async fn post(&self, bytes: &[u8], count: usize) -> BlobId {
        let id = reserve(&self.client, bytes).await;
        self.upload(0, id, bytes).await;
        let certificate = self.certificate(0, id, count).await;
        self.client.execute(Command::Post { id, certificate }).await.expect("the blob is posted")
    }

    /// Waits until a replica's `/status` has these counts.
    async fn until_counts(&self, replica: u16, expected: Value) {
        let is_reported =
            async || self.http(replica, "GET /status", "", &[]).await.json()["blobs"] == expected;
        assert!(
            holds_within_async(PATIENCE, is_reported).await,
            "replica {replica} never reported {expected}"
        );
    }

    fn directory(&self, replica: u16) -> PathBuf {
        self.cluster.home(ReplicaId(replica)).unwrap().join("data/blobs")
    }

    fn file(&self, replica: u16, id: BlobId, extension: &str) -> PathBuf {
        self.directory(replica).join(format!("{id}.{extension}"))
    }

    fn has(&self, replica: u16, id: BlobId, bytes: &[u8]) -> bool {
        self.file(replica, id, "manifest").exists()
            && std::fs::read(self.file(replica, id, "blob")).is_ok_and(|stored| stored == bytes)
    }
}

fn authorization(access: Access) -> String {
    let mut header = String::from("Authorization: Query ");
    access.bytes().iter().for_each(|byte| write!(header, "{byte:02x}").unwrap());
    header + "\r\n"
}

fn from_hex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}
