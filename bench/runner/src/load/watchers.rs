//! Idle watchers of the key-value application.

use super::clients::{connect, reach_all};
use crate::error::BenchError;
use outvote_client::{ClientConfig, CommitteeFile, Watch};
use outvote_kv::KvQuery;

/// The number of watches that share one set of connections.
const WATCHES_PER_CLIENT: usize = 10;

/// Starts `count` watches of keys that no writer uses. They last as long as the returned values.
///
/// # Errors
/// Fails if the cluster cannot be reached, or refuses a watch.
pub async fn idle_watches(committee: &CommitteeFile, count: usize) -> Result<Vec<Watch>, BenchError> {
    let mut watches = Vec::with_capacity(count);
    while watches.len() < count {
        let client = connect(committee, ClientConfig::default()).await?;
        reach_all(&client).await?;
        for number in (watches.len()..count).take(WATCHES_PER_CLIENT) {
            let mut watch =
                client.watch(KvQuery::Get { key: format!("watched {number}").into_bytes() }.encode());
            if let Some(Err(error)) = watch.next().await {
                return Err(BenchError::Cluster(format!("refuses a watch: {error}")));
            }
            watches.push(watch);
        }
    }
    Ok(watches)
}
