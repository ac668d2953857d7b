//! Blocks that are not committed yet, and the committed end of the chain.

mod entry;

use crate::agreement::sequential_map::SequentialMap;
use crate::limits::{CACHED_BLOCKS_MAX, CACHED_BYTES_MAX, COMMITTED_IDS_MAX, UNCERTIFIED_BYTES_MAX};
use crate::sizes::Sizes;
use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::planted::{self, Bug};
use outvote_types::{
    Batch, Block, Certificate, Digest, Header, Instant, Ordered, Sealed, Sequence, View, WallTime,
};

pub(crate) use entry::HeldBlock;

/// What a block lacks before it and its ancestors are held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Missing {
    /// Nothing.
    Nothing,
    /// This block's header.
    Block(Digest, Sequence),
    /// Batches of this known header.
    Batches(Digest),
    /// It does not extend the committed chain, or a block in it is invalid.
    Impossible,
}

impl Missing {
    /// The block that is missing or incomplete.
    pub(crate) const fn piece(self) -> Option<Digest> {
        match self {
            Self::Block(id, _) | Self::Batches(id) => Some(id),
            Self::Nothing | Self::Impossible => None,
        }
    }
}

/// What the blocks above the committed one hold, counted.
#[derive(Debug, Default)]
struct Held {
    /// Bytes of the batches in them.
    bytes: usize,
    /// How many of them are not whole.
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

/// The chain as this replica holds it.
#[derive(Debug)]
pub(crate) struct Chain {
    genesis: Digest,
    /// Blocks above the committed one, by identity.
    pub(crate) entries: BTreeMap<Digest, Box<HeldBlock>>,
    held: Held,
    /// The highest committed block. Never goes down but to a state that a quorum proved (C4).
    pub(crate) committed: Sequence,
    pub(crate) committed_id: Digest,
    pub(crate) committed_time: WallTime,
    /// That block, if it is a change of this epoch: then none is committed after it (H9).
    pub(crate) border: Option<Box<Header>>,
    /// Whether any header with a change was ever kept. As a rule none was, and none is looked for.
    has_seen_change: bool,
    /// When the last of the committed blocks became whole.
    committed_whole_at: Instant,
    /// Identities of the latest committed blocks.
    pub(crate) ids: SequentialMap<Sequence, Digest>,
    /// The latest committed blocks themselves, each with the bytes of its batches: one that leaves
    /// was not looked at for long.
    pub(crate) cache: SequentialMap<Sequence, (Arc<Ordered>, usize)>,
    cache_bytes: usize,
    /// The highest executed block.
    pub(crate) executed: Sequence,
    /// The highest commit certificate (C3: never dropped).
    pub(crate) last_commit: Option<Certificate>,
    /// Commit certificates of blocks that are still to be handed out: the log had them, or
    /// execution has no room (E10). Each goes out with its block, since a range for a laggard ends
    /// with one (C5).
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
            border: None,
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

    /// The identity of the block before the first one.
    pub(crate) const fn genesis(&self) -> Digest {
        self.genesis
    }

    /// Whether the block and all its ancestors are held.
    pub(crate) fn holds(&mut self, id: Digest, sequence: Sequence) -> bool {
        self.missing(id, sequence) == Missing::Nothing
    }

    /// What is missing first, from the block downwards.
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

    /// The block and all its ancestors are held: the next question need not go all the way.
    fn attach(&mut self, mut id: Digest, mut height: Sequence) {
        while height > self.committed
            && let Some(entry) = self.entries.get_mut(&id).filter(|entry| !entry.attached)
        {
            entry.attached = true;
            id = entry.header.body.parent;
            height = Sequence(height.0.saturating_sub(1));
        }
    }

    /// Whether this piece, which was missing, still is: cheaper than to walk the whole way again.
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

    /// Bytes of the batches in this uncommitted block and in those below it.
    pub(crate) fn bytes_up_to(&self, id: Digest) -> usize {
        self.way_down(id).fold(0, |bytes: usize, (_, entry)| bytes.saturating_add(entry.held()))
    }

