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

#[cfg(test)]
mod tests {
    use super::PendingReplies;
    use outvote_types::{Digest, ReplicaId, Reply, Sequence};

    /// A replica's word that this came of a block.
    fn word(sequence: u64, result_root: Digest) -> Reply {
        Reply { sequence: Sequence(sequence), id: Digest::ZERO, result_root, replica: ReplicaId(0) }
    }

    // R1, E10: this many blocks can be executed before the core and the task that notifies clients
    // get to run.
    #[test]
    fn results_wait_for_their_reply_while_hundreds_of_blocks_are_executed() {
        let replies = PendingReplies::default();
        let put = |at, bytes| replies.put(word(at, Digest::ZERO), bytes, bytes);
        let take = |at| replies.take(&word(at, Digest::ZERO));
        (1..=300).for_each(|at| put(at, 100_000));
        assert_eq!([take(1), take(2), take(299)], [Some(100_000); 3]);
        assert_eq!([take(298), take(298)], [Some(100_000), None], "each has a reply of its own");
        // B1: the task that notifies clients may be far behind.
        (301..=400).for_each(|at| put(at, 1 << 20));
        put(400, 2 << 20);
        assert_eq!([take(337), take(338), take(400)], [None, Some(1 << 20), Some(2 << 20)]);
        (500..=501).for_each(|at| put(at, 1 << 30));
        assert_eq!([take(500), take(501)], [None, Some(1 << 30)], "the latest always has room");
        (1_001..=3_000).for_each(|at| put(at, 0));
        assert_eq!([take(1_976), take(1_977)], [None, Some(0)]);
    }

    // R1, C4: a repaired replica executes blocks again, while its reply for the wrong results may
    // still be queued.
    #[test]
    fn a_reply_from_before_a_repair_is_not_paired_with_later_results() {
        let replies = PendingReplies::default();
        let [wrong, right] = [1, 2].map(|byte| Digest::of(&[byte]));
        for result in [wrong, right] {
            replies.put(word(7, result), 100, result);
        }
        assert_eq!(replies.take(&word(7, wrong)), None);
        assert_eq!(replies.take(&word(7, right)), Some(right));
    }
}
