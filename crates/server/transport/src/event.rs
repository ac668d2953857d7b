//! The events that the transport reports to its consumer.

use outvote_types::ReplicaId;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// An event on a connection between replicas.
#[derive(Debug)]
pub enum LinkEvent {
    /// Both connections to this peer are established.
    Up(ReplicaId),
    /// One of the two connections to this peer ended. Queued frames may have been lost.
    Down(ReplicaId),
    /// Two processes are running with this peer's key. The newer one just connected and was sent
    /// the proof (D27).
    Duplicate(ReplicaId),
    /// An older process is running with this node's key, so this process must exit (D27).
    Younger {
        /// The peer that sent the proof.
        shown_by: ReplicaId,
        /// How many microseconds earlier the other process claims to have started.
        earlier_us: u64,
    },
    /// Complete frames from one connection, in arrival order.
    Frames {
        /// The authenticated sender.
        peer: ReplicaId,
        /// Whether the frames arrived on the priority connection.
        urgent: bool,
        /// The received frames.
        frames: Vec<Vec<u8>>,
        /// Keep this until the frames are processed. It counts them against the connection's buffer
        /// limit.
        hold: FramePermit,
    },
}

/// A backpressure permit for received but unprocessed bytes. The connection stops reading while too
/// many bytes are held.
#[derive(Debug)]
pub struct FramePermit {
    _permit: Option<OwnedSemaphorePermit>,
}

/// A receiver of transport events. It is called from network tasks, so it must never block.
pub trait LinkSink: Send + Sync + 'static {
    /// Handles one event.
    fn on_link(&self, event: LinkEvent);
}

impl<F: Fn(LinkEvent) + Send + Sync + 'static> LinkSink for F {
    fn on_link(&self, event: LinkEvent) {
        self(event);
    }
}

/// One connection's budget of received but unprocessed bytes.
#[derive(Clone, Debug)]
pub(crate) struct ReceiveBudget {
    permits: Arc<Semaphore>,
    total: u32,
}

impl ReceiveBudget {
    pub(crate) fn new(bytes: usize) -> Self {
        let total = u32::try_from(bytes).unwrap_or(u32::MAX).max(1);
        Self { permits: Arc::new(Semaphore::new(total as usize)), total }
    }

    /// Waits until `bytes` fit into the budget. A larger request takes the whole budget, so that it
    /// succeeds once all earlier frames are processed.
    pub(crate) async fn take(&self, bytes: usize) -> FramePermit {
        let wanted = u32::try_from(bytes).unwrap_or(u32::MAX).clamp(1, self.total);
        FramePermit { _permit: self.permits.clone().acquire_many_owned(wanted).await.ok() }
    }
}
