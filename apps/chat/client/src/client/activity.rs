//! Tells an event stream when the user's rooms have changed.

use crate::session::{Changes, ChatSession};
use outvote_chat_core::ChatQuestion;
use outvote_sdk::protocol::BoundedVec;
use std::time::Duration;
use tokio::time::sleep;

/// The longest wait while no watch is possible.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest wait after a room's query was rejected, so that the room is read again.
pub(super) const RECHECK_INTERVAL: Duration = Duration::from_secs(60);

/// A watch on the user's list of rooms.
#[derive(Default)]
pub(super) struct Activity(Option<Changes>);

impl Activity {
    /// Waits until the rooms may have changed since the previous call.
    pub(super) async fn changed(&mut self, session: &ChatSession) {
        // The caller's own queries report any error.
        if self.0.is_none()
            && let Ok(reader) = session.reader().await
        {
            // One summary is enough, because a new entry moves its room to the top of the list, and
            // the response names all the other rooms.
            let rooms = ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 };
            self.0 = Some(reader.changes(vec![rooms], POLL_INTERVAL));
        }
        match &mut self.0 {
            Some(changes) => changes.changed().await,
            None => sleep(POLL_INTERVAL).await,
        }
    }
}