    /// Whether a change of this epoch lies on the way to this block, which is held with all its
    /// ancestors.
    pub(crate) fn has_change_up_to(&self, id: Digest) -> bool {
        let depth = if planted::is_on(Bug::ChangeBelowUnseen) { 1 } else { usize::MAX };
        self.border.is_some()
            || (self.has_seen_change
                && self.way_down(id).take(depth).any(|(_, held)| held.header.body.is_change()))
    }

    /// The uncommitted blocks from `id` down to the committed one; only those that are known.
    pub(crate) fn way_down(&self, id: Digest) -> impl Iterator<Item = (Digest, &HeldBlock)> {
        let mut next = Some(id);
        core::iter::from_fn(move || {
            let id = next.take()?;
            let entry = self.entries.get(&id)?;
            // Each step goes one sequence down, so this ends even for a malformed chain.
            if entry.header.body.sequence > self.committed.next() {
                next = Some(entry.header.body.parent);
            }
            Some((id, &**entry))
        })
    }

    /// Those of the uncommitted blocks from the committed one up to `id` that are meant, lowest
    /// first; only those that are known.
    pub(crate) fn path_to(
        &self,
        id: Digest,
        is_meant: fn(&HeldBlock) -> bool,
    ) -> impl Iterator<Item = Digest> + use<> {
        let mut path = self.way_down(id).filter(|(_, entry)| is_meant(entry)).map(|(id, _)| id);
        // There is no other as a rule, and then this takes no memory.
        let last = path.next();
        let others: Vec<Digest> = path.collect();
        others.into_iter().rev().chain(last)
    }

    /// Since when this uncommitted block and all its ancestors are here; `None` if they are not.
    pub(crate) fn held_since(&self, id: Digest) -> Option<Instant> {
        let (mut at, mut latest) = (id, self.committed_whole_at);
        loop {
            let entry = self.entries.get(&at).filter(|entry| entry.block.is_some())?;
            latest = latest.max(entry.whole_at);
            // Each step goes one sequence down, so this ends even for a malformed chain.
            if entry.header.body.sequence.0 <= self.committed.0.saturating_add(1) {
                return Some(latest);
            }
            at = entry.header.body.parent;
        }
    }

    /// The agreed time of a held block.
    pub(crate) fn time_of(&self, id: Digest, sequence: Sequence) -> Option<WallTime> {
        if id == self.committed_id {
            return Some(self.committed_time);
        }
        let cached = self.cache.get(sequence).filter(|(block, _)| block.id == id);
        let entry = self.entries.get(&id).map(|entry| entry.header.body.time);
        entry.or_else(|| cached.map(|(block, _)| block.block.header.body.time))
    }

    /// B2: whether so many more bytes of batches may wait above the committed block.
    pub(crate) fn has_room_for(&self, bytes: usize) -> bool {
        self.held.bytes.saturating_add(bytes) <= UNCERTIFIED_BYTES_MAX
    }

    /// Adds a header or block, or puts it in the place of the one with this identity.
    pub(crate) fn put(&mut self, id: Digest, entry: HeldBlock) {
        self.held.add(&entry);
        self.has_seen_change |= entry.header.body.is_change();
        if let Some(before) = self.entries.insert(id, entry.into()) {
            self.held.remove(&before);
        }
    }

    /// Whether any block above the committed one is not whole. As a rule none is, and the search
    /// can be left out.
    pub(crate) const fn has_incomplete(&self) -> bool {
        self.held.incomplete > 0
    }

    /// Puts a batch where this block lacks it.
    pub(crate) fn fill(&mut self, id: &Digest, batch: &Sealed<Batch>, now: Instant) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        self.held.remove(entry);
        entry.fill(batch, now);
        self.held.add(entry);
    }

