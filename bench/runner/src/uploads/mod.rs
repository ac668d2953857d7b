//! Measures blob uploads to the chat, as ratios and differences within one run.
//!
//! `speed` compares an upload on loopback with writing the same bytes to disk. `latency` measures
//! how much an upload delays messages on a slow link, which `network` provides.

mod network;

mod latency;
mod speed;

pub use latency::{LatencyReport, Phase, latency};
pub use network::{enter_network, spread_replicas};
pub use speed::{SpeedReport, speed};

use crate::error::BenchError;
use crate::pages::ROOM;
use outvote_client::{BlobUpload, Client, Executed, Manifest};
use outvote_crypto::KeyPair;
use outvote_testkit::proxy::Random;
use outvote_types::{Answer, BlobId, Digest, Domain};
use std::io::Cursor;
use std::sync::Arc;

/// Builders for the chat's blob operations and queries, which this crate cannot depend on.
#[derive(Clone, Copy, Debug)]
pub struct BlobOperations {
    /// Builds an operation that reserves a blob in a room, from its manifest's digest and its size.
    pub reserve: fn(&str, Digest, u64) -> Vec<u8>,
    /// Builds the signed query that lets a user transfer a blob.
    pub access: fn(&KeyPair, &Domain, BlobId) -> Vec<u8>,
}

/// Returns `mib` MiB of bytes that no file system can compress.
fn random_file(mib: usize) -> Arc<[u8]> {
    let mut random = Random::new(1);
    let mut bytes = vec![0; mib << 20];
    bytes
        .as_chunks_mut::<8>()
        .0
        .iter_mut()
        .for_each(|word| word.copy_from_slice(&random.next().to_le_bytes()));
    bytes.into()
}

/// Executes a chat operation that must not be rejected.
async fn execute(client: &Client, operation: Vec<u8>) -> Result<Executed, BenchError> {
    let executed = client.execute(operation).await;
    let executed =
        executed.map_err(|error| BenchError::Cluster(format!("did not execute an operation: {error}")))?;
    match &executed.answer {
        Answer::Done(_) => Ok(executed),
        Answer::Refused { message, .. } => {
            Err(BenchError::Cluster(format!("rejected an operation: {message}")))
        }
    }
}

/// Reserves a blob for `file`, and returns its upload, which has not started yet.
async fn reserve(
    (client, key): &(Client, Arc<KeyPair>),
    operations: BlobOperations,
    file: &Arc<[u8]>,
) -> Result<(BlobId, BlobUpload), BenchError> {
    let manifest = Manifest::of(file)
        .map_err(|error| BenchError::Option { option: "--upload", hint: error.to_string() })?;
    let reserved = execute(client, (operations.reserve)(ROOM, manifest.digest(), manifest.size())).await?;
    let id = BlobId::new(reserved.sequence, reserved.position, manifest.digest());
    let key = Arc::clone(key);
    let clients = Domain::clients(&client.committee().committee.cluster_id());
    let access = move || (operations.access)(&key, &clients, id);
    Ok((id, client.upload_blob(id, manifest, Cursor::new(Arc::clone(file)), access)))
}
