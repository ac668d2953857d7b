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

#[cfg(test)]
mod tests {
    use super::RequestBudget;
    use outvote_types::limits::MAX_MESSAGE_BYTES;
    use std::time::Duration;
    use tokio::time::timeout;

    /// As many as may be connected.
    const CLIENTS: usize = 1_024;

    // B1: otherwise each of a thousand clients could queue a message of 8 MiB, which takes several
    // times as much memory once decoded.
    #[tokio::test]
    async fn large_queued_messages_are_bounded() {
        let room = RequestBudget::default();
        let mut here: Vec<_> = (0..CLIENTS).map_while(|_| room.place(MAX_MESSAGE_BYTES)).collect();
        assert!((16..=64).contains(&here.len()), "{}", here.len());
        // Short ones have a place in any case, and their turn: none of the long ones has begun.
        let short: Vec<_> = (0..CLIENTS).map_while(|_| room.place(64 << 10)).collect();
        assert_eq!(short.len(), CLIENTS);
        assert!(
            timeout(Duration::from_secs(10), room.room(&RequestBudget::own(), 64 << 10))
                .await
                .unwrap()
                .is_some()
        );
        here.pop();
        assert!(room.place(MAX_MESSAGE_BYTES).is_some(), "one that was dealt with leaves its place");
    }

    // B3: there is one limit for all connections together, and one for each.
    #[tokio::test]
    async fn a_connection_gets_only_its_share_of_the_memory_budget() {
        let (room, greedy) = (RequestBudget::default(), RequestBudget::own());
        let mut taken = Vec::new();
        while let Ok(room) = timeout(Duration::from_millis(20), room.room(&greedy, 1 << 20)).await {
            taken.push(room.unwrap());
        }
        assert_eq!(taken.len(), 16);
        assert!(timeout(Duration::from_secs(10), room.room(&RequestBudget::own(), 1 << 20)).await.is_ok());
    }
}
