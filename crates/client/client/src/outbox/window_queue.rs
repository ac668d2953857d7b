//! Lets deliveries wait for room in the session's nonce window.
//!
//! Only the file shows that another process has made room. Reading it takes time in proportion to
//! the number of requests, so the waiting deliveries take turns, and share what they have read.

use super::contents::WaitingRequest;
use super::entry_id::EntryId;
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// How often one of the waiting deliveries reads the file.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct WindowQueue {
    /// The requests that had no nonce when nonces were last assigned.
    unnumbered: watch::Sender<BTreeSet<EntryId>>,
    /// When a delivery last took its turn. No lock is held during a turn, because a caller may stop
    /// polling its future.
    last_turn: Mutex<Option<Instant>>,
}

impl WindowQueue {
    /// Returns true if a delivery is waiting.
    pub(super) fn is_in_use(&self) -> bool {
        self.unnumbered.receiver_count() > 0
    }

    /// Wakes the deliveries whose requests have a nonce now, or have left the outbox.
    pub(super) fn on_numbered(&self, waiting: &[WaitingRequest]) {
        let unnumbered = waiting.iter().filter(|request| request.nonce.is_none());
        let unnumbered: BTreeSet<_> = unnumbered.map(|request| request.id).collect();
        self.unnumbered.send_if_modified(|known| {
            let has_progressed = !known.is_subset(&unnumbered);
            *known = unnumbered;
            has_progressed
        });
    }

    /// Waits until `request` needs no nonce any more, or until it is the caller's turn to assign
    /// nonces again.
    pub(super) async fn wait(&self, request: EntryId) {
        let mut unnumbered = self.unnumbered.subscribe();
        let poll = async {
            sleep(POLL_INTERVAL).await;
            while !self.try_take_turn() {
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            _ = unnumbered.wait_for(|unnumbered| !unnumbered.contains(&request)) => {}
            () = poll => {}
        }
    }

    fn try_take_turn(&self) -> bool {
        let mut last_turn = self.last_turn.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = last_turn.is_none_or(|last| last.elapsed() >= POLL_INTERVAL);
        if is_due {
            *last_turn = Some(Instant::now());
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::{POLL_INTERVAL, WaitingRequest, WindowQueue};
    use std::sync::Arc;
    use tokio::task::JoinSet;
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn deliveries_take_turns_to_poll_but_continue_as_soon_as_they_have_a_nonce() {
        let queue = Arc::new(WindowQueue::default());
        let mut requests: Vec<_> = (0..100).map(|_| WaitingRequest::new(Vec::new(), 0)).collect();
        queue.on_numbered(&requests);
        let mut deliveries = JoinSet::new();
        for id in requests.iter().map(|request| request.id) {
            let queue = Arc::clone(&queue);
            deliveries.spawn(async move { queue.wait(id).await });
        }
        let start = Instant::now();
        for turn in 1..=3 {
            deliveries.join_next().await.unwrap().unwrap();
            assert_eq!(start.elapsed(), POLL_INTERVAL * turn);
        }

        requests.truncate(50);
        requests.iter_mut().for_each(|request| request.nonce = Some(0));
        queue.on_numbered(&requests);
        deliveries.join_all().await;
        assert_eq!(start.elapsed(), POLL_INTERVAL * 3);
    }
}
