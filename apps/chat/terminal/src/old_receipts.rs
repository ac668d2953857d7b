//! Fetches the receipts of stored messages, whose blocks the replicas may have forgotten.

use outvote::Receipt;
use outvote::protocol::Sequence;
use outvote_chat_client::Error;
use outvote_chat_client::rooms::StoredReceipt;
use outvote_chat_client::session::Reader;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Remembers which blocks are gone, so that a long room causes only one futile request.
#[derive(Clone)]
pub(crate) struct OldReceipts {
    reader: Reader,
    room: String,
    oldest_block: Arc<AtomicU64>,
}

impl OldReceipts {
    pub(crate) fn new(reader: &Reader, room: &str) -> Self {
        Self { reader: reader.clone(), room: room.into(), oldest_block: Arc::default() }
    }

    /// Returns true if an earlier call of `fetch` has shown that this block is gone.
    pub(crate) fn is_forgotten(&self, block: Sequence) -> bool {
        block.0 < self.oldest_block.load(Ordering::Relaxed)
    }

    /// Returns `None` if the replicas no longer store the block.
    pub(crate) async fn fetch(
        &self,
        index: u64,
        block: Sequence,
        position: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Option<Receipt>, Error> {
        if self.is_forgotten(block) {
            return Ok(None);
        }
        match self.reader.receipt(&self.room, index, block, position, payloads).await? {
            StoredReceipt::Forgotten { oldest } => {
                self.oldest_block.fetch_max(oldest.0, Ordering::Relaxed);
                Ok(None)
            }
            StoredReceipt::Found(receipt) => Ok(Some(*receipt)),
        }
    }
}
