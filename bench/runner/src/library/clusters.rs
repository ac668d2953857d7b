//! The clusters that the library benchmark measures.

use super::applications::{BytesChat, TypedChat};
use crate::error::BenchError;
use outvote::{Cluster, ClusterError, StateMachine as _};
use tokio::runtime::{Builder, Runtime};

const REPLICAS: usize = 4;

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
        let failed = |error: ClusterError| BenchError::Cluster(format!("could not be started: {error}"));
        let sending = runtime.block_on(Cluster::start(REPLICAS, || BytesChat)).map_err(failed)?;
        let bytes = runtime.block_on(Cluster::start(REPLICAS, || BytesChat)).map_err(failed)?;
        let typed =
            runtime.block_on(Cluster::start(REPLICAS, || TypedChat.into_application())).map_err(failed)?;
        Ok(Self { sending, bytes, typed, runtime })
    }

    /// Stops the replicas and deletes their files. This blocks, like [`Clusters::start`].
    pub fn stop(self) {
        for cluster in [self.sending, self.bytes, self.typed] {
            self.runtime.block_on(cluster.stop());
        }
    }
}
