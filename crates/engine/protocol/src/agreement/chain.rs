//! The block store: uncommitted blocks, and the most recent committed blocks.
//!
//! A replica may vote for a block only if it has the block and all its ancestors. This module
//! tracks which blocks are complete and which data is still missing.

mod entry;

use crate::agreement::sequential_map::SequentialMap;
use crate::limits::{CACHED_BLOCKS_MAX, CACHED_BYTES_MAX, COMMITTED_IDS_MAX, UNCERTIFIED_BYTES_MAX};
use crate::sizes::Sizes;
use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Batch, Block, Certificate, Digest, Hashed, Header, Instant, OrderedBlock, Sequence, View, WallTime,
};

pub(crate) use entry::HeldBlock;

/// The data that is missing from a block or its ancestors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Missing {
    /// The block and all its ancestors are stored.
    Nothing,
    /// The header of this block is missing.
    Block(Digest, Sequence),
    /// The header of this block is known, but some of its batches are missing.
    Batches(Digest),
    /// The chain does not extend the committed block, or contains an invalid block.
    Impossible,
}

impl Missing {
    /// Returns the ID of the missing or incomplete block.
    pub(crate) const fn piece(self) -> Option<Digest> {
        match self {
            Self::Block(id, _) | Self::Batches(id) => Some(id),
            Self::Nothing | Self::Impossible => None,
        }
    }
}

/// Running totals over the uncommitted blocks.
#[derive(Debug, Default)]
struct Held {
    /// The total size of their stored batches.
    bytes: usize,
    /// The number of blocks that are not complete.
    incomplete: usize,
}

impl Held {
    fn add(&mut self, entry: &HeldBlock) {
        self.bytes = self.bytes.saturating_add(entry.held());
        self.incomplete = self.incomplete.saturating_add(usize::from(entry.block.is_none()));
    }

    fn remove(&mut self, entry: &HeldBlock) {
        self.bytes = self.bytes.saturating_sub(entry.held());
        self.incomplete = self.incomplete.saturating_sub(usize::from(entry.block.is_none()));
    }
}

/// This replica's copy of the chain of blocks.
#[derive(Debug)]
pub(crate) struct Chain {
    genesis: Digest,
    /// The uncommitted blocks, by block ID.
    pub(crate) entries: BTreeMap<Digest, Box<HeldBlock>>,
    held: Held,
    /// The highest committed sequence number. It decreases only when a certified checkpoint
    /// replaces the state (C4).
    pub(crate) committed: Sequence,
    pub(crate) committed_id: Digest,
    pub(crate) committed_time: WallTime,
    /// The highest committed block's header, if it is this epoch's membership change. No block is
    /// committed after it (H9).
    pub(crate) final_block: Option<Box<Header>>,
    /// Whether any stored header has ever contained a membership change. Usually none has, so the
    /// search for one can be skipped.
    has_seen_change: bool,
    /// The latest time at which a committed block's data became complete.
    committed_whole_at: Instant,
    /// The IDs of the most recent committed blocks.
    pub(crate) ids: SequentialMap<Sequence, Digest>,
    /// The most recent committed blocks, each with the size of its batches. The size is cached so
    /// that eviction need not read a block that has not been accessed for a long time.
    pub(crate) cache: SequentialMap<Sequence, (Arc<OrderedBlock>, usize)>,
    cache_bytes: usize,
    /// The sequence number of the highest executed block.
    pub(crate) executed: Sequence,
    /// The highest commit certificate, which is never discarded (C3).
    pub(crate) last_commit: Option<Certificate>,
    /// Commit certificates for blocks not yet passed to execution, because they were read from the
    /// log or the execution queue is full (E10). Each is output with its block, because a range
    /// served to a lagging replica must end with a certificate (C5).
    pub(crate) replayed: BTreeMap<Sequence, Certificate>,
}

