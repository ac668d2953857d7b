//! Fetches ranges of committed blocks, and verifies them by following parent hashes from a commit
//! certificate (C5).

use crate::agreement::HeldBlock;
use crate::limits::{RANGE_FROM_SLOTS, RANGE_PACE, RANGE_WINDOWS_MAX, ROUNDS_UNANSWERED};
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use outvote_types::limits::MAX_BLOCKS_PER_FETCH;
use outvote_types::{Block, Certificate, Digest, Fetch, Instant, Phase, ReplicaId, Sequence};

/// A range fetch in progress, which asks one peer at a time.
#[derive(Debug)]
pub(crate) struct RangeFetch {
    /// The highest sequence number to fetch.
    target: Sequence,
    sources: Vec<ReplicaId>,
    tries: usize,
    /// The peers that have been asked so far.
    asked: BTreeSet<ReplicaId>,
    /// The response timeout in microseconds.
    wait_us: u64,
    /// When to ask the next peer if no response arrives.
    pub(crate) due: Instant,
    /// The number of consecutive "gone" responses since the last timeout.
    gone: usize,
    /// The peers that have responded "gone" since blocks last arrived.
    lacking: BTreeSet<ReplicaId>,
    /// The number of timeouts since blocks last arrived.
    silences: usize,
    /// The peers that have indicated, since blocks last arrived, that the blocks up to the next
    /// certificate do not fit into one message.
    pruned_at: BTreeSet<ReplicaId>,
    /// The lowest certificate that the `pruned_at` peers sent.
    end: Option<Certificate>,
    /// Whether the fetch is paused until the execution queue has room.
    is_paused: bool,
}

impl RangeFetch {
    fn source(&self) -> Option<ReplicaId> {
        self.sources.get(self.tries % self.sources.len().max(1)).copied()
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Resets the failure counters after blocks have arrived.
    fn on_blocks(&mut self) {
        self.gone = 0;
        self.silences = 0;
        self.end = None;
        self.lacking.clear();
        self.pruned_at.clear();
    }

    /// Advances to the next source that is not in `gone`. Returns false if there is none.
    fn skip_gone_sources(&mut self, gone: &BTreeMap<ReplicaId, Sequence>) -> bool {
        let left = self.sources.iter().any(|source| !gone.contains_key(source));
        while left && self.source().is_some_and(|source| gone.contains_key(&source)) {
            self.tries = self.tries.wrapping_add(1);
        }
        left
    }
}

impl Replica {
    pub(crate) fn start_range(&mut self, target: Sequence, sources: &[ReplicaId]) {
        if let Some(range) = &mut self.catch_up.range {
            range.target = range.target.max(target);
            for source in sources {
                if !range.sources.contains(source) {
                    range.sources.push(*source);
                }
            }
            return;
        }
        self.catch_up.range = Some(RangeFetch {
            target,
            sources: sources.to_vec(),
            tries: usize::from(self.config.me.0),
            asked: BTreeSet::new(),
            wait_us: self.config.tunables.timeout_base_us,
            due: self.now,
            gone: 0,
            lacking: BTreeSet::new(),
            silences: 0,
            pruned_at: BTreeSet::new(),
            end: None,
            is_paused: false,
        });
        self.ask_range();
    }

    fn ask_range(&mut self) {
        let now = self.now;
        let committed = self.chain.committed;
        let me = self.config.me;
        let is_behind = self.is_execution_behind();
        let is_fetching = self.checkpoints.is_fetching();
        let Some(range) = &mut self.catch_up.range else { return };
        range.due = now.plus(range.wait_us);
        range.is_paused = is_behind;
        if is_behind {
            // E10: fetch no more blocks while earlier ones are waiting for execution.
            return;
        }
        // C10: skip peers that responded "gone". They may be serving a state transfer, which
        // another "gone" response would cancel.
        if is_fetching && !range.skip_gone_sources(&self.catch_up.gone) {
            return;
        }
        let Some(source) = range.source() else { return };
        range.asked.insert(source);
        let first = committed.next();
        let max = u64::try_from(MAX_BLOCKS_PER_FETCH).unwrap_or(u64::MAX);
        let last = range.target.max(first).min(first.plus(max.saturating_sub(1)));
        self.send(Recipients::One(source), Draft::Fetch(Fetch::Range { first, last, replica: me }), None);
    }

