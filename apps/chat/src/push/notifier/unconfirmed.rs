//! U19: the notifier's part for the messages that wait for a quorum.

use super::{Notifier, PAUSE_FACTOR, READ_PAUSE};
use crate::push::{Seen, locked, rank};
use crate::unconfirmed::Hint;
use crate::wall_clock::wall;
use outvote::unstable::local::{last_executed, read_state};
use outvote_chat_core::subscriptions::unconfirmed_recipients;
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::Sequence;
use std::time::{Duration, Instant};
use tokio::sync::broadcast::{self, error::RecvError};
use tokio::time::sleep;

/// The pause between two repetitions of the acknowledgements. A push leaves after two seconds.
const REPEAT_PAUSE: Duration = Duration::from_millis(500);
/// The number of repetitions after a replica has returned, which may still lack the messages.
const REPEATS: u32 = 6;

impl Notifier {
    /// Schedules the pushes for each message that this replica stores.
    pub(super) async fn follow_unconfirmed(&self, mut hints: broadcast::Receiver<Hint>) {
        loop {
            match hints.recv().await {
                Ok(hint) => self.on_stored(hint).await,
                Err(RecvError::Lagged(missed)) => tracing::debug!(missed, "the push sender skipped messages"),
                Err(RecvError::Closed) => return,
            }
        }
    }

    async fn on_stored(&self, Hint { room, message, .. }: Hint) {
        let Some(message) = message else { return };
        let stored = Instant::now();
        let Some(position) = locked(&self.positions).on_stored(message.name, self.last_block()) else {
            return;
        };
        let search = read_state(&self.handle, move |state| {
            let start = Instant::now();
            (unconfirmed_recipients(&room, &message.device, &message.notify, wall(), state), start.elapsed())
        });
        let Some((recipients, took)) = search.await else { return };
        if let Some((me, reachable)) = self.replica_keys() {
            for device in recipients.iter().map(|recipient| recipient.device) {
                locked(&self.schedule).on_message(stored, device, position, rank(&device, &me, &reachable));
                self.schedule_changed.notify_one();
            }
        }
        sleep((took * PAUSE_FACTOR).min(READ_PAUSE * PAUSE_FACTOR)).await;
    }

    fn last_block(&self) -> Sequence {
        self.handle.origin().number_of(*last_executed(&self.handle).borrow())
    }

    /// Applies an acknowledgement that names an unconfirmed message. Returns true if it is news.
    pub(super) fn acknowledge_unconfirmed(&self, seen: &Seen, devices: &[PublicKey]) -> bool {
        let mut is_news = false;
        for device in devices {
            let Some(position) = locked(&self.positions).on_seen(*device, seen.block.0) else { continue };
            locked(&self.schedule).on_seen(Instant::now(), *device, position);
            is_news = true;
        }
        if is_news {
            locked(&self.failures).on_seen();
            self.schedule_changed.notify_one();
        }
        is_news
    }

    /// Sends the acknowledgements again when a replica returns, and while their messages are being
    /// confirmed. Nothing is sent while nothing changes.
    pub(super) async fn repeat_acknowledgements(&self) {
        let progress = || (self.replica_keys().map(|(_, reachable)| reachable.len()), self.last_block());
        loop {
            self.acknowledgement_kept.notified().await;
            let mut before = progress();
            let mut repeats = 0;
            loop {
                sleep(REPEAT_PAUSE).await;
                let now = progress();
                repeats = if now.0 > before.0 { REPEATS } else { repeats.max(u32::from(now.1 > before.1)) };
                before = now;
                if repeats == 0 {
                    continue;
                }
                repeats -= 1;
                let kept = locked(&self.positions).take_kept();
                if kept.is_empty() {
                    break;
                }
                kept.into_iter().for_each(|signed| self.forward(signed));
            }
        }
    }
}
