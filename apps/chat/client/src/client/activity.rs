//! Tells an event stream when the user's rooms have changed.

use crate::error::Error;
use crate::session::ChatSession;
use outvote_chat_core::{ChatAnswer, ChatQuestion};
use outvote_sdk::client::untyped::Watch;
use outvote_sdk::protocol::BoundedVec;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The longest wait for a change that the watch cannot report.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest wait otherwise, so that a room whose query was rejected is read again.
const RECHECK_INTERVAL: Duration = Duration::from_secs(60);

/// A watch on the user's list of rooms.
#[derive(Default)]
pub(super) struct Activity {
    /// The mutex is never locked. It only keeps `Events` `Sync`, which a watch is not.
    watch: Mutex<Option<Watch>>,
    /// Whether the watch's last result was a list of rooms. A watch needs a quorum of replicas, so
    /// it can fail while ordinary queries work.
    is_working: bool,
    /// Whether the last wait ended with a change. The next wait is then short, because a liar and a
    /// lagging replica could have hidden that change from the caller's queries.
    has_just_changed: bool,
}

impl Activity {
    /// Waits until the rooms may have changed since the previous call. `awaits_keys` shortens the
    /// wait, because the list does not show the arrival of a key.
    pub(super) async fn changed(&mut self, session: &ChatSession, awaits_keys: bool) {
        let slot = self.watch.get_mut().unwrap_or_else(PoisonError::into_inner);
        if slot.is_none() {
            // The caller's own queries report any error.
            *slot = watch_rooms(session).await.ok();
        }
        let Some(watch) = slot else { return sleep(POLL_INTERVAL).await };
        let is_settled = !std::mem::take(&mut self.has_just_changed) && !awaits_keys;
        let limit = if self.is_working && is_settled { RECHECK_INTERVAL } else { POLL_INTERVAL };
        match timeout(limit, watch.next()).await {
            Err(_) => {}
            Ok(Some(Ok(response))) if ChatAnswer::parse(&response.answer).is_ok() => {
                self.is_working = true;
                self.has_just_changed = true;
            }
            Ok(Some(Err(_))) => self.is_working = false,
            // The query's signature expires after ten minutes, so the next call signs a new one.
            Ok(_) => {
                *slot = None;
                if !std::mem::take(&mut self.is_working) {
                    sleep(POLL_INTERVAL).await;
                }
            }
        }
    }
}

async fn watch_rooms(session: &ChatSession) -> Result<Watch, Error> {
    // One summary is enough, because a new entry moves its room to the top of the list, and the
    // response names all the other rooms.
    session.reader().await?.watch(&ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 }).await
}