    /// Resumes a range fetch that was paused for execution.
    pub(crate) fn resume_range(&mut self) {
        if self.catch_up.range.as_ref().is_some_and(|range| range.is_paused) {
            self.ask_range();
        }
    }

    /// C10: returns true if a range from this peer is accepted. Any peer that was asked qualifies,
    /// even if the fetch has since moved on to another.
    pub(crate) fn awaits_range(&self, from: ReplicaId) -> bool {
        let range = self.catch_up.range.as_ref().filter(|range| !range.is_paused);
        range.is_some_and(|range| range.asked.contains(&from))
    }

    /// C10: asks the next peer if the current one has timed out.
    pub(crate) fn range_on_time(&mut self) {
        let now = self.now;
        let weak = self.quorum.weak();
        let committed = self.chain.committed;
        let is_fetching = self.checkpoints.is_fetching();
        let Some(range) = &mut self.catch_up.range else { return };
        if range.due > now {
            return;
        }
        range.gone = 0;
        range.silences = range.silences.saturating_add(usize::from(!range.is_paused));
        // D23: give up once every source has had a turn. A peer that never responds must not hide
        // the fact that nobody has the blocks.
        let responded = range.lacking.union(&range.pruned_at).count();
        let is_futile = responded >= weak && range.silences >= range.sources.len();
        let is_unavailable =
            is_futile && range.silences >= range.sources.len().saturating_mul(ROUNDS_UNANSWERED);
        if let Some(end) = range.end.take_if(|end| is_futile && !is_fetching && end.sequence > committed) {
            // C5: some peers have discarded the blocks, and the others cannot fit them into a
            // message.
            return self.gather_up_to(&end);
        }
        // C6: fetch blocks individually only if no later checkpoint could replace them.
        if is_futile && self.checkpoints.stable_sequence() <= self.chain.committed && self.may_gather() {
            return self.gather_one_by_one();
        }
        if is_unavailable {
            self.on_block_fetch_failed();
        }
        self.next_range_source();
    }

    /// Asks the next peer after the current one failed to help.
    fn next_range_source(&mut self) {
        let Some(range) = &mut self.catch_up.range else { return };
        range.tries = range.tries.wrapping_add(1);
        self.ask_range();
    }

    /// C10: handles a peer's response that it has discarded the blocks. After every peer has been
    /// asked once, the fetch waits, so that it does not use up the rate limit that a state transfer
    /// needs.
    pub(crate) fn on_range_gone(&mut self, from: ReplicaId) {
        let Some(range) = &mut self.catch_up.range else { return };
        if range.asked.contains(&from) {
            range.lacking.insert(from);
        }
        if range.source() != Some(from) {
            return;
        }
        range.gone = range.gone.saturating_add(1);
        if range.gone < range.sources.len() {
            return self.next_range_source();
        }
        range.due = self.now.plus(self.config.tunables.timeout_base_us);
        if self.checkpoints.stable_sequence() > self.chain.committed {
            // A later checkpoint exists, so a state transfer can replace the blocks (C6).
            return self.on_block_fetch_failed();
        }
        if self.may_gather() {
            return self.gather_one_by_one();
        }
        self.report_missing(self.chain.committed.next(), None);
    }

