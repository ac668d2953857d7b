//! Fetches the receipts of stored messages, whose blocks the replicas may have forgotten.

use outvote::client::ClientError;
use outvote::{Client, Receipt};
use outvote_types::Sequence;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Remembers which blocks are gone, so that a long room causes only one futile request.
#[derive(Clone)]
pub(crate) struct OldReceipts {
    client: Client,
    oldest_block: Arc<AtomicU64>,
}

impl OldReceipts {
    pub(crate) fn new(client: &Client) -> Self {
        Self { client: client.clone(), oldest_block: Arc::default() }
    }

    /// Returns true if an earlier call of `fetch` has shown that this block is gone.
    pub(crate) fn is_forgotten(&self, block: Sequence) -> bool {
        block.0 < self.oldest_block.load(Ordering::Relaxed)
    }

    /// Returns `None` if the replicas no longer store the block.
    pub(crate) async fn fetch(
        &self,
        block: Sequence,
        position: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Option<Receipt>, ClientError> {
        if self.is_forgotten(block) {
            return Ok(None);
        }
        match self.client.receipt_at_with_payloads(block, position, payloads).await {
            Err(ClientError::StreamGone { oldest }) => {
                self.oldest_block.fetch_max(oldest.0, Ordering::Relaxed);
                Ok(None)
            }
            receipt => receipt.map(Some),
        }
    }
}
