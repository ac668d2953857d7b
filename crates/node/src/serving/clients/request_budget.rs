//! The memory budgets for clients' requests. Budget is reserved before a message is decoded,
//! because a thousand connections may each send megabytes, which grow several times larger when
//! decoded (B1).

use outvote_util::bounds::{Budget, Reservation};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The maximum bytes of one connection's requests that are being verified or waiting for the core.
/// At this limit, reading pauses.
const UNDIGESTED_BYTES_MAX: usize = 16 << 20;
/// The corresponding limit for all connections together, which acquire it in turn (B3).
const ALL_UNDIGESTED_BYTES_MAX: usize = 64 << 20;
/// The maximum bytes of large messages in memory, including those that still wait for the budgets
/// above.
const LONG_BYTES_MAX: usize = 256 << 20;
/// This many bytes of each message are exempt from `LONG_BYTES_MAX`, so that large messages cannot
/// block small ones. The connection limit bounds the exempt memory.
const SHORT_BYTES: usize = 64 << 10;

/// The request budgets that all connections share.
#[derive(Clone, Debug)]
pub(crate) struct RequestBudget {
    places: Budget,
    all: Arc<Semaphore>,
}

/// A message's shares of the per-connection budget and the global budget, released on drop.
pub(super) type RequestReservation = (OwnedSemaphorePermit, OwnedSemaphorePermit);

impl Default for RequestBudget {
    fn default() -> Self {
        let all = Arc::new(Semaphore::new(ALL_UNDIGESTED_BYTES_MAX));
        Self { places: Budget::new(LONG_BYTES_MAX), all }
    }
}

impl RequestBudget {
    /// Creates the budget for one connection.
    pub(super) fn own() -> Arc<Semaphore> {
        Arc::new(Semaphore::new(UNDIGESTED_BYTES_MAX))
    }

    /// Reserves memory for holding a message of `bytes` bytes, without waiting. If this fails, the
    /// message is dropped and the client resends it.
    pub(super) fn place(&self, bytes: usize) -> Option<Reservation> {
        self.places.take(bytes.saturating_sub(SHORT_BYTES))
    }

    /// Waits for the budget to process a message of `bytes` bytes.
    pub(super) async fn room(&self, own: &Arc<Semaphore>, bytes: usize) -> Option<RequestReservation> {
        let bytes = u32::try_from(bytes.min(UNDIGESTED_BYTES_MAX)).unwrap_or(u32::MAX);
        let own = Arc::clone(own).acquire_many_owned(bytes).await.ok()?;
        let all = Arc::clone(&self.all).acquire_many_owned(bytes).await.ok()?;
        Some((own, all))
    }
}
