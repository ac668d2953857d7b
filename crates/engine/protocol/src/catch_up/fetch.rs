//! Serves peers' FETCH requests and handles their DATA responses (C9, C10).

use crate::agreement::HeldBlock;
use crate::limits::FETCHES_PER_SECOND;
use crate::output::{Output, Recipients};
use crate::peer::FetchKind;
use crate::replica::Replica;
use alloc::boxed::Box;
use alloc::vec::Vec;
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{
    Batch, Block, BoundedVec, Data, Digest, Fetch, Hashed, Message, ReplicaId, Sequence, Signable,
};

impl Replica {
    pub(crate) fn on_fetch(&mut self, from: ReplicaId, fetch: Fetch) {
        if from == self.config.me {
            return;
        }
        // M4: respond only to the request's signer, over that replica's own connection.
        if fetch.signer() != from {
            return self.ignore(from, "M4 the fetch names a different sender");
        }
        // C10, B3: rate-limit each peer separately, so a flooding peer delays only itself.
        let now = self.now;
        let (kind, refusal) = match fetch {
            Fetch::Batches { .. } | Fetch::Block { .. } => {
                (FetchKind::Piece, "C10 too many fetches of pieces")
            }
            Fetch::Range { .. } | Fetch::Manifest { .. } | Fetch::Bucket { .. } => {
                (FetchKind::Range, "C10 too many fetches of ranges")
            }
        };
        let peer = self.peers.get_mut(from.index());
        if !peer.is_some_and(|peer| peer.may_fetch(now, kind, FETCHES_PER_SECOND)) {
            return self.ignore(from, refusal);
        }
        match fetch {
            Fetch::Batches { ref digests, .. } => {
                let batches = self.batches_that_fit(digests);
                if !batches.is_empty() {
                    let data = Data::Batches(BoundedVec::truncated(batches));
                    self.send_ready(Recipients::One(from), Message::Data(data));
                }
            }
            Fetch::Block { id, .. } => {
                if let Some(block) = self.chain.block(&id) {
                    let data = Data::Block(Box::new(block.clone()));
                    self.send_ready(Recipients::One(from), Message::Data(data));
                } else {
                    self.out.push_back(Output::Serve { to: from, fetch });
                }
            }
            Fetch::Range { .. } | Fetch::Manifest { .. } | Fetch::Bucket { .. } => {
                // This crate does not have the data: old blocks are in the archive, and the state
                // is in the executor.
                self.out.push_back(Output::Serve { to: from, fetch });
            }
        }
    }

    fn batches_that_fit(&self, digests: &[Digest]) -> Vec<Hashed<Batch>> {
        let mut bytes = 0usize;
        let mut batches = Vec::new();
        for batch in digests.iter().filter_map(|digest| self.chain.batch(digest)) {
            let size: usize = batch.requests.iter().map(outvote_types::Request::encoded_bytes).sum();
            bytes = bytes.saturating_add(size);
            // One batch always fits into a message. Add more only if there is room.
            if !batches.is_empty() && bytes > MAX_MESSAGE_BYTES / 2 {
                break;
            }
            batches.push(batch.clone());
        }
        batches
    }

    pub(crate) fn on_data(&mut self, from: ReplicaId, data: Data) {
        match data {
            Data::Batches(batches) => batches.iter().for_each(|batch| self.on_batch(batch)),
            Data::Block(block) => self.on_block(from, *block),
            Data::Range { blocks, certificate } => self.on_range(from, blocks.into_inner(), certificate),
            Data::Gone { oldest } => self.on_gone(from, oldest),
            // The `replica` crate routes these to the executor, which performs state transfer.
            Data::Manifest(_) | Data::Bucket { .. } => {}
        }
    }

    /// Adds a fetched batch to every known block that is missing it. The digest identifies the
    /// batch.
    fn on_batch(&mut self, batch: &Hashed<Batch>) {
        let lacking: Vec<Digest> = self
            .chain
            .entries
            .iter()
            .filter(|(_, entry)| entry.block.is_none() && entry.missing().contains(&batch.digest()))
            .map(|(id, _)| *id)
            .collect();
        for id in lacking {
            self.fill(id, batch);
            self.after_data(id);
        }
    }

    fn on_block(&mut self, from: ReplicaId, block: Block) {
        let id = block.header.body.id();
        // C10: drop responses that were not requested.
        if !self.catch_up.is_needed(&id) || block.header.body.sequence <= self.chain.committed {
            return self.ignore(from, "C10 the block was not requested");
        }
        self.on_missing_block(&id, from);
        if !self.chain.entries.contains_key(&id) {
            self.chain.put(id, HeldBlock::new(block.header.clone(), self.now, self.wall, self.now));
        }
        for batch in &block.batches {
            self.chain.fill(&id, batch, self.now);
        }
        self.after_data(id);
    }

    /// Handles a peer's response that it has discarded all blocks before `oldest`.
    fn on_gone(&mut self, from: ReplicaId, oldest: Sequence) {
        // C8: this is only a hint. It counts if it concerns needed blocks and `f + 1` peers send
        // it.
        if oldest > self.chain.committed.next() && !self.catch_up.needs.is_empty() {
            self.catch_up.gone.insert(from, oldest);
            self.maybe_fetch_state();
        }
        match self.catch_up.range {
            Some(_) => self.on_range_gone(from),
            None => self.on_block_gone(from),
        }
    }
}
