//! Tracks missing blocks that a certificate or `f + 1` replicas attest to (C5, C8 to C10).

mod one_by_one;
mod requests;

use crate::agreement::Missing;
use crate::catch_up::piece_fetch::PieceFetch;
use crate::catch_up::range::RangeFetch;
use crate::catch_up::unseen::UnknownBlockVote;
use crate::limits::NEEDS_MAX;
use crate::sizes::Sizes;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use outvote_types::{Certificate, Digest, Instant, Phase, Rank, ReplicaId, Sequence};

/// A block that must be fetched, together with any missing ancestors.
#[derive(Debug)]
pub(crate) struct NeededBlock {
    sequence: Sequence,
    /// Whether a commit certificate covers the block, which guarantees that a peer has it.
    is_agreed: bool,
    /// The replicas that should have the block.
    sources: Vec<ReplicaId>,
    /// When to check again if the missing piece has not arrived.
    due: Instant,
    /// The header or batches that are currently being awaited.
    missing: Option<Missing>,
}

impl NeededBlock {
    fn piece(&self) -> Option<Digest> {
        self.missing.and_then(Missing::piece)
    }
}

/// The state of all block fetches.
#[derive(Debug, Default)]
pub(crate) struct CatchUp {
    /// The needed blocks, by the ID of the highest block of each chain. At most `NEEDS_MAX`.
    pub(crate) needs: BTreeMap<Digest, NeededBlock>,
    /// The fetches that `needs` are waiting for, by block ID. Unrequested responses are dropped
    /// (C10).
    pub(crate) piece_fetches: BTreeMap<Digest, PieceFetch>,
    /// The highest prepare and commit certificates whose blocks have not arrived yet.
    prepared: Option<Certificate>,
    committed: Option<Certificate>,
    /// The highest commit certificate whose blocks are all stored but are waiting for room in the
    /// execution queue (E10).
    pub(crate) withheld: Option<Certificate>,
    /// The range fetch in progress.
    pub(crate) range: Option<RangeFetch>,
    /// The digests of batches that are known to be invalid.
    pub(crate) invalid_batches: BTreeSet<Digest>,
    /// How many range fetches have failed at every peer. Blocks are then fetched individually
    /// (D23).
    failed_rounds: u32,
    /// The next certificate, if the blocks up to it do not fit into one message. No range is
    /// requested until those blocks have arrived (C5).
    pub(crate) one_by_one_until: Option<Certificate>,
    /// The index of the source to ask first for the next piece.
    first: usize,
    /// The last block that was reported as unavailable from every peer.
    pub(crate) reported: Sequence,
    /// The peers that have discarded this replica's next block, each with the oldest block it still
    /// has.
    pub(crate) gone: BTreeMap<ReplicaId, Sequence>,
    /// The first block for which a vote has arrived but no header (C12).
    pub(super) unseen: Option<UnknownBlockVote>,
}

impl CatchUp {
    /// Returns true if this block is being fetched.
    pub(crate) fn is_needed(&self, id: &Digest) -> bool {
        self.needs.contains_key(id) || self.piece_fetches.contains_key(id)
    }

    /// Returns the field that holds the waiting certificate for `phase`.
    const fn kept(&mut self, phase: Phase) -> &mut Option<Certificate> {
        match phase {
            Phase::Prepare => &mut self.prepared,
            Phase::Commit => &mut self.committed,
        }
    }

    /// Stores a certificate until its blocks arrive, unless a higher one is already waiting.
    pub(crate) fn keep(&mut self, certificate: Certificate) {
        let place = self.kept(certificate.phase);
        let is_higher = match (certificate.phase, place.as_ref()) {
            (_, None) => true,
            (Phase::Prepare, Some(held)) => certificate.rank() > held.rank(),
            (Phase::Commit, Some(held)) => certificate.sequence > held.sequence,
        };
        if is_higher {
            *place = Some(certificate);
        }
    }

