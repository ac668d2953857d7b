//! Lets a voter read from her own replica while too few others are online to confirm a page.

use super::reading::Reader;
use super::supervisor::Running;
use super::{Event, PeerError};
use outvote_sdk::client::{decode_response, encode_query};
use outvote_sdk::table::Changes;
use outvote_sdk::{Cursor, StateMachine};
use outvote_types::Quorum;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a peer that has just started waits for its connections.
const CONNECTING_TIMEOUT: Duration = Duration::from_millis(500);
const CONNECTIONS_INTERVAL: Duration = Duration::from_millis(10);

impl<M: StateMachine, K, V> Reader<M, K, V> {
    /// If this voter is alone, delivers her replica's changes after `from`, and moves `from` past
    /// them. The events keep the cursor `confirmed`, so the rows come again once other voters have
    /// confirmed them, in case this replica has computed them wrongly.
    pub(super) async fn read_if_alone(
        &self,
        running: &Running,
        confirmed: Cursor,
        from: &mut Cursor,
    ) -> Result<(), PeerError> {
        let deadline = Instant::now() + CONNECTING_TIMEOUT;
        loop {
            if running.node.place().is_none() || running.reaches(Quorum::weak).await {
                return Ok(());
            }
            if Instant::now() >= deadline {
                break;
            }
            sleep(CONNECTIONS_INTERVAL).await;
        }
        *from = confirmed.max(*from);
        while let Some(page) = self.own_page(running, *from).await
            && let Some(next) = page.cursor_after(*from)
        {
            *from = next;
            let event =
                Event::Data { rows: page.rows, settled: Vec::new(), cursor: confirmed, replaces_all: false };
            self.events.send(event).await.map_err(|_| PeerError::Stopped)?;
        }
        Ok(())
    }

    /// The voters' response will explain any failure.
    async fn own_page(&self, running: &Running, from: Cursor) -> Option<Changes<K, V>> {
        let query = encode_query::<M>(&(self.query)(from)).ok()?;
        let answer = running.node.query_as(self.me, query).await?;
        (self.changes)(decode_response::<M>(&answer).ok()?)
    }
}
