//! Tells a block that the replicas have deleted from one that they have not executed yet. A replica
//! answers a request for a receipt in the same way in both cases.

use crate::client::Client;
use outvote_types::{ReplicaId, Sequence};
use std::time::Duration;
use tokio::task::JoinSet;

/// Most receipts arrive within this time, and then cost no further request.
const CHECK_DELAY: Duration = Duration::from_millis(250);

impl Client {
    /// Completes only if so many replicas have deleted `block` that the rest cannot supply the
    /// `f + 1` replies of a receipt. Returns the oldest block that one of those replicas has.
    pub(crate) async fn until_forgotten(&self, block: Sequence) -> Sequence {
        tokio::time::sleep(CHECK_DELAY).await;
        let (n, f) = self.committee().committee.quorum().map_or((0, 0), |sizes| (sizes.n(), sizes.f()));
        let mut reports = JoinSet::new();
        for replica in (0..).map(ReplicaId).take(n) {
            let client = self.clone();
            reports.spawn(async move {
                let status = client.inspect(replica, "status").await.ok()?;
                serde_json::from_str::<serde_json::Value>(&status).ok()?["oldest_block"].as_u64()
            });
        }
        let mut count = 0;
        let mut lowest = u64::MAX;
        while let Some(report) = reports.join_next().await {
            if let Some(oldest) = report.ok().flatten().filter(|oldest| *oldest > block.0) {
                count += 1;
                lowest = lowest.min(oldest);
                if count >= n - f {
                    return Sequence(lowest);
                }
            }
        }
        std::future::pending().await
    }
}
