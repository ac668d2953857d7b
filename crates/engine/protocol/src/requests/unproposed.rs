//! Counts the pending requests that have not been proposed in this view.

use crate::requests::pool::Source;
use crate::requests::session::PendingRequest;
use alloc::collections::BTreeMap;
use outvote_types::{Instant, ReplicaId};

/// The count, size, age and sources of the unproposed requests.
#[derive(Debug, Default)]
pub(crate) struct Unproposed {
    count: usize,
    bytes: usize,
    /// The number of requests by arrival time.
    since: BTreeMap<Instant, usize>,
    /// P3: the number of reserved places that each peer is using. A request uses a place until it
    /// is proposed, which matches the peer's own count.
    places: BTreeMap<ReplicaId, usize>,
    /// The sum of `places`, cached because every step reads it.
    held: usize,
}

impl Unproposed {
    pub(crate) fn add(&mut self, waiting: &PendingRequest) {
        self.count = self.count.saturating_add(1);
        self.bytes = self.bytes.saturating_add(waiting.bytes);
        let same_age = self.since.entry(waiting.since).or_default();
        *same_age = same_age.saturating_add(1);
        if let Source::Peer(peer) = waiting.source {
            let places = self.places.entry(peer).or_default();
            *places = places.saturating_add(1);
            self.held = self.held.saturating_add(1);
        }
    }

    pub(crate) fn remove(&mut self, waiting: &PendingRequest) {
        self.count = self.count.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(waiting.bytes);
        if let Some(same_age) = self.since.get_mut(&waiting.since) {
            *same_age = same_age.saturating_sub(1);
            if *same_age == 0 {
                self.since.remove(&waiting.since);
            }
        }
        if let Source::Peer(peer) = waiting.source
            && let Some(places) = self.places.get_mut(&peer)
        {
            *places = places.saturating_sub(1);
            self.held = self.held.saturating_sub(1);
        }
    }

    pub(crate) const fn len(&self) -> usize {
        self.count
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns when the oldest unproposed request arrived.
    pub(crate) fn oldest(&self) -> Option<Instant> {
        self.since.first_key_value().map(|(since, _)| *since)
    }

    /// Returns the number of unproposed requests that `peer` has relayed.
    pub(crate) fn places_of(&self, peer: ReplicaId) -> usize {
        self.places.get(&peer).copied().unwrap_or(0)
    }

    /// Returns the highest number of unproposed requests relayed by any one peer.
    pub(crate) fn places_of_one(&self) -> usize {
        if self.held == 0 { 0 } else { self.places.values().copied().max().unwrap_or(0) }
    }

    /// Returns the number of unproposed requests relayed by all peers.
    pub(crate) const fn places(&self) -> usize {
        self.held
    }
}
