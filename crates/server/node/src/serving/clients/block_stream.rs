//! Streams committed blocks to clients ("followers"), for example to copy results into their own
//! database. A follower acknowledges the blocks that it has received, and only a limited window of
//! blocks is sent ahead of that. Large blocks are split into pages.

use super::ConnectionId;
use super::lookups::Lookups;
use crate::process::NodeError;
use crate::serving::reply_on;
use outvote_ledger::archive::page;
use outvote_types::client::FOLLOW_WINDOW_BLOCKS;
use outvote_types::{BoundedVec, Sequence, ToClient};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The number of followers, shared with the dispatcher, which sees new blocks first.
#[derive(Clone, Debug, Default)]
pub(crate) struct FollowerCount(Arc<AtomicUsize>);

impl FollowerCount {
    pub(super) fn has_subscribers(&self) -> bool {
        self.0.load(Ordering::SeqCst) > 0
    }
}

#[derive(Clone, Copy, Debug)]
struct Follower {
    next: Sequence,
    /// The number of operations of block `next` that have already been sent.
    sent: usize,
    acknowledged: Sequence,
    /// True if the follower's next page is queued.
    is_in_line: bool,
}

/// The followers and their positions in the stream.
#[derive(Debug, Default)]
pub(super) struct Followers {
    by_connection: BTreeMap<ConnectionId, Follower>,
    count: FollowerCount,
}

impl Followers {
    pub(super) fn new(count: FollowerCount) -> Self {
        Self { by_connection: BTreeMap::new(), count }
    }

    pub(super) fn start(&mut self, id: ConnectionId, from: Sequence) {
        let next = from.max(Sequence(1));
        let before = self.by_connection.get(&id);
        let is_in_line = before.is_some_and(|before| before.is_in_line);
        let acknowledged = Sequence(next.0 - 1);
        self.by_connection.insert(id, Follower { next, sent: 0, acknowledged, is_in_line });
        self.note_count();
    }

    pub(super) fn stop(&mut self, id: ConnectionId) {
        self.by_connection.remove(&id);
        self.note_count();
    }

    fn note_count(&self) {
        self.count.0.store(self.by_connection.len(), Ordering::SeqCst);
    }

    /// Records a follower's acknowledgement, capped at the last block that was sent to it.
    pub(super) fn acknowledge(&mut self, id: ConnectionId, upto: Sequence) {
        if let Some(follower) = self.by_connection.get_mut(&id) {
            let sent = Sequence(follower.next.0 - 1);
            follower.acknowledged = follower.acknowledged.max(upto.min(sent));
        }
    }

    pub(super) fn ids(&self) -> Vec<ConnectionId> {
        self.by_connection.keys().copied().collect()
    }

    /// Marks the follower's next page as queued. Returns false if the connection is not a follower
    /// or its page was already queued.
    pub(super) fn enqueue_page(&mut self, id: ConnectionId) -> bool {
        let follower = self.by_connection.get_mut(&id);
        follower.is_some_and(|follower| !std::mem::replace(&mut follower.is_in_line, true))
    }

    /// Marks the follower's page as no longer queued, and returns its position.
    fn dequeue_page(&mut self, id: ConnectionId) -> Option<Follower> {
        let follower = self.by_connection.get_mut(&id)?;
        follower.is_in_line = false;
        Some(*follower)
    }
}

impl Lookups {
    /// Sends the next page of a stream if it is available and flow control allows it, and then
    /// queues the following page.
    pub(super) fn push_page(&mut self, id: ConnectionId) -> Result<(), NodeError> {
        let Some(follower) = self.followers.dequeue_page(id) else { return Ok(()) };
        // B1: limit the blocks and bytes that are sent ahead of the follower's acknowledgements.
        let is_far_ahead = follower.next.0 > follower.acknowledged.0.saturating_add(FOLLOW_WINDOW_BLOCKS);
        // C4, D17: each block carries this replica's signed reply, so the replica must be allowed
        // to reply.
        if !self.state.policy.may_reply() || is_far_ahead || self.connections.should_pause(id) {
            return Ok(());
        }
        let Some(block) = self.shown_block(follower.next)? else {
            let oldest = self.archive.oldest();
            if follower.next < oldest {
                self.followers.stop(id);
                self.send(id, ToClient::StreamGone { oldest });
            }
            return Ok(());
        };
        // R14: every follower gets the same view, whether or not it sent one of the queries.
        let queries = block.query_positions(|sequence| self.archive.block(sequence))?;
        let block = if queries.is_empty() { block } else { Arc::new(block.withholding(&queries)) };
        let operations = page(&block, follower.sent);
        let sent = follower.sent + operations.len();
        let (next, sent) =
            if sent < block.results.len() { (follower.next, sent) } else { (follower.next.next(), 0) };
        self.followers.by_connection.insert(id, Follower { next, sent, ..follower });
        let header = Box::new(block.block().header.clone());
        let operations = BoundedVec::truncated(operations);
        self.send(id, ToClient::Block { header, reply: reply_on(&block, &self.reply_signer), operations });
        self.continue_stream(id);
        Ok(())
    }
}