    /// Takes the next block of the chain as committed.
    pub(crate) fn advance(&mut self, block: Arc<Ordered>) {
        let header = &block.block.header.body;
        self.committed = header.sequence;
        self.committed_id = block.id;
        self.committed_time = header.time;
        self.border = header.is_change().then(|| Box::new(header.clone()));
        if let Some(entry) = self.entries.get(&block.id) {
            self.committed_whole_at = self.committed_whole_at.max(entry.whole_at);
        }
        self.ids.insert(header.sequence, block.id);
        while self.ids.len() > COMMITTED_IDS_MAX {
            self.ids.pop_first();
        }
        let (sequence, bytes) = (header.sequence, bytes_of(&block.block));
        self.cache_bytes = self.cache_bytes.saturating_add(bytes);
        if let Some((_, bytes)) = self.cache.insert(sequence, (block, bytes)) {
            self.cache_bytes = self.cache_bytes.saturating_sub(bytes);
        }
        while (self.cache.len() > CACHED_BLOCKS_MAX || self.cache_bytes > CACHED_BYTES_MAX)
            && !planted::is_on(Bug::CacheUnbounded)
        {
            let Some((_, bytes)) = self.cache.pop_first() else { break };
            self.cache_bytes = self.cache_bytes.saturating_sub(bytes);
        }
    }

    /// Goes on from a state that a quorum proved.
    pub(crate) fn restart_at(&mut self, sequence: Sequence, id: Digest, time: WallTime) {
        self.committed = sequence;
        self.committed_id = id;
        self.committed_time = time;
        self.border.take_if(|border| border.sequence != sequence);
        // C7: what lay above is agreed on once more. The lowest give way first, so it would push
        // out each block that is.
        self.ids.retain(|at| at <= sequence);
        self.ids.insert(sequence, id);
        self.executed = sequence;
        self.forget_below();
    }

    /// Drops what the committed chain has passed or contradicts.
    pub(crate) fn forget_below(&mut self) {
        let committed = self.committed;
        self.retain(|_, entry| entry.header.body.sequence > committed);
        if !self.replayed.is_empty() {
            self.replayed = self.replayed.split_off(&committed.next());
        }
    }

    /// Drops the others. What those that stay were attached to may be gone: a dropped block may
    /// have had children.
    fn retain(&mut self, stays: impl Fn(&Digest, &HeldBlock) -> bool) {
        let mut held = Held::default();
        self.entries.retain(|id, entry| {
            let stays = stays(id, entry);
            if stays {
                entry.attached = false;
                held.add(entry);
            }
            stays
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

    /// B2: drops blocks of the views before this one, but for those on the way to `wanted`, and
    /// those that came from the log and lie no higher than `proven`, or for which there is room.
    pub(crate) fn forget_views_before(&mut self, view: View, wanted: &[Digest], proven: Sequence) {
        let ways = wanted.iter().flat_map(|id| self.way_down(*id));
        let kept: BTreeSet<Digest> = ways.map(|(id, _)| id).collect();
        let has_room = self.has_room_for(0);
        self.retain(|id, entry| {
            let header = &entry.header.body;
            // D23, D25: it may be the last copy, although nothing wanted leads to it: a hole in the
            // log may lie between, or others are locked on it, and their certificate comes later
            // than the right to enter this view.
            let may_be_last = entry.from_log && (header.sequence <= proven || has_room);
            header.view >= view || kept.contains(id) || may_be_last
        });
    }

    /// A block in memory, committed or not.
    pub(crate) fn block(&self, id: &Digest) -> Option<&Block> {
        let entry = self.entries.get(id).and_then(|entry| entry.block.as_deref());
        let cached = || self.cache.values().rev().find(|(block, _)| block.id == *id);
        entry.or_else(|| cached().map(|(block, _)| &*block.block))
    }

    /// A batch of a block in memory.
    pub(crate) fn batch(&self, digest: &Digest) -> Option<&Sealed<Batch>> {
        let entries = self.entries.values().filter_map(|entry| entry.block.as_deref());
        let cached = self.cache.values().rev().map(|(block, _)| &*block.block);
        entries.chain(cached).find_map(|block| {
            let named = block.header.body.batches.iter().position(|named| named.digest == *digest)?;
            block.batches.get(named)
        })
    }
}

/// Bytes of a block's batches.
pub(crate) fn bytes_of(block: &Block) -> usize {
    let header = &block.header.body;
    header.batches.iter().map(|batch| usize::try_from(batch.bytes).unwrap_or(usize::MAX)).sum()
}