    pub(crate) fn on_range(&mut self, from: ReplicaId, blocks: Vec<Block>, certificate: Certificate) {
        // C10: drop responses that were not requested.
        if !self.awaits_range(from) {
            return self.ignore(from, "C10 the range was not requested");
        }
        let Some(segment) = self.blocks_above_committed(blocks) else {
            return self.on_range_end(from, certificate);
        };
        let now = self.now;
        let base_us = self.config.tunables.timeout_base_us;
        let Some(range) = &mut self.catch_up.range else { return };
        if range.source() != Some(from) {
            // C10: the response was late but still the first. Raise the timeout, or on a slow
            // connection every peer would always be late.
            range.wait_us = range.wait_us.saturating_mul(2).min(base_us.saturating_mul(RANGE_WINDOWS_MAX));
        }
        let is_covered = segment.last().is_some_and(|(id, block)| {
            *id == certificate.id && block.header.body.sequence == certificate.sequence
        });
        if !is_covered || certificate.phase != Phase::Commit {
            return self.ignore(from, "C8 the range lacks its certificate");
        }
        range.on_blocks();
        // C5: move on from a slow peer. A liar that sends a few blocks just before each timeout
        // could keep this replica behind for hours. This also applies after the liar's turn,
        // because its response restarts the timeout of the next peer, which may be a silent
        // accomplice.
        let took_us = range.wait_us.saturating_sub(range.due.since(now));
        let blocks = u64::try_from(segment.len()).unwrap_or(u64::MAX);
        let is_slow = took_us.saturating_mul(RANGE_PACE) > base_us.saturating_mul(blocks);
        if is_slow {
            range.tries = range.tries.wrapping_add(1);
        }
        if !is_slow {
            self.on_block_fetch_progress();
        }
        self.take_segment(segment, certificate);
    }

    /// C5: handles a range that does not extend the chain, possibly because the blocks up to the
    /// next certificate do not fit into one message. Once `w` peers indicate this, one of them is
    /// honest, and the blocks up to the lowest certificate received are fetched individually.
    fn on_range_end(&mut self, from: ReplicaId, certificate: Certificate) {
        let weak = self.quorum.weak();
        let committed = self.chain.committed;
        let is_above = certificate.phase == Phase::Commit && certificate.sequence > committed;
        let Some(range) = self.catch_up.range.as_mut().filter(|_| is_above) else {
            return self.ignore(from, "C5 the range does not extend the chain");
        };
        // Discard a certificate that is already committed, or it would block further range
        // requests.
        range.end.take_if(|end| end.sequence <= committed);
        if range.end.as_ref().is_none_or(|end| certificate.sequence < end.sequence) {
            range.end = Some(certificate);
        }
        // Do not retry immediately if this peer has responded this way before. If the other peers
        // have discarded the blocks, a liar could otherwise cause a request loop at network speed.
        if !range.pruned_at.insert(from) {
            return;
        }
        let is_confirmed = range.pruned_at.len() >= weak;
        match range.end.take_if(|_| is_confirmed) {
            Some(end) => self.gather_up_to(&end),
            None => self.next_range_source(),
        }
    }

    /// Returns the blocks above the committed one, or `None` if there are none or they do not form
    /// a chain that extends it.
    fn blocks_above_committed(&self, blocks: Vec<Block>) -> Option<Vec<(Digest, Block)>> {
        let mut id = self.chain.committed_id;
        let mut sequence = self.chain.committed;
        let mut segment = Vec::new();
        for block in blocks {
            let header = &block.header.body;
            if header.sequence <= self.chain.committed {
                continue;
            }
            if header.parent != id || header.sequence != sequence.next() {
                return None;
            }
            id = header.id();
            sequence = header.sequence;
            segment.push((id, block));
        }
        (!segment.is_empty()).then_some(segment)
    }

    /// C5: stores and commits a range. The last block's commit certificate proves the earlier
    /// blocks through their parent hashes.
    fn take_segment(&mut self, segment: Vec<(Digest, Block)>, certificate: Certificate) {
        for (id, block) in segment {
            let mut entry = HeldBlock::new(block.header.clone(), self.now, self.wall, self.now);
            // C10, M8: the verifier has already checked that these batches match their headers.
            entry.is_compared = true;
            for batch in &block.batches {
                entry.fill(batch, self.now);
            }
            let held = self.chain.entries.get(&id).is_some_and(|entry| entry.block.is_some());
            if !held {
                self.chain.put(id, entry);
            }
        }
        self.on_certificate(certificate, None);
        let committed = self.chain.committed;
        if self.catch_up.range.as_ref().is_some_and(|range| range.target > committed.plus(RANGE_FROM_SLOTS)) {
            self.ask_range();
        } else {
            self.catch_up.end_range(self.now);
        }
        self.on_block_held();
    }
}