impl Chain {
    pub(crate) fn new(committed: Sequence, id: Digest, genesis: Digest, time: WallTime) -> Self {
        let mut ids = SequentialMap::default();
        ids.insert(committed, id);
        Self {
            genesis,
            entries: BTreeMap::new(),
            held: Held::default(),
            committed,
            committed_id: id,
            committed_time: time,
            final_block: None,
            has_seen_change: false,
            committed_whole_at: Instant(0),
            ids,
            cache: SequentialMap::default(),
            cache_bytes: 0,
            executed: committed,
            last_commit: None,
            replayed: BTreeMap::new(),
        }
    }

    /// Returns the ID that the first block names as its parent.
    pub(crate) const fn genesis(&self) -> Digest {
        self.genesis
    }

    /// Returns true if the block and all its ancestors are stored.
    pub(crate) fn holds(&mut self, id: Digest, sequence: Sequence) -> bool {
        self.missing(id, sequence) == Missing::Nothing
    }

    /// Returns the first missing piece, searching from the block towards its ancestors.
    pub(crate) fn missing(&mut self, id: Digest, sequence: Sequence) -> Missing {
        let missing = self.find_missing(id, sequence);
        if missing == Missing::Nothing {
            self.attach(id, sequence);
        }
        missing
    }

    fn find_missing(&self, mut id: Digest, mut height: Sequence) -> Missing {
        loop {
            if height <= self.committed {
                return self.missing_below(id, height);
            }
            let Some(entry) = self.entries.get(&id) else { return Missing::Block(id, height) };
            if entry.invalid || entry.header.body.sequence != height {
                return Missing::Impossible;
            }
            if entry.block.is_none() {
                return Missing::Batches(id);
            }
            if entry.attached {
                return Missing::Nothing;
            }
            id = entry.header.body.parent;
            height = Sequence(height.0.saturating_sub(1));
        }
    }

    /// Records that the block and all its ancestors are stored, so later searches can stop early.
    fn attach(&mut self, mut id: Digest, mut height: Sequence) {
        while height > self.committed
            && let Some(entry) = self.entries.get_mut(&id).filter(|entry| !entry.attached)
        {
            entry.attached = true;
            id = entry.header.body.parent;
            height = Sequence(height.0.saturating_sub(1));
        }
    }

    /// Returns true if a previously missing piece is still missing. This is cheaper than walking
    /// the chain again.
    pub(crate) fn still_lacks(&self, missing: Missing) -> bool {
        match missing {
            Missing::Block(id, _) => !self.entries.contains_key(&id),
            Missing::Batches(id) => {
                self.entries.get(&id).is_some_and(|entry| entry.block.is_none() && !entry.invalid)
            }
            Missing::Nothing | Missing::Impossible => false,
        }
    }

    fn missing_below(&self, id: Digest, sequence: Sequence) -> Missing {
        if self.ids.get(sequence) == Some(&id) { Missing::Nothing } else { Missing::Impossible }
    }

    /// Returns the total size of the batches in this block and its uncommitted ancestors.
    pub(crate) fn bytes_up_to(&self, id: Digest) -> usize {
        self.ancestors(id).fold(0, |bytes: usize, (_, entry)| bytes.saturating_add(entry.held()))
    }

    /// Returns true if this block or an ancestor is a membership change of this epoch. The block
    /// and all its ancestors must be stored.
    pub(crate) fn has_change_up_to(&self, id: Digest) -> bool {
        let depth = if injected_bugs::is_on(Bug::ChangeBelowUnseen) { 1 } else { usize::MAX };
        self.final_block.is_some()
            || (self.has_seen_change
                && self.ancestors(id).take(depth).any(|(_, held)| held.header.body.is_change()))
    }

    /// Iterates over block `id` and its uncommitted ancestors, stopping at the first unknown block.
    pub(crate) fn ancestors(&self, id: Digest) -> impl Iterator<Item = (Digest, &HeldBlock)> {
        let mut next = Some(id);
        core::iter::from_fn(move || {
            let id = next.take()?;
            let entry = self.entries.get(&id)?;
            // Parent links are hashes and cannot form a cycle, so this ends even for a malformed
            // chain.
            if entry.header.body.sequence > self.committed.next() {
                next = Some(entry.header.body.parent);
            }
            Some((id, &**entry))
        })
    }

