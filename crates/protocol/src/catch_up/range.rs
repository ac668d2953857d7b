//! Ranges of committed blocks, checked by walking the parent hashes from a commit certificate (C5).

use crate::agreement::HeldBlock;
use crate::limits::{RANGE_FROM_SLOTS, RANGE_PACE, RANGE_WINDOWS_MAX, ROUNDS_UNANSWERED};
use crate::output::{Draft, Recipients};
use crate::replica::Replica;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use outvote_types::limits::MAX_BLOCKS_PER_FETCH;
use outvote_types::{Block, Certificate, Digest, Fetch, Instant, Phase, ReplicaId, Sequence};

/// A range that one peer is sending us.
#[derive(Debug)]
pub(crate) struct Range {
    /// Up to here.
    target: Sequence,
    sources: Vec<ReplicaId>,
    tries: usize,
    /// Who was asked so far.
    asked: BTreeSet<ReplicaId>,
    /// How long a peer may take, microseconds.
    wait_us: u64,
    /// When the next peer is asked, unless an answer comes.
    pub(crate) due: Instant,
    /// Peers in a row that no longer have the blocks, since the clock last moved us on.
    gone: usize,
    /// All who have said so since blocks last came.
    lacking: BTreeSet<ReplicaId>,
    /// How often no answer came in time since then.
    silences: usize,
    /// All who have shown since then that no message has room for the blocks up to the next
    /// certificate, ...
    unfit: BTreeSet<ReplicaId>,
    /// ... and the lowest one that they showed.
    end: Option<Certificate>,
    /// Whether nothing is asked for until execution has room.
    is_paused: bool,
}

