//! Asking for what a wanted block lacks, until it is here (C9, C10).

use crate::agreement::Missing;
use crate::catch_up::missing_blocks::{CatchUp, Need};
use crate::catch_up::piece_fetch::PieceFetch;
use crate::catch_up::range::Range;
use crate::limits::{RANGE_FROM_SLOTS, ROUNDS_UNANSWERED};
use crate::output::{Draft, Note, Recipients};
use crate::replica::Replica;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use outvote_types::{BoundedVec, Certificate, Digest, Fetch, Phase, ReplicaId, Sequence};

impl Replica {
    /// The time that a proposal's batches may take after its echo before they are asked for.
    pub(crate) fn fetch_delay_us(&self) -> u64 {
        self.config.tunables.timeout_base_us / 20
    }

    pub(crate) fn fetch_retry_us(&self) -> u64 {
        self.config.tunables.timeout_base_us / 4
    }

    /// Starts to obtain a block and its ancestors from these replicas.
    pub(crate) fn need(&mut self, id: Digest, sequence: Sequence, sources: Vec<ReplicaId>) {
        self.need_as(id, sequence, sources, false);
    }

    /// Starts to obtain a certified block and its ancestors from those who voted for it, and from
    /// `shown_by`.
    pub(crate) fn need_certified(&mut self, certificate: &Certificate, shown_by: Option<ReplicaId>) {
        // C12: where only the leader shows its blocks, somebody else shows this one because that
        // one cannot be reached.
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
        let need = self.catch_up.needs.entry(id).or_insert_with(|| Need {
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
            self.pursue(id);
        }
    }

    /// Sees to it that the next missing piece of a needed block is asked for.
    fn pursue(&mut self, id: Digest) {
        let now = self.now;
        let Some(need) = self.catch_up.needs.get(&id) else { return };
        // This runs at every step, and the way down to what is missing can be long.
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
            // C10: another need waits for the same piece, and it was asked for.
            need.due = piece_fetch.due;
            return;
        }
        self.ask(piece, missing);
        if let (Some(need), Some(piece_fetch)) =
            (self.catch_up.needs.get_mut(&id), self.catch_up.piece_fetches.get(&piece))
        {
            need.due = piece_fetch.due;
        }
    }

    /// Asks the next peer for a piece, or for the range that it lies in.
    fn ask(&mut self, piece: Digest, missing: Missing) {
        let entry = self.chain.entries.get(&piece);
        let height = match (missing, entry) {
            (Missing::Block(_, height), _) => height,
            (_, Some(entry)) => entry.header.body.sequence,
            (_, None) => return,
        };
        let lacking = entry.map_or_else(Vec::new, |entry| entry.missing());
        let holds_some = entry.is_some_and(|entry| lacking.len() < entry.parts.len());
        // C5: far behind, so committed blocks come as a range, also where their headers are known
        // already.
        let is_far = height.since(self.chain.committed) > RANGE_FROM_SLOTS && !self.takes_one_by_one(height);
        let (now, retry_us) = (self.now, self.fetch_retry_us());
        let is_one_by_one = self.catch_up.one_by_one_until.is_some();
        let is_paused = is_one_by_one || self.catch_up.range.as_ref().is_some_and(Range::is_paused);
        let me = self.config.me;
        let all = self.quorum.members().filter(|member| *member != me);
        let Some(piece_fetch) = self.catch_up.piece_fetches.get_mut(&piece) else { return };
        piece_fetch.waits_for_range = is_far;
        piece_fetch.turn(missing);
        if is_far && is_paused {
            // E10, C5: no peer is asked, so none fails to answer.
            piece_fetch.forgive();
        }
        if piece_fetch.rounds_unanswered() > 0 {
            // D23: those who are said to hold it may have lost it, and another may have it all the
            // same.
            piece_fetch.add_sources(all);
        }
        piece_fetch.wait(now, retry_us);
        let (is_repeated, is_missing_everywhere) =
            (piece_fetch.is_repeated(), piece_fetch.completes_round(ROUNDS_UNANSWERED));
        let (source, sources) = (piece_fetch.source(), piece_fetch.sources.clone());
        if is_missing_everywhere {
            self.report_missing(height, Some(piece));
            if !is_far {
                self.on_blocks_in_vain();
            }
        }
        if is_far {
            // C5: what lies beyond them comes once they are here.
            if !is_one_by_one {
                self.start_range(height, &sources);
            }
            return;
        }
        // C9: batches alone are served from memory only, and a replica that committed the block
        // long ago has it in its archive.
        let fetch = if holds_some && !is_repeated {
            Fetch::Batches { digests: BoundedVec::truncated(lacking), replica: me }
        } else {
            Fetch::Block { id: piece, replica: me }
        };
        if let Some(source) = source.filter(|source| self.may_ask_for_block(*source, piece, height)) {
            self.send(Recipients::One(source), Draft::Fetch(fetch), None);
        }
    }

