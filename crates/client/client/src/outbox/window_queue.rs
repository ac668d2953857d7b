//! Lets deliveries wait for room in the session's nonce window.
//!
//! Only the file shows that another process has made room. The waiting deliveries take turns to
//! read it, and share what they have read.

use super::contents::WaitingRequest;
use super::entry_id::EntryId;
use super::list::List;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// How often one of the waiting deliveries reads the file.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct WindowQueue {
    /// The requests for whose nonces deliveries wait. Dropping a sender wakes them.
    awaited: Mutex<BTreeMap<EntryId, watch::Sender<()>>>,
    /// When a delivery last took its turn. No lock is held during a turn, because a caller may stop
    /// polling its future.
    last_turn: Mutex<Option<Instant>>,
}

/// A delivery's place in the queue.
pub(super) struct Place(watch::Receiver<()>);

impl WindowQueue {
    /// Returns true if a delivery may be waiting.
    pub(super) fn is_in_use(&self) -> bool {
        !self.awaited().is_empty()
    }

    /// Starts to wait for the nonce of `request`. Call it under the file's lock.
    pub(super) fn join(&self, request: EntryId) -> Place {
        Place(self.awaited().entry(request).or_default().subscribe())
    }

    /// Wakes the deliveries whose requests have a nonce now.
    pub(super) fn on_numbered(&self, waiting: &List<WaitingRequest>) {
        let mut awaited = self.awaited();
        waiting.numbered().for_each(|request| drop(awaited.remove(&request.id)));
    }

    /// Wakes the deliveries whose requests another process has finished.
    pub(super) fn on_turn(&self, waiting: &List<WaitingRequest>) {
        self.awaited().retain(|id, _| waiting.get(*id).is_some());
    }

    /// Waits until the request needs no nonce any more. Returns true if it is the caller's turn to
    /// assign nonces before then.
    pub(super) async fn wait(&self, mut place: Place) -> bool {
        let poll = async {
            sleep(POLL_INTERVAL).await;
            while !self.try_take_turn() {
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            _ = place.0.changed() => false,
            () = poll => true,
        }
    }

    fn awaited(&self) -> MutexGuard<'_, BTreeMap<EntryId, watch::Sender<()>>> {
        self.awaited.lock().unwrap_or_else(PoisonError::into_inner)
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
        let mut deliveries = JoinSet::new();
        for id in requests.iter().map(|request| request.id) {
            let place = queue.join(id);
            let queue = Arc::clone(&queue);
            deliveries.spawn(async move { queue.wait(place).await });
        }
        let start = Instant::now();
        for turn in 1..=3 {
            deliveries.join_next().await.unwrap().unwrap();
            assert_eq!(start.elapsed(), POLL_INTERVAL * turn);
        }

        requests.truncate(50);
        requests.iter_mut().for_each(|request| request.nonce = Some(0));
        let waiting = requests.into_iter().collect();
        queue.on_numbered(&waiting);
        queue.on_turn(&waiting);
        deliveries.join_all().await;
        assert_eq!(start.elapsed(), POLL_INTERVAL * 3);
    }
}
