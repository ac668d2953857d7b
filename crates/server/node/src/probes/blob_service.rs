//! Direct access to a running node's blob service.

use crate::serving::{BlobService, NodeHandle};
use outvote_types::blob_transfer::{BlobRequest, BlobResponse};
use std::sync::Arc;

/// A running node's blob service, without a connection in between.
pub struct TestBlobService(Arc<BlobService>);

impl std::fmt::Debug for TestBlobService {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TestBlobService")
    }
}

impl TestBlobService {
    /// Returns the node's blob service, if it has one.
    #[must_use]
    pub fn of(node: &NodeHandle) -> Option<Self> {
        node.blobs().cloned().map(Self)
    }

    /// Answers a request as the client port does.
    pub async fn answer(&self, request: BlobRequest) -> BlobResponse {
        self.0.answer(request).await
    }

    /// Charges the rate limit as if `bytes` were being sent to other clients.
    pub async fn occupy_uplink(&self, bytes: usize) {
        self.0.pacer.before_sending(bytes).await;
    }
}