    /// Returns the known uncommitted blocks up to `id` that satisfy `is_selected`, lowest first.
    pub(crate) fn path_to(
        &self,
        id: Digest,
        is_selected: fn(&HeldBlock) -> bool,
    ) -> impl Iterator<Item = Digest> + use<> {
        let mut path = self.ancestors(id).filter(|(_, entry)| is_selected(entry)).map(|(id, _)| id);
        // Usually there is only one block, and then this does not allocate.
        let last = path.next();
        let others: Vec<Digest> = path.collect();
        others.into_iter().rev().chain(last)
    }

    /// Returns the time since which this uncommitted block and all its ancestors have been
    /// complete, or `None` if data is missing.
    pub(crate) fn held_since(&self, id: Digest) -> Option<Instant> {
        let mut at = id;
        let mut latest = self.committed_whole_at;
        loop {
            let entry = self.entries.get(&at).filter(|entry| entry.block.is_some())?;
            latest = latest.max(entry.whole_at);
            // Parent links are hashes and cannot form a cycle, so this ends even for a malformed
            // chain.
            if entry.header.body.sequence.0 <= self.committed.0.saturating_add(1) {
                return Some(latest);
            }
            at = entry.header.body.parent;
        }
    }

    /// Returns the timestamp of a stored block.
    pub(crate) fn time_of(&self, id: Digest, sequence: Sequence) -> Option<WallTime> {
        if id == self.committed_id {
            return Some(self.committed_time);
        }
        let cached = self.cache.get(sequence).filter(|(block, _)| block.id == id);
        let entry = self.entries.get(&id).map(|entry| entry.header.body.time);
        entry.or_else(|| cached.map(|(block, _)| block.block.header.body.time))
    }

    /// B2: returns true if `bytes` more bytes fit into the budget for uncommitted batches.
    pub(crate) fn has_room_for(&self, bytes: usize) -> bool {
        self.held.bytes.saturating_add(bytes) <= UNCERTIFIED_BYTES_MAX
    }

    /// Stores a header or block, replacing any entry with the same ID.
    pub(crate) fn put(&mut self, id: Digest, entry: HeldBlock) {
        self.held.add(&entry);
        self.has_seen_change |= entry.header.body.is_change();
        if let Some(before) = self.entries.insert(id, entry.into()) {
            self.held.remove(&before);
        }
    }

    /// Returns true if any uncommitted block is incomplete. Usually none is, so callers can skip
    /// searching for one.
    pub(crate) const fn has_incomplete(&self) -> bool {
        self.held.incomplete > 0
    }

