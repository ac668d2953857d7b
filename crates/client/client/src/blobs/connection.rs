//! Exchanges one transfer's requests and responses with one replica.

use super::error::{BlobError, Failure};
use super::spreading::{ChunkSpreader, PIECE_BYTES};
use super::transfer::Transfer;
use outvote_session::CommitteeFile;
use outvote_transport::{FrameReader, FrameWriter, Limits};
use outvote_types::blob_transfer::{BlobAction, BlobCredential, BlobRequest, BlobResponse, BlobStatus};
use outvote_types::{BLOB_CHUNK_BYTES, Blob, PublicKey, ToClient, ToReplica, decode, encode};
use std::sync::atomic::{AtomicU32, Ordering};
use tokio::time::{Instant, sleep_until};

/// A connection that is established by its first request, and again after every failure.
#[derive(Debug)]
pub(super) struct Connection {
    transfer: Transfer,
    /// The replica's address and link key, or `None` if the committee file lacks them.
    target: Option<(String, PublicKey)>,
    stream: Option<(FrameReader, FrameWriter)>,
    spreader: ChunkSpreader,
}

impl Connection {
    pub(super) fn new(transfer: &Transfer, file: &CommitteeFile, index: usize) -> Self {
        let key = file.committee.members.get(index).map(|member| member.link_key);
        Self {
            transfer: transfer.clone(),
            target: file.addresses.get(index).cloned().zip(key),
            stream: None,
            spreader: ChunkSpreader::default(),
        }
    }

    /// Fetches the replica's status, which is unverified.
    pub(super) async fn status(&mut self) -> Result<BlobStatus, Failure> {
        let BlobResponse::Status(status) = self.request(BlobAction::Status).await? else {
            return unexpected();
        };
        Ok(status)
    }

    /// Fetches a chunk, or the manifest if `chunk` is `None`. The bytes are unverified.
    pub(super) async fn get(&mut self, chunk: Option<u32>) -> Result<Vec<u8>, Failure> {
        let action = chunk.map_or(BlobAction::GetManifest, BlobAction::GetChunk);
        let BlobResponse::Bytes(bytes) = self.request(action).await? else { return unexpected() };
        Ok(bytes.into_inner())
    }

    /// Sends a chunk, or the manifest if `chunk` is `None`.
    pub(super) async fn put(&mut self, chunk: Option<u32>, bytes: Vec<u8>) -> Result<(), Failure> {
        // Neither a manifest nor a verified chunk can exceed the limit.
        let bytes = Blob::new(bytes).unwrap_or_default();
        let action = match chunk {
            Some(chunk) => BlobAction::PutChunk(chunk, bytes),
            None => BlobAction::PutManifest(bytes),
        };
        let BlobResponse::Done = self.request(action).await? else { return unexpected() };
        Ok(())
    }

    async fn request(&mut self, action: BlobAction) -> Result<BlobResponse, Failure> {
        let link_key = self.target.as_ref().map(|(_, key)| *key).unwrap_or_default();
        let query = (self.transfer.make_query)()
            .and_then(|query| {
                let query = self.transfer.client.blob_query(self.transfer.id, link_key, query);
                query.and_then(Blob::new).ok_or_else(|| "it exceeds 64 KiB. Make it shorter".into())
            })
            .map_err(|reason| BlobError::InvalidQuery { reason })?;
        let request = BlobRequest { id: self.transfer.id, credential: BlobCredential::Query(query), action };
        let frame = encode(&ToReplica::Blob(Box::new(request)));
        let limit = self.transfer.options.chunk_timeout;
        match tokio::time::timeout(limit, self.exchange(frame)).await {
            Ok(Ok(BlobResponse::Refused(refusal))) => Err(Failure::Refused(refusal)),
            Ok(result) => result,
            Err(_) => Err(Failure::Other(format!("it did not respond within {limit:?}"))),
        }
    }

    async fn exchange(&mut self, frame: Vec<u8>) -> Result<BlobResponse, Failure> {
        // Responses carry no ID. A cancelled exchange must therefore drop the stream, or the next
        // request would receive this response.
        let (mut reader, mut writer) = match self.stream.take() {
            Some(stream) => stream,
            None => self.connect().await?,
        };
        let started = Instant::now();
        let is_chunk = frame.len() > BLOB_CHUNK_BYTES;
        let spread = self.spreader.spread();
        let sent = if is_chunk && !spread.is_zero() {
            let interval = spread / (BLOB_CHUNK_BYTES / PIECE_BYTES) as u32;
            let pieces = AtomicU32::new(0);
            let turn = |_| sleep_until(started + interval * pieces.fetch_add(1, Ordering::Relaxed));
            writer.send_paced(&frame, PIECE_BYTES, turn).await
        } else {
            writer.send(&[frame]).await
        };
        sent.map_err(Failure::other)?;
        loop {
            let frame = reader.next().await.map_err(Failure::other)?;
            let frame = frame
                .ok_or_else(|| Failure::other("it closed the connection, and may be too old for blobs"))?;
            // Skip the messages that a replica sends to every client unasked.
            if let ToClient::Blob(response) = decode(&frame).or_else(|_| unexpected())? {
                self.spreader.record(started.elapsed(), is_chunk);
                self.stream = Some((reader, writer));
                return Ok(*response);
            }
        }
    }

    async fn connect(&self) -> Result<(FrameReader, FrameWriter), Failure> {
        let (address, key) = self.target.as_ref().ok_or_else(|| Failure::other("its address is unknown"))?;
        self.transfer
            .client
            .connector()
            .connect(address, *key, &Limits::default())
            .await
            .map_err(Failure::other)
    }
}

fn unexpected<T>() -> Result<T, Failure> {
    Err(Failure::other("it sent a malformed response"))
}
