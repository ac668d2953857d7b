//! Batches waiting operations into one proposal, so that they share the cost of a log entry.

use crate::state::State;
use crate::types::{Group, TypeConfig};
use openraft::Raft;
use serde_bytes::ByteBuf;
use tokio::sync::{mpsc, oneshot};

/// The maximum number of operations in a proposal.
const GROUP_MAX: usize = 512;
/// The maximum number of proposals in flight.
const IN_FLIGHT_MAX: usize = 4;
/// The maximum number of queued operations.
const WAITING_MAX: usize = 65_536;

type Waiting = (Vec<u8>, oneshot::Sender<Result<(), String>>);

/// Batches operations, and responds to each when its batch has been committed and applied.
#[derive(Clone, Debug)]
pub struct Groups {
    sender: mpsc::Sender<Waiting>,
}

impl Groups {
    /// Starts the batching task.
    #[must_use]
    pub fn start(raft: Raft<TypeConfig, State>) -> Self {
        let (sender, mut receiver) = mpsc::channel::<Waiting>(WAITING_MAX);
        tokio::spawn(async move {
            let places = std::sync::Arc::new(tokio::sync::Semaphore::new(IN_FLIGHT_MAX));
            loop {
                let mut group = Vec::with_capacity(GROUP_MAX);
                let Ok(place) = places.clone().acquire_owned().await else { return };
                if receiver.recv_many(&mut group, GROUP_MAX).await == 0 {
                    return;
                }
                let raft = raft.clone();
                tokio::spawn(async move {
                    let (operations, callers): (Vec<ByteBuf>, Vec<_>) = group
                        .into_iter()
                        .map(|(operation, caller)| (ByteBuf::from(operation), caller))
                        .unzip();
                    let written = raft.client_write(Group(operations)).await;
                    drop(place);
                    let outcome = written.map(|_| ()).map_err(|error| error.to_string());
                    for caller in callers {
                        // The client may have disconnected.
                        let _ = caller.send(outcome.clone());
                    }
                });
            }
        });
        Self { sender }
    }

    /// Submits a write, and waits until it is committed and applied.
    ///
    /// # Errors
    /// Returns Raft's error, for example that another member is the leader.
    pub async fn put(&self, operation: Vec<u8>) -> Result<(), String> {
        let (sender, receiver) = oneshot::channel();
        let ended = || "the store ends".to_owned();
        self.sender.send((operation, sender)).await.map_err(|_| ended())?;
        receiver.await.map_err(|_| ended())?
    }
}
