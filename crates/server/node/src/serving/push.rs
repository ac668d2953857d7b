//! The node's support for an application that sends push notifications: local reads of the state,
//! the exchange of `Seen` acknowledgements between replicas, and a part of the status report.
//!
//! Acknowledgements travel over client connections of their own. Losing one causes at worst a
//! redundant notification.

use super::PushConfig;
use super::forwarding::ForwardingConnection;
use super::{NodeHandle, ServingState};
use crate::execution::with_ledger;
use crate::process::PushStatus;
use futures_util::future::join_all;
use outvote_ledger::{ExecutionError, StateReader};
use outvote_types::client::MAX_SEEN_BYTES;
use outvote_types::{Blob, ReplicaId, ToReplica, encode};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, mpsc, watch};

/// B1: the number of acknowledgements that wait for a slow peer. Older ones are dropped.
const OUTGOING_MAX: usize = 1024;
/// B1: the number of acknowledgements that wait for the application. At this limit, reading from
/// the connections that send them pauses.
const INCOMING_MAX: usize = 256;
/// The minimum time between two connections to one peer.
const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

/// The channels between the node and the application's push sender.
#[derive(Debug)]
pub(crate) struct PushChannels {
    /// Set when the node starts.
    pub(crate) config: OnceLock<PushConfig>,
    outgoing: broadcast::Sender<Blob<MAX_SEEN_BYTES>>,
    incoming: OnceLock<mpsc::Sender<Vec<u8>>>,
    status: watch::Sender<Option<PushStatus>>,
}

impl Default for PushChannels {
    fn default() -> Self {
        let outgoing = broadcast::Sender::new(OUTGOING_MAX);
        Self {
            config: OnceLock::new(),
            outgoing,
            incoming: OnceLock::new(),
            status: watch::Sender::default(),
        }
    }
}

impl PushChannels {
    /// Passes an acknowledgement to the application, or drops it if there is no push sender.
    pub(crate) async fn receive(&self, seen: Blob<MAX_SEEN_BYTES>) {
        if let Some(application) = self.incoming.get() {
            // Sending fails only if the node is stopping.
            let _ = application.send(seen.into_inner()).await;
        }
    }

    pub(crate) fn status(&self) -> Option<PushStatus> {
        self.status.borrow().clone()
    }
}

impl NodeHandle {
    /// Runs `read` on this replica's executed state, including data that no query returns. Block
    /// execution waits meanwhile, so the caller must bound the work and its concurrent calls.
    /// Returns `None` if `read` panics, or while the replica is repairing its state or stopping.
    #[doc(hidden)]
    pub async fn read_state<T: Send + 'static>(
        &self,
        read: impl FnOnce(&StateReader<'_>) -> T + Send + 'static,
    ) -> Option<T> {
        let reading = with_ledger(&self.execution, |ledger| match ledger.executor().read_guarded(read) {
            Err(ExecutionError::Installing) => Ok(None),
            outcome => outcome,
        });
        // C4: a state that has diverged from the quorum's is not used.
        reading.await.flatten().filter(|_| !self.state.policy.is_diverged())
    }

    /// Sends an acknowledgement to all other members, without any guarantee of delivery.
    #[doc(hidden)]
    pub fn forward_seen(&self, seen: Blob<MAX_SEEN_BYTES>) {
        // Sending fails only if this node has no peers or is not a member.
        let _ = self.state.push.outgoing.send(seen);
    }

    /// Returns the acknowledgements that arrive on the client port. Anybody can send them, so the
    /// caller must authenticate each one. Only the first call's receiver gets any.
    #[doc(hidden)]
    #[must_use]
    pub fn receive_seen(&self) -> mpsc::Receiver<Vec<u8>> {
        let (sender, receiver) = mpsc::channel(INCOMING_MAX);
        self.state.push.incoming.get_or_init(|| sender);
        receiver
    }

    /// Returns the `[push]` settings with which the node started.
    #[doc(hidden)]
    #[must_use]
    pub fn push_config(&self) -> PushConfig {
        self.state.push.config.get().cloned().unwrap_or_else(PushConfig::disabled)
    }

    /// Sets the field `push` of the public status report.
    #[doc(hidden)]
    pub fn set_push_status(&self, status: PushStatus) {
        self.state.push.status.send_replace(Some(status));
    }
}

/// Forwards acknowledgements to the other members until the epoch ends.
pub(crate) async fn forward_seen(state: Arc<ServingState>) {
    let identity = state.identity();
    let members = (0..).map(ReplicaId).take(identity.committee.committee.members.len());
    join_all(members.filter(|id| *id != identity.me).map(|id| forward_to(&state, id))).await;
}

async fn forward_to(state: &ServingState, peer: ReplicaId) {
    let mut queue = state.push.outgoing.subscribe();
    while let Some(first) = next_frame(&mut queue).await {
        if state.status.reaches(peer) {
            let earliest = tokio::time::Instant::now() + RECONNECT_PAUSE;
            run_connection(state, peer, first, &mut queue).await;
            tokio::time::sleep_until(earliest).await;
        }
    }
}

/// Connects to a peer, and sends `first` and all later acknowledgements until the connection ends.
async fn run_connection(
    state: &ServingState,
    peer: ReplicaId,
    first: Vec<u8>,
    queue: &mut broadcast::Receiver<Blob<MAX_SEEN_BYTES>>,
) -> Option<()> {
    let mut connection = ForwardingConnection::open(state, peer).await?;
    connection.send_frame(first).await?;
    loop {
        tokio::select! {
            frame = next_frame(queue) => connection.send_frame(frame?).await?,
            // Reading detects a closed connection before the next acknowledgement is lost on it.
            () = connection.closed() => return None,
        }
    }
}

async fn next_frame(queue: &mut broadcast::Receiver<Blob<MAX_SEEN_BYTES>>) -> Option<Vec<u8>> {
    loop {
        match queue.recv().await {
            Ok(seen) => return Some(encode(&ToReplica::Seen(seen))),
            Err(RecvError::Lagged(_)) => {}
            Err(RecvError::Closed) => return None,
        }
    }
}
