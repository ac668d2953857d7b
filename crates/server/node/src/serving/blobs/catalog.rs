//! Reads from the application's state which blobs exist, and who may transfer them.

use crate::execution::{ExecutionJob, with_ledger};
use crate::serving::ServingState;
use outvote_ledger::{BlobAccess, ExecutionError, Executor, KeptBlob};
use outvote_types::blob_transfer::BlobRefusal;
use outvote_types::{BlobId, PublicKey, Sequence, SequenceOffset, WallTime};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;

/// How long a request waits for this replica to execute the block that reserved the blob.
const LAG_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum number of blobs that the application lists in one call.
const PAGE_BLOBS: usize = 256;
/// B3: while blocks are being executed, each read is followed by a pause of this multiple of its
/// duration, as for queries.
const PAUSE_FACTOR: u32 = 3;

/// The application's view of blobs.
pub(super) struct Catalog {
    state: Arc<ServingState>,
    execution: Sender<ExecutionJob>,
    /// B1: the execution thread's queue holds one read for clients, and one for replicas, so a
    /// flood of clients' requests delays neither blocks nor peers.
    client_turn: Arc<Semaphore>,
    replica_turn: Arc<Semaphore>,
}

/// A part of the application's list of blobs.
pub(super) struct Page {
    /// The listed blobs, without the expired reservations.
    pub(super) blobs: Vec<KeptBlob>,
    /// The start of the next page, or `None` if the list has ended.
    pub(super) next: Option<BlobId>,
    /// The last executed block, in the application's numbering, which blob IDs use too.
    pub(super) executed: Sequence,
}

impl Catalog {
    pub(super) fn new(state: &Arc<ServingState>, execution: Sender<ExecutionJob>) -> Self {
        let turn = || Arc::new(Semaphore::new(1));
        Self { state: Arc::clone(state), execution, client_turn: turn(), replica_turn: turn() }
    }

    /// Returns a listed blob, and the access that a client's key and `query` grant. Without a
    /// query, the access is `Denied`.
    pub(super) async fn look_up(
        &self,
        id: BlobId,
        query: Option<(Option<PublicKey>, Vec<u8>)>,
    ) -> Result<(KeptBlob, BlobAccess), BlobRefusal> {
        let origin = self.state.identity().origin();
        let mut executed = self.state.status.executed();
        let reservation = executed.wait_for(|executed| origin.number_of(*executed) >= id.sequence());
        drop(tokio::time::timeout(LAG_TIMEOUT, reservation).await);
        let turn = if query.is_some() { &self.client_turn } else { &self.replica_turn };
        let found = self.read(turn, move |executor| {
            let Some(page) = page_of(executor, origin, id, 1)? else {
                return Ok(Err(BlobRefusal::Unavailable));
            };
            let Some(blob) = page.blobs.into_iter().find(|blob| blob.id == id) else {
                // Clients give up on an unknown blob, so a replica that lags must not call it that.
                let is_lagging = page.executed < id.sequence();
                return Ok(Err(if is_lagging { BlobRefusal::Unavailable } else { BlobRefusal::Unknown }));
            };
            let access = query.map(|(caller, query)| executor.may_access(caller, &query, id)).transpose()?;
            Ok(Ok((blob, access.unwrap_or(BlobAccess::Denied))))
        });
        found.await.unwrap_or(Err(BlobRefusal::Unavailable))
    }

    /// Returns the blobs from `from` on, or `None` if the state or the application is unusable.
    pub(super) async fn page(&self, from: BlobId) -> Option<Page> {
        let origin = self.state.identity().origin();
        self.read(&self.replica_turn, move |executor| page_of(executor, origin, from, PAGE_BLOBS)).await?
    }

    /// Runs `work` on the execution thread. Returns `None` while the state is being replaced or has
    /// diverged (C4).
    async fn read<T: Send + 'static>(
        &self,
        turn: &Arc<Semaphore>,
        work: impl FnOnce(&Executor) -> Result<T, ExecutionError> + Send + 'static,
    ) -> Option<T> {
        // The turn travels with the job, which stays queued even if the caller disconnects.
        let turn = Arc::clone(turn).acquire_owned().await.ok()?;
        let reading = with_ledger(&self.execution, move |ledger| {
            let started = Instant::now();
            // E23: another logic may list other blobs, and the missing ones would be deleted.
            if ledger.executor().lacks_logic() {
                return Ok(None);
            }
            match work(ledger.executor()) {
                Ok(found) => Ok(Some((found, started.elapsed(), turn))),
                Err(ExecutionError::Installing) => Ok(None),
                Err(error) => Err(error),
            }
        });
        let (found, took, _turn) = reading.await??;
        if self.state.activity.is_at_work() {
            tokio::time::sleep(took * PAUSE_FACTOR).await;
        }
        (!self.state.policy.is_diverged()).then_some(found)
    }
}

fn page_of(
    executor: &Executor,
    origin: SequenceOffset,
    from: BlobId,
    limit: usize,
) -> Result<Option<Page>, ExecutionError> {
    let Some(mut blobs) = executor.blobs(from, limit)? else { return Ok(None) };
    let next = blobs.last().and_then(|last| successor(last.id));
    // Only the agreed time counts. A wrong local clock must not delete a blob that can still be
    // posted with this replica's approval.
    let block_time = executor.executed_header().map_or(WallTime(0), |header| header.body.time);
    let now = origin.time_of(executor.executed(), block_time);
    blobs.retain(|blob| blob.expires.is_none_or(|expires| now <= expires));
    Ok(Some(Page { blobs, next, executed: origin.number_of(executor.executed()) }))
}

/// Returns the lowest ID above `id`.
fn successor(id: BlobId) -> Option<BlobId> {
    let mut bytes = id.to_bytes();
    let last = bytes.iter().rposition(|byte| *byte < u8::MAX)?;
    bytes[last] += 1;
    bytes[last + 1..].fill(0);
    BlobId::from_bytes(&bytes)
}
