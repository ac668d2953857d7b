//! Notices that a peer's commands are not being confirmed. The voters' reports cannot show that,
//! because a liar may report well and still withhold its votes.

use super::supervisor::State;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;

/// How long commands may wait without any of them being confirmed. It allows for a new leader.
const PATIENCE: Duration = Duration::from_secs(10);

/// The number of deliveries that are under way. Receivers are woken only by the first one and by
/// progress, so that further commands do not hide a stall.
#[derive(Clone, Default)]
pub(super) struct Deliveries(watch::Sender<usize>);

struct Counted<'a>(&'a Deliveries);

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.0.send_modify(|count| *count -= 1);
    }
}

impl Deliveries {
    /// Counts `delivery` until it ends or is cancelled.
    pub(super) async fn count<T>(&self, delivery: impl Future<Output = T>) -> T {
        self.0.send_if_modified(|count| {
            *count += 1;
            *count == 1
        });
        let _counted = Counted(self);
        delivery.await
    }

    /// Notes that a delivery of several commands has finished one of them.
    pub(super) fn on_progress(&self) {
        self.0.send_modify(|_| {});
    }

    /// Keeps `is_sending_stalled` up to date. Never returns.
    pub(super) async fn report(self, state: watch::Sender<State>) {
        let mut count = self.0.subscribe();
        loop {
            let is_waiting = *count.borrow_and_update() > 0;
            if !is_waiting {
                let _ = count.changed().await;
            } else if timeout(PATIENCE, count.changed()).await.is_err() {
                state.send_modify(|state| state.is_sending_stalled = true);
                let _ = count.changed().await;
                state.send_modify(|state| state.is_sending_stalled = false);
            }
        }
    }
}
