//! Requests the missing pieces of needed blocks, and retries until they arrive (C9, C10).

use crate::agreement::Missing;
use crate::catch_up::missing_blocks::{CatchUp, NeededBlock};
use crate::catch_up::piece_fetch::PieceFetch;
use crate::catch_up::range::RangeFetch;
use crate::limits::{RANGE_FROM_SLOTS, ROUNDS_UNANSWERED};
use crate::output::{Draft, Note, Recipients};
use crate::replica::Replica;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use outvote_types::{BoundedVec, Certificate, Digest, Fetch, Phase, ReplicaId, Sequence};

impl Replica {
    /// Returns how long to wait for a block's batches, after its header arrives, before fetching
    /// them.
    pub(crate) fn fetch_delay_us(&self) -> u64 {
        self.config.tunables.timeout_base_us / 20
    }

    pub(crate) fn fetch_retry_us(&self) -> u64 {
        self.config.tunables.timeout_base_us / 4
    }

    /// Starts fetching a block and its ancestors from `sources`.
    pub(crate) fn need(&mut self, id: Digest, sequence: Sequence, sources: Vec<ReplicaId>) {
        self.need_as(id, sequence, sources, false);
    }

    /// Starts fetching a certified block and its ancestors from its voters and from `shown_by`.
    pub(crate) fn need_certified(&mut self, certificate: &Certificate, shown_by: Option<ReplicaId>) {
        // C12: in crash-tolerant mode, a certificate from another peer suggests that the leader is
        // unreachable, so ask that peer first.
        let (first, last) =
            if self.quorum.only_leader_shows_blocks() { (shown_by, None) } else { (None, shown_by) };
        let voters = certificate.votes.iter().map(|(replica, _)| *replica);
        let is_agreed = certificate.phase == Phase::Commit;
        self.need_as(
            certificate.id,
            certificate.sequence,
            first.into_iter().chain(voters).chain(last).collect(),
            is_agreed,
        );
    }

    fn need_as(&mut self, id: Digest, sequence: Sequence, sources: Vec<ReplicaId>, is_agreed: bool) {
        if sequence <= self.chain.committed {
            return;
        }
        let me = self.config.me;
        let known = self.catch_up.needs.contains_key(&id);
        if !known && !self.catch_up.has_room(is_agreed, sequence) {
            return;
        }
        let now = self.now;
        let need = self.catch_up.needs.entry(id).or_insert_with(|| NeededBlock {
            sequence,
            is_agreed,
            sources: Vec::new(),
            due: now,
            missing: None,
        });
        need.is_agreed |= is_agreed;
        for source in sources {
            if source != me && self.quorum.has(source) && !need.sources.contains(&source) {
                need.sources.push(source);
            }
        }
        if !known {
            self.request_next_piece(id);
        }
    }

    /// Requests the next missing piece of a needed block, unless a request is outstanding.
    fn request_next_piece(&mut self, id: Digest) {
        let now = self.now;
        let Some(need) = self.catch_up.needs.get(&id) else { return };
        // Return early if possible: this runs at every step, and walking the chain can be slow.
        if need.due > now && need.missing.is_some_and(|missing| self.chain.still_lacks(missing)) {
            return;
        }
        let missing = self.chain.missing(id, need.sequence);
        let Some(need) = self.catch_up.needs.get_mut(&id) else { return };
        let Some(piece) = missing.piece() else {
            return self.catch_up.remove(&id);
        };
        if need.sources.is_empty() {
            return;
        }
        let before = need.piece();
        need.missing = Some(missing);
        if before != Some(piece) {
            self.catch_up.release(before);
        }
        let first = self.catch_up.first;
        let Some(need) = self.catch_up.needs.get_mut(&id) else { return };
        let piece_fetch =
            self.catch_up.piece_fetches.entry(piece).or_insert_with(|| PieceFetch::new(now, first));
        piece_fetch.add_sources(need.sources.iter().copied());
        if piece_fetch.due > now {
            // C10: the same piece has already been requested for another `NeededBlock`.
            need.due = piece_fetch.due;
            return;
        }
        self.ask(piece, missing);
        if let Some(need) = self.catch_up.needs.get_mut(&id)
            && let Some(piece_fetch) = self.catch_up.piece_fetches.get(&piece)
        {
            need.due = piece_fetch.due;
        }
    }

