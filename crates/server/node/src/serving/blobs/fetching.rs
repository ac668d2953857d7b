//! Pulls a blob from the peers, and switches to another peer when one is wrong or slow.

use super::disk::Part;
use super::peers::{Peer, REQUEST_TIMEOUT};
use super::{BlobService, locked};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use outvote_ledger::KeptBlob;
use outvote_types::blob_transfer::{BlobRefusal, BlobResponse};
use outvote_types::{BlobId, PublicKey};
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use tokio::time::timeout;

/// Another peer is asked as well if a part has not arrived after this time. The first request
/// continues, because the slow connection may be this replica's own.
const SWITCH_AFTER: Duration = Duration::from_secs(4);

/// Records how long a request to a peer took, even if it is cancelled because another peer was
/// faster.
struct Stopwatch<'a>(&'a Peer, Instant);

impl Drop for Stopwatch<'_> {
    fn drop(&mut self) {
        self.0.delay_seconds.store(self.1.elapsed().as_secs(), Ordering::Relaxed);
    }
}

impl BlobService {
    /// Fetches whatever `announcer` has of a blob, in the background.
    pub(super) fn fetch_announced(self: &Arc<Self>, blob: KeptBlob, announcer: PublicKey) {
        if locked(&self.fetches).announce(blob.id, announcer) {
            let service = Arc::clone(self);
            self.workers.spawn(async move {
                let next_announcer = || locked(&service.fetches).next_announcer(blob.id);
                while let Some(announcer) = next_announcer() {
                    // After a failure, the next announcement or the repair tries again.
                    let _ = service.fetch(blob, Some(announcer)).await;
                }
            });
        }
    }

    /// Fetches the missing parts of a blob, and succeeds if the blob is then complete.
    pub(super) async fn fetch(
        &self,
        blob: KeptBlob,
        announcer: Option<PublicKey>,
    ) -> Result<(), BlobRefusal> {
        if self.workers.on_disk(|store| store.is_full()).await? {
            return Err(BlobRefusal::DiskFull);
        }
        if self.missing_chunks(blob.id).await?.is_none() {
            self.fetch_part(blob, Part::Manifest, announcer).await?;
        }
        for chunk in self.missing_chunks(blob.id).await?.ok_or(BlobRefusal::Missing)? {
            self.fetch_part(blob, Part::Chunk(chunk), announcer).await?;
        }
        Ok(())
    }

    async fn fetch_part(
        &self,
        blob: KeptBlob,
        part: Part,
        announcer: Option<PublicKey>,
    ) -> Result<(), BlobRefusal> {
        let mut untried = self.ranked_sources(blob.id, announcer);
        let mut lacking = Vec::new();
        let mut requests = FuturesUnordered::new();
        let started = Instant::now();
        while started.elapsed() < 2 * REQUEST_TIMEOUT {
            requests.extend(untried.pop_front().map(|peer: Arc<Peer>| async move {
                let stopwatch = Stopwatch(&peer, Instant::now());
                let response = peer.ask(blob.id, part.download()).await;
                drop(stopwatch);
                (peer, response)
            }));
            let Ok(next) = timeout(SWITCH_AFTER, requests.next()).await else {
                // The other peers may have received the part in the meantime.
                untried.extend(lacking.drain(..));
                continue;
            };
            let Some((peer, response)) = next else { break };
            match response {
                Some(BlobResponse::Bytes(bytes)) => {
                    match self.write_part(blob, part, bytes.into_inner()).await {
                        Err(BlobRefusal::Invalid) => {}
                        stored => return stored,
                    }
                }
                Some(BlobResponse::Refused(BlobRefusal::Missing)) => {
                    // The upload has not got this far. Its next chunk is announced again.
                    if announcer == Some(peer.member.consensus_key) && requests.is_empty() {
                        break;
                    }
                    lacking.push(peer);
                    continue;
                }
                _ => {}
            }
            peer.delay_seconds.store(REQUEST_TIMEOUT.as_secs(), Ordering::Relaxed);
        }
        Err(BlobRefusal::Missing)
    }

    /// Returns the peers in the order in which to ask them. Among equally fast peers, the announcer
    /// comes first, and the others' order depends on the blob to spread the load of a repair.
    fn ranked_sources(&self, id: BlobId, announcer: Option<PublicKey>) -> VecDeque<Arc<Peer>> {
        let mut peers = self.peers.sources();
        peers.sort_by_cached_key(|peer| {
            let key = peer.member.consensus_key;
            (peer.delay_seconds.load(Ordering::Relaxed), announcer != Some(key), key.0[0] ^ id.digest().0[0])
        });
        peers.into()
    }
}