    /// The peer does not have what it was asked for: the next one is asked at once.
    pub(crate) fn on_block_gone(&mut self, from: ReplicaId) {
        let now = self.now;
        let mut goes_on = BTreeSet::new();
        for (piece, piece_fetch) in &mut self.catch_up.piece_fetches {
            if piece_fetch.on_gone(from, now) {
                goes_on.insert(*piece);
            }
        }
        for need in self.catch_up.needs.values_mut() {
            if need.piece().is_some_and(|piece| goes_on.contains(&piece)) {
                need.due = now;
            }
        }
        self.pursue_all();
    }

    /// D25: an agreed block that no peer sends is named, once.
    pub(crate) fn report_missing(&mut self, sequence: Sequence, id: Option<Digest>) {
        if self.catch_up.reported != sequence {
            self.catch_up.reported = sequence;
            self.note(Note::BlockMissing { sequence, id });
        }
    }

    /// Data came in: whatever waited for it goes on.
    pub(crate) fn on_block_held(&mut self) {
        self.end_one_by_one();
        for phase in [Phase::Commit, Phase::Prepare] {
            if phase == Phase::Prepare && self.catch_up.prepared.is_some() {
                // N12: below the highest one there may be others. What is agreed on was taken
                // before them, and needs no COMMIT of each.
                self.accept_early();
            }
            let chain = &mut self.chain;
            let is_here = |kept: &mut Certificate| chain.holds(kept.id, kept.sequence);
            if let Some(certificate) = self.catch_up.kept(phase).take_if(is_here) {
                self.on_certificate(certificate, None);
            } else if phase == Phase::Commit && self.catch_up.committed.is_some() {
                // N14: there may be others below this one, too.
                self.commit_early();
            }
        }
        self.try_open();
        self.try_new_view();
        self.pursue_all();
    }

    pub(super) fn pursue_all(&mut self) {
        let ids: Vec<Digest> = self.catch_up.needs.keys().copied().collect();
        for id in ids {
            self.pursue(id);
        }
        self.need_what_is_kept();
        if self.catch_up.needs.is_empty() {
            self.catch_up.range = None;
            self.catch_up.piece_fetches.clear();
        }
    }

    /// C9: certificates that came while there was no room for more needs are pursued once there is.
    fn need_what_is_kept(&mut self) {
        for phase in [Phase::Commit, Phase::Prepare] {
            let CatchUp { needs, prepared, committed, .. } = &self.catch_up;
            let kept = if phase == Phase::Prepare { prepared } else { committed };
            if let Some(kept) = kept.as_ref().filter(|kept| !needs.contains_key(&kept.id)).cloned() {
                self.need_certified(&kept, None);
            }
        }
    }

    /// Asks again where an answer is overdue.
    pub(crate) fn fetch_on_time(&mut self) {
        if !self.catch_up.needs.is_empty() {
            self.pursue_all();
            self.range_on_time();
        }
        self.fetch_missing_batches();
        self.ask_for_unseen();
    }
}