    /// Stores a commit certificate until the execution queue has room. Returns true if it is the
    /// highest so far.
    pub(crate) fn withhold(&mut self, certificate: &Certificate) -> bool {
        let is_higher = self.withheld.as_ref().is_none_or(|held| held.sequence < certificate.sequence);
        if is_higher {
            self.withheld = Some(certificate.clone());
        }
        is_higher
    }

    /// Discards fetches and certificates that the committed block or the lock has overtaken.
    pub(crate) fn forget(&mut self, committed: Sequence, lock: Rank) {
        self.needs.retain(|_, need| need.sequence > committed);
        if !self.piece_fetches.is_empty() {
            let awaited: BTreeSet<Digest> = self.needs.values().filter_map(NeededBlock::piece).collect();
            self.piece_fetches.retain(|piece, _| awaited.contains(piece));
            self.piece_fetches.values_mut().for_each(PieceFetch::forgive);
        }
        self.prepared.take_if(|certificate| certificate.rank() <= lock);
        self.committed.take_if(|certificate| certificate.sequence <= committed);
        self.withheld.take_if(|certificate| certificate.sequence <= committed);
        self.unseen.take_if(|unseen| unseen.sequence <= committed);
        self.gone.retain(|_, oldest| *oldest > committed.next());
        self.failed_rounds = 0;
        self.one_by_one_until = None;
    }

    /// B2: cancels the fetch of a piece once no `NeededBlock` is waiting for it.
    fn release(&mut self, piece: Option<Digest>) {
        let Some(piece) = piece else { return };
        if !self.needs.values().any(|need| need.piece() == Some(piece)) {
            self.piece_fetches.remove(&piece);
        }
    }

    fn remove(&mut self, id: &Digest) {
        let need = self.needs.remove(id);
        self.release(need.and_then(|need| need.piece()));
    }

    /// Returns true if another `NeededBlock` can be added. To make room for a committed block, this
    /// evicts one that is uncommitted or has a higher sequence number.
    fn has_room(&mut self, is_agreed: bool, sequence: Sequence) -> bool {
        if self.needs.len() >= NEEDS_MAX && is_agreed {
            let others = self.needs.iter().filter(|(_, need)| !need.is_agreed || need.sequence > sequence);
            let last = others.max_by_key(|(_, need)| (!need.is_agreed, need.sequence)).map(|(id, _)| *id);
            last.into_iter().for_each(|id| self.remove(&id));
        }
        self.needs.len() < NEEDS_MAX
    }

    /// Ends the range fetch.
    pub(crate) fn end_range(&mut self, now: Instant) {
        self.range = None;
        self.wake(now);
    }

    /// Makes all fetches that were waiting for a range due immediately.
    fn wake(&mut self, now: Instant) {
        self.needs.values_mut().for_each(|need| need.due = now);
        for piece_fetch in self.piece_fetches.values_mut().filter(|piece_fetch| piece_fetch.waits_for_range) {
            piece_fetch.due = now;
        }
    }

    /// Returns the blocks that a certificate or `f + 1` replicas attest to and that are still
    /// incomplete or waiting for execution.
    pub(crate) fn wanted(&self) -> impl Iterator<Item = Digest> {
        let certificates = [&self.prepared, &self.committed, &self.withheld].into_iter().flatten();
        self.needs.keys().copied().chain(certificates.map(|certificate| certificate.id))
    }

    pub(crate) fn measure(&self, sizes: &mut Sizes) {
        sizes.needs = self.needs.len();
        sizes.asked = self.piece_fetches.len();
        sizes.gone = self.gone.len();
        sizes.invalid_batches = self.invalid_batches.len();
    }

    pub(crate) fn next_due(&self) -> Option<Instant> {
        let range = self.range.as_ref().map(|range| range.due);
        let unseen = self.unseen.map(|unseen| unseen.due);
        self.needs.values().map(|need| need.due).chain(range).chain(unseen).min()
    }
}
