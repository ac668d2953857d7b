//! The settings of a blob transfer.

use outvote_types::ReplicaId;
use std::time::Duration;

/// The settings of an upload or a download. The defaults work on links as slow as 64 kbit/s.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BlobOptions {
    pub(super) first_replica: Option<ReplicaId>,
    pub(super) chunk_timeout: Duration,
    pub(super) approval_timeout: Duration,
    pub(super) retry_timeout: Duration,
}

impl Default for BlobOptions {
    fn default() -> Self {
        Self {
            first_replica: None,
            chunk_timeout: Duration::from_secs(60),
            approval_timeout: Duration::from_secs(60),
            retry_timeout: Duration::from_secs(30),
        }
    }
}

impl BlobOptions {
    /// Sets the replica to try first, such as the nearest one. By default the blob's digest chooses
    /// it, which spreads the load.
    #[must_use]
    pub const fn first_replica(mut self, replica: ReplicaId) -> Self {
        self.first_replica = Some(replica);
        self
    }

    /// Sets how long one chunk, or any other request, may take. The default is 60 s. If a chunk
    /// takes more than a thirtieth of this time, the client looks for a faster replica.
    #[must_use]
    pub const fn chunk_timeout(mut self, timeout: Duration) -> Self {
        self.chunk_timeout = timeout;
        self
    }

    /// Sets how long an upload waits for approvals after its last chunk, before it sends another
    /// replica the chunks that this replica lacks. The default is 60 s.
    #[must_use]
    pub const fn approval_timeout(mut self, timeout: Duration) -> Self {
        self.approval_timeout = timeout;
        self
    }

    /// Sets how long a transfer keeps retrying without progress. The default is 30 s. Every replica
    /// is tried at least once, however long that takes.
    #[must_use]
    pub const fn retry_timeout(mut self, timeout: Duration) -> Self {
        self.retry_timeout = timeout;
        self
    }
}
