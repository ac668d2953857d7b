//! Receiving a proposal: validates and stores block headers and their batches (N4, N8, N9).
//!
//! A header arrives in the leader's PROPOSE and again in every PREPARE. If the leader sends
//! different blocks to different replicas, a replica therefore sees both signed headers here and
//! can prove the lie.

use crate::agreement::chain::HeldBlock;
use crate::limits::INVALID_BATCHES_MAX;
use crate::record::Record;
use crate::replica::Replica;
use crate::suspicion::Suspicion;
use outvote_types::evidence::is_header_allowed;
use outvote_types::{Batch, Digest, Evidence, Hashed, Rank, Sequence, SignedHeader};

impl Replica {
    /// Handles a leader-signed header and returns true if it is stored. `id` is the block ID from
    /// the accompanying PREPARE.
    pub(super) fn on_header(&mut self, id: Digest, header: &SignedHeader) -> bool {
        let body = &header.body;
        // N4, M8: the verifier has checked that the PREPARE matches its header, so the header need
        // not be hashed again.
        debug_assert_eq!(id, body.id(), "a PREPARE was accepted with the wrong header");
        let rank = body.rank();
        if self.slots.get(rank).and_then(|slot| slot.first.as_ref()).is_some_and(|(first, _)| *first == id) {
            // The common case: a PREPARE repeats a header that is already known.
            return self.chain.entries.contains_key(&id) || self.keep(id, header);
        }
        if !is_header_allowed(body, self.quorum, self.config.committee.epoch()) {
            // V4, X1: a signed header that breaks the rules is evidence against its leader.
            self.convict(Evidence::Header(header.clone().into()));
            return false;
        }
        if !self.is_near(body.view) || !self.keeps(rank) {
            return false;
        }
        let slot = self.slots.at(rank);
        if let Some((_, first)) = &slot.first {
            // X1: the leader equivocated by signing two different headers for one slot.
            let first = first.clone();
            self.convict(Evidence::Headers(first.into(), header.clone().into()));
            if !self.catch_up.is_needed(&id) {
                return false;
            }
        } else {
            slot.first = Some((id, header.clone()));
            self.check_parent(header);
        }
        self.keep(id, header)
    }

    /// Suspects the leader if this header does not extend the leader's header for the previous
    /// slot. A different parent implies two headers for that slot.
    fn check_parent(&mut self, header: &SignedHeader) {
        let body = &header.body;
        let before = Rank { view: body.view, sequence: Sequence(body.sequence.0.saturating_sub(1)) };
        let deviates = self
            .slots
            .get(before)
            .and_then(|slot| slot.first.as_ref())
            .is_some_and(|(id, _)| *id != body.parent);
        if deviates && body.view == self.current.view {
            // V4: the leader signed a message that breaks the rules.
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }

    /// B2: stores a header if it is above the committed block and not too far ahead. Returns true
    /// if it is stored.
    fn keep(&mut self, id: Digest, header: &SignedHeader) -> bool {
        if header.body.sequence <= self.chain.committed || !self.keeps(header.body.rank()) {
            return false;
        }
        if !self.chain.entries.contains_key(&id) {
            let due = self.now.plus(self.fetch_delay_us());
            let mut entry = HeldBlock::new(header.clone(), self.now, self.wall, due);
            let bad = &self.catch_up.invalid_batches;
            entry.invalid |= header.body.batches.iter().any(|batch| bad.contains(&batch.digest));
            let invalid = entry.invalid;
            self.chain.put(id, entry);
            if invalid {
                self.on_invalid_block(id);
            } else {
                self.after_data(id);
            }
        }
        true
    }

    /// Adds a batch to block `id`, if the memory budget allows.
    pub(crate) fn fill(&mut self, id: Digest, batch: &Hashed<Batch>) {
        let Some(entry) = self.chain.entries.get(&id) else { return };
        let header = &entry.header.body;
        // B2: beyond the budget, keep only headers and fetch their batches later. Blocks that may
        // be voted for next are exempt, so that an earlier leader's leftover blocks cannot stop
        // progress.
        let is_next = header.view == self.current.view && header.sequence <= self.slots_end();
        if is_next || self.catch_up.is_needed(&id) || self.chain.has_room_for(batch.encoded_bytes()) {
            self.chain.fill(&id, batch, self.now);
        }
    }

    /// Continues processing a block that may have just become complete.
    pub(crate) fn after_data(&mut self, id: Digest) {
        let Some(entry) = self.chain.entries.get(&id) else { return };
        if entry.invalid {
            return self.on_invalid_block(id);
        }
        let Some(block) = &entry.block else { return };
        let header = &entry.header.body;
        // B2: do not write unneeded blocks from other views. A lying leader could otherwise make
        // this replica write a maximum-size block for every slot.
        let is_wanted = header.view == self.current.view
            || header.leader == self.config.me
            || self.catch_up.is_needed(&id);
        // V27, D30: write a block that this replica would not prepare only once it is certified.
        let is_accepted = header.leader == self.config.me || self.accepts_contents(block);
        if is_wanted && is_accepted {
            // D6: write the block now, so that the flush before COMMIT is small.
            self.write_block(id);
        }
        self.on_block_held();
    }

    /// Queues a block for writing to the log, unless it is already queued.
    pub(super) fn write_block(&mut self, id: Digest) {
        if let Some(entry) = self.chain.entries.get_mut(&id).filter(|entry| !entry.written)
            && let Some(block) = entry.block.clone()
        {
            entry.written = true;
            self.persist(alloc::vec![Record::Block(block)]);
        }
    }

    /// Marks a batch as invalid, along with every block that lists it. The leader that proposed
    /// such a block has misbehaved.
    pub(crate) fn on_invalid_batch(&mut self, digest: Digest) {
        let bad = &mut self.catch_up.invalid_batches;
        while bad.len() >= INVALID_BATCHES_MAX {
            bad.pop_first();
        }
        bad.insert(digest);
        let named: alloc::vec::Vec<Digest> = self
            .chain
            .entries
            .iter()
            .filter(|(_, entry)| entry.header.body.batches.iter().any(|batch| batch.digest == digest))
            .map(|(id, _)| *id)
            .collect();
        for id in named {
            if let Some(entry) = self.chain.entries.get_mut(&id) {
                entry.invalid = true;
            }
            self.on_invalid_block(id);
        }
    }

    fn on_invalid_block(&mut self, id: Digest) {
        let view = self.chain.entries.get(&id).map(|entry| entry.header.body.view);
        if view == Some(self.current.view) {
            // V4: the leader signed an invalid block.
            self.suspect(Suspicion::LeaderMisbehaved);
        }
    }
}