    /// Adds a batch to block `id` if the block is missing it.
    pub(crate) fn fill(&mut self, id: &Digest, batch: &Hashed<Batch>, now: Instant) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        self.held.remove(entry);
        entry.fill(batch, now);
        self.held.add(entry);
    }

    /// Marks the next block of the chain as committed.
    pub(crate) fn advance(&mut self, block: Arc<OrderedBlock>) {
        let header = &block.block.header.body;
        self.committed = header.sequence;
        self.committed_id = block.id;
        self.committed_time = header.time;
        self.final_block = header.is_change().then(|| Box::new(header.clone()));
        if let Some(entry) = self.entries.get(&block.id) {
            self.committed_whole_at = self.committed_whole_at.max(entry.whole_at);
        }
        self.ids.insert(header.sequence, block.id);
        while self.ids.len() > COMMITTED_IDS_MAX {
            self.ids.pop_first();
        }
        let sequence = header.sequence;
        let bytes = bytes_of(&block.block);
        self.cache_bytes = self.cache_bytes.saturating_add(bytes);
        if let Some((_, bytes)) = self.cache.insert(sequence, (block, bytes)) {
            self.cache_bytes = self.cache_bytes.saturating_sub(bytes);
        }
        while (self.cache.len() > CACHED_BLOCKS_MAX || self.cache_bytes > CACHED_BYTES_MAX)
            && !injected_bugs::is_on(Bug::CacheUnbounded)
        {
            let Some((_, bytes)) = self.cache.pop_first() else { break };
            self.cache_bytes = self.cache_bytes.saturating_sub(bytes);
        }
    }

    /// Resets the chain to a certified checkpoint after a state transfer.
    pub(crate) fn restart_at(&mut self, sequence: Sequence, id: Digest, time: WallTime) {
        self.committed = sequence;
        self.committed_id = id;
        self.committed_time = time;
        self.final_block.take_if(|final_block| final_block.sequence != sequence);
        // C7: the blocks above the checkpoint will be committed again. Drop their old IDs, or
        // eviction (lowest first) would remove each newly committed ID instead.
        self.ids.retain(|at| at <= sequence);
        self.ids.insert(sequence, id);
        self.executed = sequence;
        self.forget_below();
    }

    /// Discards all entries at or below the committed sequence number.
    pub(crate) fn forget_below(&mut self) {
        let committed = self.committed;
        self.retain(|_, entry| entry.header.body.sequence > committed);
        if !self.replayed.is_empty() {
            self.replayed = self.replayed.split_off(&committed.next());
        }
    }

    /// Keeps only the entries that satisfy `keep`. Clears their `attached` flags, because a
    /// discarded block may have been their ancestor.
    fn retain(&mut self, keep: impl Fn(&Digest, &HeldBlock) -> bool) {
        let mut held = Held::default();
        self.entries.retain(|id, entry| {
            let keep = keep(id, entry);
            if keep {
                entry.attached = false;
                held.add(entry);
            }
            keep
        });
        self.held = held;
    }

    pub(crate) fn measure(&self, sizes: &mut Sizes) {
        sizes.uncommitted = self.entries.len();
        sizes.uncommitted_bytes = self.held.bytes;
        sizes.committed_ids = self.ids.len();
        sizes.cached_blocks = self.cache.len();
        sizes.cached_bytes = self.cache_bytes;
    }

    /// B2: discards blocks from views before `view`, except the `wanted` blocks and their
    /// ancestors. Blocks read from the log are also kept if they are at or below `proven`, or if
    /// the memory budget allows.
    pub(crate) fn forget_views_before(&mut self, view: View, wanted: &[Digest], proven: Sequence) {
        let ancestors = wanted.iter().flat_map(|id| self.ancestors(*id));
        let kept: BTreeSet<Digest> = ancestors.map(|(id, _)| id).collect();
        let has_room = self.has_room_for(0);
        self.retain(|id, entry| {
            let header = &entry.header.body;
            // D23, D25: this may be the last copy, even if no wanted block descends from it. A gap
            // in the log may hide the link, or other replicas may be locked on the block and their
            // certificate has not arrived yet.
            let may_be_last = entry.from_log && (header.sequence <= proven || has_room);
            header.view >= view || kept.contains(id) || may_be_last
        });
    }

    /// Looks up a block in memory, whether committed or not.
    pub(crate) fn block(&self, id: &Digest) -> Option<&Block> {
        let entry = self.entries.get(id).and_then(|entry| entry.block.as_deref());
        let cached = || self.cache.values().rev().find(|(block, _)| block.id == *id);
        entry.or_else(|| cached().map(|(block, _)| &*block.block))
    }

    /// Looks up a batch among the blocks in memory.
    pub(crate) fn batch(&self, digest: &Digest) -> Option<&Hashed<Batch>> {
        let entries = self.entries.values().filter_map(|entry| entry.block.as_deref());
        let cached = self.cache.values().rev().map(|(block, _)| &*block.block);
        entries.chain(cached).find_map(|block| {
            let named = block.header.body.batches.iter().position(|named| named.digest == *digest)?;
            block.batches.get(named)
        })
    }
}

/// Returns the total size of a block's batches.
pub(crate) fn bytes_of(block: &Block) -> usize {
    let header = &block.header.body;
    header.batches.iter().map(|batch| usize::try_from(batch.bytes).unwrap_or(usize::MAX)).sum()
}