    /// Asks the next peer for a piece, or for a range that contains it.
    fn ask(&mut self, piece: Digest, missing: Missing) {
        let entry = self.chain.entries.get(&piece);
        let height = match (missing, entry) {
            (Missing::Block(_, height), _) => height,
            (_, Some(entry)) => entry.header.body.sequence,
            (_, None) => return,
        };
        let lacking = entry.map_or_else(Vec::new, |entry| entry.missing());
        let holds_some = entry.is_some_and(|entry| lacking.len() < entry.parts.len());
        // C5: when far behind, fetch committed blocks as a range, even if their headers are known.
        let is_far = height.since(self.chain.committed) > RANGE_FROM_SLOTS && !self.takes_one_by_one(height);
        let now = self.now;
        let retry_us = self.fetch_retry_us();
        let is_one_by_one = self.catch_up.one_by_one_until.is_some();
        let is_paused = is_one_by_one || self.catch_up.range.as_ref().is_some_and(RangeFetch::is_paused);
        let me = self.config.me;
        let all = self.quorum.members().filter(|member| *member != me);
        let Some(piece_fetch) = self.catch_up.piece_fetches.get_mut(&piece) else { return };
        piece_fetch.waits_for_range = is_far;
        piece_fetch.turn(missing);
        if is_far && is_paused {
            // E10, C5: the range is paused, so this does not count as an unanswered request.
            piece_fetch.forgive();
        }
        if piece_fetch.rounds_unanswered() > 0 {
            // D23: the expected sources may have lost the block, so try every replica.
            piece_fetch.add_sources(all);
        }
        piece_fetch.wait(now, retry_us);
        let is_repeated = piece_fetch.is_repeated();
        let is_missing_everywhere = piece_fetch.completes_round(ROUNDS_UNANSWERED);
        let source = piece_fetch.source();
        let sources = piece_fetch.sources.clone();
        if is_missing_everywhere {
            self.report_missing(height, Some(piece));
            if !is_far {
                self.on_block_fetch_failed();
            }
        }
        if is_far {
            // C5: later blocks are fetched after the individually fetched ones have arrived.
            if !is_one_by_one {
                self.start_range(height, &sources);
            }
            return;
        }
        // C9: retry by requesting the whole block. Peers serve single batches only from memory, but
        // whole blocks also from their archive.
        let fetch = if holds_some && !is_repeated {
            Fetch::Batches { digests: BoundedVec::truncated(lacking), replica: me }
        } else {
            Fetch::Block { id: piece, replica: me }
        };
        if let Some(source) = source.filter(|source| self.may_ask_for_block(*source, piece, height)) {
            self.send(Recipients::One(source), Draft::Fetch(fetch), None);
        }
    }

    /// Handles a peer's response that it lacks a requested block by asking the next peer
    /// immediately.
    pub(crate) fn on_block_gone(&mut self, from: ReplicaId) {
        let now = self.now;
        let mut continues = BTreeSet::new();
        for (piece, piece_fetch) in &mut self.catch_up.piece_fetches {
            if piece_fetch.on_gone(from, now) {
                continues.insert(*piece);
            }
        }
        for need in self.catch_up.needs.values_mut() {
            if need.piece().is_some_and(|piece| continues.contains(&piece)) {
                need.due = now;
            }
        }
        self.request_all_missing();
    }

    /// D25: reports to the operator, once, a committed block that no peer can supply.
    pub(crate) fn report_missing(&mut self, sequence: Sequence, id: Option<Digest>) {
        if self.catch_up.reported != sequence {
            self.catch_up.reported = sequence;
            self.note(Note::BlockMissing { sequence, id });
        }
    }

    /// Resumes every step that was waiting for block data.
    pub(crate) fn on_block_held(&mut self) {
        self.end_one_by_one();
        for phase in [Phase::Commit, Phase::Prepare] {
            if phase == Phase::Prepare && self.catch_up.prepared.is_some() {
                // N12: lower prepare certificates may be waiting too. Commit certificates were
                // handled first, so blocks that are already committed need no COMMIT vote.
                self.accept_early();
            }
            let chain = &mut self.chain;
            let is_held = |kept: &mut Certificate| chain.holds(kept.id, kept.sequence);
            if let Some(certificate) = self.catch_up.kept(phase).take_if(is_held) {
                self.on_certificate(certificate, None);
            } else if phase == Phase::Commit && self.catch_up.committed.is_some() {
                // N14: lower commit certificates may be waiting too.
                self.commit_early();
            }
        }
        self.try_open();
        self.try_new_view();
        self.request_all_missing();
    }

    pub(super) fn request_all_missing(&mut self) {
        let ids: Vec<Digest> = self.catch_up.needs.keys().copied().collect();
        for id in ids {
            self.request_next_piece(id);
        }
        self.fetch_for_kept_certificates();
        if self.catch_up.needs.is_empty() {
            self.catch_up.range = None;
            self.catch_up.piece_fetches.clear();
        }
    }

    /// C9: starts fetching the blocks of certificates that arrived while `needs` was full.
    fn fetch_for_kept_certificates(&mut self) {
        for phase in [Phase::Commit, Phase::Prepare] {
            let CatchUp { needs, prepared, committed, .. } = &self.catch_up;
            let kept = if phase == Phase::Prepare { prepared } else { committed };
            if let Some(kept) = kept.as_ref().filter(|kept| !needs.contains_key(&kept.id)).cloned() {
                self.need_certified(&kept, None);
            }
        }
    }

    /// Retries the fetches whose responses are overdue.
    pub(crate) fn fetch_on_time(&mut self) {
        if !self.catch_up.needs.is_empty() {
            self.request_all_missing();
            self.range_on_time();
        }
        self.fetch_missing_batches();
        self.ask_for_unseen();
    }
}
