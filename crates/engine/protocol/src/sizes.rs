//! Reports table sizes, so that tests and the simulator can check memory limits (B1, B2).

use crate::replica::Replica;

/// The sizes of a replica's tables. They are cheap enough to read after every step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sizes {
    /// Slots with votes or headers, across all views.
    pub slots: usize,
    /// Uncommitted blocks and headers.
    pub uncommitted: usize,
    /// The total size of the stored uncommitted batches.
    pub uncommitted_bytes: usize,
    /// Remembered IDs of committed blocks.
    pub committed_ids: usize,
    /// Committed blocks cached for peers.
    pub cached_blocks: usize,
    /// The total size of the cached blocks.
    pub cached_bytes: usize,
    /// Blocks that are being fetched.
    pub needs: usize,
    /// Outstanding fetches for pieces of those blocks.
    pub asked: usize,
    /// Peers that have discarded the block that this replica needs next.
    pub gone: usize,
    /// Remembered digests of invalid batches.
    pub invalid_batches: usize,
    /// Replicas whose SUSPECT is stored.
    pub suspects: usize,
    /// Replicas whose VIEWCHANGE is stored.
    pub view_changes: usize,
    /// Pieces of evidence.
    pub evidence: usize,
    /// The highest number of checkpoint votes stored for any one replica.
    pub checkpoint_votes: usize,
    /// This replica's remembered state roots.
    pub own_roots: usize,
    /// Outstanding requests relayed to the leader.
    pub relays: usize,
    /// Pending requests from this replica's own clients.
    pub own_requests: usize,
    /// The total size of those requests.
    pub own_request_bytes: usize,
    /// The highest number of own requests that any session has had pending at once.
    pub own_requests_of_one: usize,
    /// The highest number of unproposed requests relayed by any one peer.
    pub relayed_of_one: usize,
    /// Entries in the queue of requests that may need relaying.
    pub watched: usize,
    /// Sessions whose committed nonces are remembered.
    pub sessions_remembered: usize,
}

impl Replica {
    /// Returns the sizes of the replica's tables. The protocol never depends on them.
    #[must_use]
    pub fn sizes(&self) -> Sizes {
        let mut sizes = Sizes {
            slots: self.slots.len(),
            suspects: self.view_change.suspects.len().max(self.view_change.overtaken.len()),
            view_changes: self.view_change.received.len(),
            evidence: self.charges.len(),
            relays: self.relays.len(),
            ..Sizes::default()
        };
        self.chain.measure(&mut sizes);
        self.catch_up.measure(&mut sizes);
        self.checkpoints.measure(&mut sizes);
        self.pool.measure(&mut sizes);
        sizes
    }
}