impl Range {
    fn source(&self) -> Option<ReplicaId> {
        self.sources.get(self.tries % self.sources.len().max(1)).copied()
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Blocks came.
    fn on_blocks(&mut self) {
        (self.gone, self.silences, self.end) = (0, 0, None);
        self.lacking.clear();
        self.unfit.clear();
    }

    /// Goes on to the next source that is not among these; false if there is none.
    fn pass_over(&mut self, gone: &BTreeMap<ReplicaId, Sequence>) -> bool {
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
        self.catch_up.range = Some(Range {
            target,
            sources: sources.to_vec(),
            tries: usize::from(self.config.me.0),
            asked: BTreeSet::new(),
            wait_us: self.config.tunables.timeout_base_us,
            due: self.now,
            gone: 0,
            lacking: BTreeSet::new(),
            silences: 0,
            unfit: BTreeSet::new(),
            end: None,
            is_paused: false,
        });
        self.ask_range();
    }

    fn ask_range(&mut self) {
        let (now, committed, me) = (self.now, self.chain.committed, self.config.me);
        let is_behind = self.is_execution_behind();
        let is_fetching = self.checkpoints.is_fetching();
        let Some(range) = &mut self.catch_up.range else { return };
        range.due = now.plus(range.wait_us);
        range.is_paused = is_behind;
        if is_behind {
            // E10: no more is fetched while what is here waits for execution.
            return;
        }
        // C10: a peer that said that the blocks are gone may be sending a state, and the next
        // "gone" would end that.
        if is_fetching && !range.pass_over(&self.catch_up.gone) {
            return;
        }
        let Some(source) = range.source() else { return };
        range.asked.insert(source);
        let first = committed.next();
        let most = u64::try_from(MAX_BLOCKS_PER_FETCH).unwrap_or(u64::MAX);
        let last = range.target.max(first).min(first.plus(most.saturating_sub(1)));
        self.send(Recipients::One(source), Draft::Fetch(Fetch::Range { first, last, replica: me }), None);
    }

    /// Goes on with a range that waited for execution.
    pub(crate) fn resume_range(&mut self) {
        if self.catch_up.range.as_ref().is_some_and(|range| range.is_paused) {
            self.ask_range();
        }
    }

    /// C10: whether a range of this peer is taken: it was asked for one, though it may be another
    /// peer's turn by now.
    pub(crate) fn awaits_range(&self, from: ReplicaId) -> bool {
        let range = self.catch_up.range.as_ref().filter(|range| !range.is_paused);
        range.is_some_and(|range| range.asked.contains(&from))
    }

    /// C10: the next peer is asked when one does not answer.
    pub(crate) fn range_on_time(&mut self) {
        let (now, weak, committed) = (self.now, self.quorum.weak(), self.chain.committed);
        let is_fetching = self.checkpoints.is_fetching();
        let Some(range) = &mut self.catch_up.range else { return };
        if range.due > now {
            return;
        }
        range.gone = 0;
        range.silences = range.silences.saturating_add(usize::from(!range.is_paused));
        // D23: each of them was asked by now. One that never answers must not hide that no peer has
        // the blocks.
        let said = range.lacking.union(&range.unfit).count();
        let is_in_vain = said >= weak && range.silences >= range.sources.len();
        let is_hopeless =
            is_in_vain && range.silences >= range.sources.len().saturating_mul(ROUNDS_UNANSWERED);
        if let Some(end) = range.end.take_if(|end| is_in_vain && !is_fetching && end.sequence > committed) {
            // C5: some have given them up, and others have more than a message has room for.
            return self.gather_up_to(&end);
        }
        // C6: a state can be had in place of the blocks, if there is a later one.
        if is_in_vain && self.checkpoints.stable_sequence() <= self.chain.committed && self.may_gather() {
            return self.gather_one_by_one();
        }
        if is_hopeless {
            self.on_blocks_in_vain();
        }
        self.next_range_source();
    }

    /// The peer did not help, and the next one is asked.
    fn next_range_source(&mut self) {
        let Some(range) = &mut self.catch_up.range else { return };
        range.tries = range.tries.wrapping_add(1);
        self.ask_range();
    }

    /// C10: the peer no longer has the blocks. Each peer is asked once; then the range waits for
    /// its time, so that it does not use up the fetches that a state transfer needs.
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
            // A state can be had in place of the blocks (C6).
            return self.on_blocks_in_vain();
        }
        if self.may_gather() {
            return self.gather_one_by_one();
        }
        self.report_missing(self.chain.committed.next(), None);
    }

    pub(crate) fn on_range(&mut self, from: ReplicaId, blocks: Vec<Block>, certificate: Certificate) {
        // C10: answers without a question are dropped.
        if !self.awaits_range(from) {
            return self.ignore(from, "C10 a range that was not asked for");
        }
        let Some(segment) = self.leading_on(blocks) else {
            return self.on_range_end(from, certificate);
        };
        let (now, base_us) = (self.now, self.config.tunables.timeout_base_us);
        let Some(range) = &mut self.catch_up.range else { return };
        if range.source() != Some(from) {
            // C10: no peer was faster. On a slow link all would be late for ever.
            range.wait_us = range.wait_us.saturating_mul(2).min(base_us.saturating_mul(RANGE_WINDOWS_MAX));
        }
        let is_covered = segment.last().is_some_and(|(id, block)| {
            *id == certificate.id && block.header.body.sequence == certificate.sequence
        });
        if !is_covered || certificate.phase != Phase::Commit {
            return self.ignore(from, "C8 a range without its certificate");
        }
        range.on_blocks();
        // C5: who sends little at a time, and each just before it is given up, would keep us behind
        // for hours. So would one whose turn is over, if the next peer is an accomplice that sends
        // nothing: the time for that begins anew below.
        let took_us = range.wait_us.saturating_sub(range.due.since(now));
        let blocks = u64::try_from(segment.len()).unwrap_or(u64::MAX);
        let is_slow = took_us.saturating_mul(RANGE_PACE) > base_us.saturating_mul(blocks);
        if is_slow {
            range.tries = range.tries.wrapping_add(1);
        }
        if !is_slow {
            self.on_blocks_at_pace();
        }
        self.take_segment(segment, certificate);
    }

    /// C5: these blocks do not extend the chain. Perhaps no message has room for all blocks up to
    /// the next certificate. If `w` peers say so, one is honest, and the blocks up to the lowest
    /// certificate that was shown are gathered one by one.
    fn on_range_end(&mut self, from: ReplicaId, certificate: Certificate) {
        let (weak, committed) = (self.quorum.weak(), self.chain.committed);
        let is_above = certificate.phase == Phase::Commit && certificate.sequence > committed;
        let Some(range) = self.catch_up.range.as_mut().filter(|_| is_above) else {
            return self.ignore(from, "C5 a range that does not extend the chain");
        };
        // One that was passed by other means leads nowhere, and no range would be asked for because
        // of it.
        range.end.take_if(|end| end.sequence <= committed);
        if range.end.as_ref().is_none_or(|end| certificate.sequence < end.sequence) {
            range.end = Some(certificate);
        }
        // A peer that said so before still has its time. If the next one were asked at once, a liar
        // could go back and forth with us as fast as its link is, where the others have given up
        // the blocks.
        if !range.unfit.insert(from) {
            return;
        }
        let is_sure = range.unfit.len() >= weak;
        match range.end.take_if(|_| is_sure) {
            Some(end) => self.gather_up_to(&end),
            None => self.next_range_source(),
        }
    }

    /// The blocks above the committed one, if there are any and each extends the one before.
    fn leading_on(&self, blocks: Vec<Block>) -> Option<Vec<(Digest, Block)>> {
        let (mut id, mut sequence) = (self.chain.committed_id, self.chain.committed);
        let mut segment = Vec::new();
        for block in blocks {
            let header = &block.header.body;
            if header.sequence <= self.chain.committed {
                continue;
            }
            if header.parent != id || header.sequence != sequence.next() {
                return None;
            }
            (id, sequence) = (header.id(), header.sequence);
            segment.push((id, block));
        }
        (!segment.is_empty()).then_some(segment)
    }

    /// C5: a commit certificate for the last block proves all of them by their parent hashes.
    fn take_segment(&mut self, segment: Vec<(Digest, Block)>, certificate: Certificate) {
        for (id, block) in segment {
            let mut entry = HeldBlock::new(block.header.clone(), self.now, self.wall, self.now);
            // C10, M8: no range is vouched for whose batches are not those of its headers.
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
