//! The thread that serves lagging peers. It reads blocks from the archive or the log, and state
//! buckets from database snapshots. Block execution continues regardless of how much peers request.

use super::fetch_queues::{FetchQueues, PeerFetch};
use crate::process::{Activity, NodeError, lower_priority};
use outvote_ledger::{Archive, ExecutionError};
use outvote_types::{Data, Fetch, FromLedger};
use outvote_wal::LoggedBlocks;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The rate limit per peer while this replica is executing blocks, in bytes per second. It is
/// several times a busy cluster's throughput, so that a lagging peer can catch up, and costs a few
/// percent of a processor.
const BYTES_PER_SECOND: u64 = 8 << 20;

/// The time limit for reading a range of blocks. This low-priority thread may get little processor
/// time, and the peer times out after half a second.
const RANGE_TIME_MAX: Duration = Duration::from_millis(100);

/// The state of the thread that serves peers' fetch requests.
pub(crate) struct FetchThread {
    /// Declared before `archive`, so that it is dropped while the archive still holds the directory
    /// lock.
    pub(crate) logged: LoggedBlocks,
    pub(crate) archive: Archive,
    pub(crate) fetches: Arc<FetchQueues>,
    pub(crate) activity: Arc<Activity>,
    /// Passes the fetched data to the consensus core, which sends it to the peer.
    pub(crate) on_result: Box<dyn Fn(FromLedger) + Send>,
}

impl FetchThread {
    /// Runs until the request queue is closed or the database fails.
    pub(crate) fn run(&self) -> Result<(), NodeError> {
        lower_priority();
        while let Some((to, fetch)) = self.fetches.next() {
            let data = self.answer(fetch)?;
            let bytes = if self.activity.is_at_work() { bytes_of(&data) } else { 0 };
            self.fetches.answered(to, Duration::from_micros(bytes * 1_000_000 / BYTES_PER_SECOND));
            (self.on_result)(FromLedger::Served { to, data });
        }
        Ok(())
    }

    fn answer(&self, query_bytes: PeerFetch) -> Result<Data, NodeError> {
        let found = match query_bytes {
            PeerFetch::State { state, bucket, after } => state
                .upgrade()
                .map(|state| state.chunk(bucket, &after))
                .transpose()
                .map_err(ExecutionError::from)?,
            PeerFetch::Blocks(fetch) => {
                let started = Instant::now();
                let archived = self.archive.serve(&fetch, || started.elapsed() < RANGE_TIME_MAX)?;
                match &fetch {
                    // C9: fall back to the log, because the block may have been proposed but, as
                    // far as this replica knows, not committed.
                    Fetch::Block { id, .. } => archived.or_else(|| self.logged.block(id).map(Data::Block)),
                    _ => archived,
                }
            }
        };
        Ok(found.unwrap_or_else(|| Data::Gone { oldest: self.archive.oldest() }))
    }
}

/// Returns the approximate size of a response, as a measure of the cost to read, encode and send
/// it.
fn bytes_of(data: &Data) -> u64 {
    match data {
        Data::Block(block) => block.header.body.block_bytes(),
        Data::Range { blocks, .. } => blocks.iter().map(|block| block.header.body.block_bytes()).sum(),
        Data::Bucket { pairs, .. } => pairs.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum(),
        Data::Batches(_) | Data::Manifest(_) | Data::Gone { .. } => 0,
    }
}
