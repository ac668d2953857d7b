//! Holds executed blocks whose results have not been sent to clients yet.

use outvote_types::{Reply, Sequence};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry as Slot;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The maximum number of blocks held. Replies are signed in order, but the dispatcher may share a
/// thread with all sockets and fall far behind under load. The limit is generous because dropping
/// results would make all clients ask again.
const BLOCKS_MAX: usize = 1024;
/// The maximum total size of the blocks held. The newest block is always kept. Results of a dropped
/// block are looked up when the client asks for them.
const BYTES_MAX: usize = 64 << 20;

#[derive(Debug)]
struct Pending<B> {
    reply: Reply,
    bytes: usize,
    block: B,
}

#[derive(Debug)]
struct Blocks<B> {
    by_sequence: BTreeMap<Sequence, Pending<B>>,
    bytes: usize,
}

/// The execution thread adds each block before it sends the signed reply, and the dispatcher
/// takes the block when it receives that reply.
#[derive(Debug)]
pub(crate) struct PendingReplies<B>(Mutex<Blocks<B>>);

impl<B> Default for PendingReplies<B> {
    fn default() -> Self {
        Self(Mutex::new(Blocks { by_sequence: BTreeMap::new(), bytes: 0 }))
    }
}

impl<B> PendingReplies<B> {
    fn blocks(&self) -> MutexGuard<'_, Blocks<B>> {
        // Blocks and their byte count are updated together, so the table is valid even if the mutex
        // is poisoned.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Holds a block of size `bytes` until its `reply` is sent to clients.
    pub(crate) fn put(&self, reply: Reply, bytes: usize, block: B) {
        let blocks = &mut *self.blocks();
        blocks.bytes += bytes;
        // Replace any earlier entry for this sequence number, from a repeated delivery or from
        // before a state repair.
        let replaced = blocks.by_sequence.insert(reply.sequence, Pending { reply, bytes, block });
        blocks.bytes -= replaced.map_or(0, |before| before.bytes);
        let is_many = |blocks: &Blocks<B>| {
            let count = blocks.by_sequence.len();
            count > BLOCKS_MAX || (count > 1 && blocks.bytes > BYTES_MAX)
        };
        while is_many(blocks) {
            blocks.bytes -= blocks.by_sequence.pop_first().map_or(0, |(_, first)| first.bytes);
        }
    }

    /// Removes and returns the block that `reply` was signed for. After a state repair, the held
    /// block may have different results, with its own reply still to come. Sending those results
    /// with the old reply would fail verification, and clients would distrust this replica.
    pub(super) fn take(&self, reply: &Reply) -> Option<B> {
        let blocks = &mut *self.blocks();
        let Slot::Occupied(slot) = blocks.by_sequence.entry(reply.sequence) else { return None };
        if slot.get().reply != *reply {
            return None;
        }
        let pending = slot.remove();
        blocks.bytes -= pending.bytes;
        Some(pending.block)
    }
}
