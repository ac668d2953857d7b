//! Retry state for fetching one block or its batches. Each piece has one outstanding request,
//! however many needed blocks depend on it (C10).

use crate::agreement::Missing;
use crate::limits::ROUNDS_SLOWER_MAX;
use alloc::vec::Vec;
use outvote_types::{Instant, ReplicaId};

/// The fetch of one missing piece, which tries its sources in turn.
#[derive(Debug)]
pub(crate) struct PieceFetch {
    /// The replicas that should have the piece.
    pub(crate) sources: Vec<ReplicaId>,
    tries: usize,
    /// The number of requests that got no response in time.
    unanswered: usize,
    /// When to retry.
    pub(crate) due: Instant,
    /// The data that was last requested, or `None` before the first request.
    asked: Option<Missing>,
    /// Whether the piece is expected as part of a range instead of being requested individually.
    pub(crate) waits_for_range: bool,
}

impl PieceFetch {
    /// Creates a fetch that starts with the source at index `first`.
    pub(crate) const fn new(now: Instant, first: usize) -> Self {
        Self {
            sources: Vec::new(),
            tries: first,
            unanswered: 0,
            due: now,
            asked: None,
            waits_for_range: false,
        }
    }

    /// Returns the index of the source to start the next fetch with: `from` if it responded
    /// quickly, or else the source after it. Always starting with the same source could mean
    /// waiting for a dead replica on each of a thousand blocks.
    pub(crate) fn next_first(&self, from: ReplicaId, now: Instant, quick_us: u64) -> usize {
        let at = self.sources.iter().position(|source| *source == from).unwrap_or(0);
        at.saturating_add(usize::from(self.due.since(now) < quick_us))
    }

    pub(crate) fn add_sources(&mut self, sources: impl Iterator<Item = ReplicaId>) {
        for source in sources {
            if !self.sources.contains(&source) {
                self.sources.push(source);
            }
        }
    }

    /// Moves on to the next peer if the same data was already requested without success (C10).
    pub(crate) fn turn(&mut self, missing: Missing) {
        if self.asked == Some(missing) {
            self.tries = self.tries.wrapping_add(1);
            self.unanswered = self.unanswered.saturating_add(1);
        } else {
            self.unanswered = 0;
        }
        self.asked = Some(missing);
    }

    /// C10: sets the retry time. It doubles after each unsuccessful round, or a slow connection
    /// would carry the same data many times.
    pub(crate) fn wait(&mut self, now: Instant, retry_us: u64) {
        let rounds = self.rounds_unanswered().min(ROUNDS_SLOWER_MAX);
        self.due = now.plus((0..rounds).fold(retry_us, |us, _| us.saturating_mul(2)));
    }

    /// Returns the peer to ask now.
    pub(crate) fn source(&self) -> Option<ReplicaId> {
        self.sources.get(self.tries % self.sources.len().max(1)).copied()
    }

    /// Returns how many times every source has been asked without success.
    pub(crate) fn rounds_unanswered(&self) -> usize {
        self.unanswered / self.sources.len().max(1)
    }

    /// Returns true if the current attempt completes exactly `rounds` unsuccessful rounds.
    pub(crate) fn completes_round(&self, rounds: usize) -> bool {
        self.unanswered == self.sources.len().saturating_mul(rounds)
    }

    /// Returns true if an earlier request for this piece went unanswered.
    pub(crate) const fn is_repeated(&self) -> bool {
        self.unanswered > 0
    }

    /// Resets the count of unanswered requests, for example because the chain has advanced.
    pub(crate) const fn forgive(&mut self) {
        self.unanswered = 0;
    }

    /// Handles a peer's response that it lacks the piece. Returns true if the next peer should be
    /// asked immediately, which is the case until every source has been tried once.
    pub(crate) fn on_gone(&mut self, from: ReplicaId, now: Instant) -> bool {
        let sources = self.sources.len().max(1);
        let is_asked = !self.waits_for_range && self.source() == Some(from);
        let continues = is_asked && self.unanswered % sources != sources.saturating_sub(1);
        if continues {
            self.due = now;
        }
        continues
    }
}
