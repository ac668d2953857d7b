//! The clusters that the library benchmark measures.

use super::applications::{BytesChat, TypedChat};
use crate::error::BenchError;
use outvote::committee::ReplicaId;
use outvote::replica::status::ReplicaStatus;
use outvote::testing::ClusterError;
use outvote::{Application, Cluster, StateMachine as _};
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};

pub(super) const REPLICAS: usize = 4;
/// How long slower replicas may take to catch up after a phase.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(120);
/// Longer than the interval at which a replica refreshes its report.
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// Starts one cluster in this process.
pub(super) async fn start<A: Application>(
    make: impl Fn() -> A + Send + Sync + 'static,
) -> Result<Cluster, BenchError> {
    let failed = |error: ClusterError| BenchError::Cluster(format!("could not be started: {error}"));
    Cluster::start(REPLICAS, make).await.map_err(failed)
}

/// Three clusters in this process. They have their own runtime, so that thousands of calling tasks
/// do not delay the replicas' network tasks.
pub struct Clusters {
    /// Serves the comparisons between ways of sending commands.
    pub(super) sending: Cluster,
    /// The baseline for `typed`. It is a separate cluster so that both store equally much data.
    pub(super) bytes: Cluster,
    pub(super) typed: Cluster,
    runtime: Runtime,
}

impl Clusters {
    /// Starts the replicas. This blocks, so call it outside an asynchronous runtime.
    ///
    /// # Errors
    /// Fails if threads, ports or temporary files cannot be created.
    pub fn start() -> Result<Self, BenchError> {
        let runtime = Builder::new_multi_thread().enable_all().build()?;
        let sending = runtime.block_on(start(|| BytesChat))?;
        let bytes = runtime.block_on(start(|| BytesChat))?;
        let typed = runtime.block_on(start(|| TypedChat.into_application()))?;
        Ok(Self { sending, bytes, typed, runtime })
    }

    /// Waits until all replicas have caught up. A client needs only two results, so the other two
    /// replicas could otherwise still be working when the next variant starts.
    pub(super) async fn settle(&self) -> Result<(), BenchError> {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        let is_settled = |replicas: &Vec<ReplicaStatus>| {
            replicas.windows(2).all(|pair| pair[0].executed == pair[1].executed)
        };
        while Instant::now() < deadline {
            tokio::time::sleep(POLL_INTERVAL).await;
            if self.reports().iter().all(is_settled) {
                return Ok(());
            }
        }
        Err(BenchError::Cluster("has a replica that does not catch up. Try a less busy machine".into()))
    }

    /// Returns the number of view changes so far. They occur only if the machine is overloaded.
    pub(super) fn view_changes(&self) -> u64 {
        self.reports().iter().filter_map(|replicas| replicas.iter().map(|replica| replica.view).max()).sum()
    }

    /// Returns each replica's report about itself, for each cluster.
    fn reports(&self) -> [Vec<ReplicaStatus>; 3] {
        [&self.sending, &self.bytes, &self.typed].map(|cluster| {
            let own = |id: ReplicaId| cluster.report(id)?.replicas.get(id.index()).cloned();
            (0..).map(ReplicaId).take(REPLICAS).filter_map(own).collect()
        })
    }

    /// Stops the replicas and deletes their files. This blocks, like [`Clusters::start`].
    pub fn stop(self) {
        for cluster in [self.sending, self.bytes, self.typed] {
            self.runtime.block_on(cluster.stop());
        }
    }
}
