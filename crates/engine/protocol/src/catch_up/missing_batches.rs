//! Fetches the batches of blocks whose header arrived only inside another replica's PREPARE (N9).

use crate::agreement::HeldBlock;
use crate::limits::RANGE_FROM_SLOTS;
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::limits::MAX_BATCH_BYTES;
use outvote_types::{BoundedVec, Fetch, Instant, Sequence, View};

/// A filter for blocks that are missing batches which this replica would have room to store.
struct MissingBatches {
    view: View,
    last: Sequence,
    has_room: bool,
}

impl MissingBatches {
    fn has(&self, entry: &HeldBlock) -> bool {
        let header = &entry.header.body;
        // B2: skip batches that do not fit, or an idle cluster would request them forever.
        let is_taken = header.view == self.view || self.has_room;
        entry.block.is_none()
            && !entry.invalid
            && !entry.is_deferred
            && !entry.holders.is_empty()
            && header.sequence <= self.last
            && is_taken
    }
}

impl Replica {
    /// N9: requests a block's missing batches from the replicas that prepared it.
    pub(crate) fn fetch_missing_batches(&mut self) {
        if !self.chain.has_incomplete() {
            return;
        }
        let now = self.now;
        let retry = now.plus(self.fetch_retry_us());
        let lacking = self.find_missing_batches();
        let me = self.config.me;
        let quorum = self.quorum;
        let mut fetches = Vec::new();
        for (id, entry) in &mut self.chain.entries {
            // C10: skip blocks that are already being fetched as a piece of a needed chain.
            if !lacking.has(entry) || self.catch_up.piece_fetches.contains_key(id) || entry.fetch_due > now {
                continue;
            }
            let holders = entry.holders;
            let mut others: Vec<_> = quorum.members().filter(|id| *id != me && holders.has(*id)).collect();
            // Ask the leader last. If it did not send the batches, it may be withholding them, and
            // waiting for it would delay every slot.
            let leader = entry.header.body.leader;
            others.sort_by_key(|id| *id == leader);
            let Some(source) = others.get(entry.fetches % others.len().max(1)).copied() else {
                continue;
            };
            entry.fetches = entry.fetches.wrapping_add(1);
            entry.fetch_due = retry;
            let digests = BoundedVec::truncated(entry.missing());
            fetches.push((source, Fetch::Batches { digests, replica: me }));
        }
        for (source, fetch) in fetches {
            self.send(Recipients::One(source), Draft::Fetch(fetch), None);
        }
    }

    /// Returns the highest sequence number whose batches are fetched individually. C10: during a
    /// range fetch, later blocks arrive with the range or are requested afterwards.
    fn fetched_end(&self) -> Sequence {
        let last = self.slots_end();
        match self.catch_up.range {
            Some(_) => last.min(self.chain.committed.plus(RANGE_FROM_SLOTS)),
            None => last,
        }
    }

    fn find_missing_batches(&self) -> MissingBatches {
        let has_room = self.chain.has_room_for(MAX_BATCH_BYTES);
        MissingBatches { view: self.current.view, last: self.fetched_end(), has_room }
    }

    /// Returns when the next request for missing batches is due.
    pub(crate) fn batches_due(&self) -> Option<Instant> {
        if !self.chain.has_incomplete() {
            return None;
        }
        let lacking = self.find_missing_batches();
        let entries = self.chain.entries.iter();
        let waiting = entries
            .filter(|(id, entry)| lacking.has(entry) && !self.catch_up.piece_fetches.contains_key(*id));
        waiting.map(|(_, entry)| entry.fetch_due).min()
    }
}
