//! The bounded pool of pending requests, which is fair among clients and among peers (P rules).

use crate::limits::{
    NONCES_REMEMBERED, RELAY_PLACES, REQUESTS_PER_SESSION, RETURNED_MAX, RETURNED_PER_SESSION,
    SESSIONS_REMEMBERED, WATCHED_MAX,
};
use crate::requests::nonce_map::NonceMap;
use crate::requests::own_requests::OwnRequests;
use crate::requests::round_robin::RoundRobin;
use crate::requests::session::{Admission, CommittedRequest, PendingRequest, Session};
use crate::requests::unproposed::Unproposed;
use crate::sizes::Sizes;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use outvote_types::limits::MAX_OPERATIONS_PER_BLOCK;
use outvote_types::{Digest, Instant, Nonce, PublicKey, ReplicaId, Request, Sequence};

/// How a request reached this replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// From a block that a view change dropped. These requests are proposed first (P7).
    Returned,
    /// From one of this replica's own clients.
    Own,
    /// Relayed by a peer. Each peer has reserved places in the pool (P3).
    Peer(ReplicaId),
}

/// A request's ID: its session key and nonce.
pub(crate) type RequestKey = (PublicKey, Nonce);

/// The pending requests, grouped by session.
#[derive(Debug, Default)]
pub(crate) struct Pool {
    /// The sessions with pending or recently committed requests.
    sessions: BTreeMap<PublicKey, Session>,
    /// The sessions with committed requests, in eviction order.
    remembered: VecDeque<PublicKey>,
    turns: RoundRobin,
    unproposed: Unproposed,
    own: OwnRequests,
    total: usize,
    /// Candidates for relaying (P2): each session's lowest unproposed request that no peer relayed,
    /// with the time since which it has been the lowest.
    pub(crate) lowest: VecDeque<(Instant, PublicKey, Nonce)>,
    /// The number of batches that this replica has created.
    pub(crate) lane_sequence: u64,
}

impl Pool {
    /// Returns the number of pending requests, proposed or not.
    pub(crate) const fn len(&self) -> usize {
        self.total
    }

    /// Returns the number of requests that have not been proposed in this view.
    pub(crate) const fn unproposed(&self) -> usize {
        self.unproposed.len()
    }

    /// Returns the number of unproposed requests that were not relayed by a peer (P3).
    pub(crate) const fn unproposed_own(&self) -> usize {
        self.unproposed.len().saturating_sub(self.unproposed.places())
    }

    pub(crate) const fn own(&self) -> &OwnRequests {
        &self.own
    }

    /// Returns the number of unproposed requests that peers have relayed.
    pub(crate) const fn relayed(&self) -> usize {
        self.unproposed.places()
    }

    pub(crate) const fn unproposed_bytes(&self) -> usize {
        self.unproposed.bytes()
    }

    pub(crate) fn oldest_unproposed(&self) -> Option<Instant> {
        self.unproposed.oldest()
    }

    /// Returns the pending requests that meet a condition.
    pub(crate) fn waiting(&self, is_wanted: impl Fn(&Request) -> bool) -> Vec<Request> {
        let all = self.sessions.values().flat_map(|session| session.waiting.iter());
        all.map(|(_, waiting)| &waiting.request).filter(|request| is_wanted(request)).cloned().collect()
    }

    /// Discards all pending requests after a state transfer, because they may have been executed in
    /// blocks that this replica never sees. Clients that are still waiting will resend (R4, T6).
    pub(crate) fn forget_waiting(&mut self) {
        let mut sessions = core::mem::take(&mut self.sessions);
        sessions.retain(|_, session| {
            let ordered = core::mem::take(&mut session.ordered);
            let is_remembered = session.is_remembered;
            *session = Session { ordered, is_remembered, ..Session::default() };
            !session.is_blank()
        });
        *self = Self {
            sessions,
            remembered: core::mem::take(&mut self.remembered),
            lane_sequence: self.lane_sequence,
            ..Self::default()
        };
    }

    /// Returns true if the pool has room for an own client's request of this size.
    pub(crate) const fn has_room(&self, bytes: usize, requests_max: usize, bytes_max: usize) -> bool {
        self.own.count < requests_max && self.own.bytes.saturating_add(bytes) <= bytes_max
    }

    /// Returns true if this session has a pending request.
    pub(crate) fn has_waiting(&self, session: &PublicKey) -> bool {
        self.sessions.get(session).is_some_and(|session| !session.waiting.is_empty())
    }

    /// Returns true if this request is already pending or committed.
    pub(crate) fn knows(&self, request: &Request) -> bool {
        let session = self.sessions.get(&request.body.session);
        session.is_some_and(|session| session.knows(request))
    }

    /// Adds a request unless it is known or exceeds its source's limit. The caller checks the
    /// pool's overall capacity.
    pub(crate) fn offer(&mut self, request: Request, source: Source, now: Instant) -> Admission {
        let key = request.body.session;
        let nonce = request.body.nonce;
        let session = self.sessions.get(&key);
        if session.is_some_and(|session| session.knows(&request)) {
            return Admission::Known;
        }
        // B1, P3: own clients are limited per session, and relayed requests per peer.
        let is_full = match source {
            Source::Own => session.is_some_and(|session| session.own >= REQUESTS_PER_SESSION),
            Source::Peer(peer) => self.unproposed.places_of(peer) >= RELAY_PLACES,
            Source::Returned => {
                let waiting = session.map_or(0, |session| session.waiting.len());
                waiting >= RETURNED_PER_SESSION || self.total >= RETURNED_MAX
            }
        };
        if is_full {
            return Admission::Full;
        }
        let session = self.sessions.entry(key).or_default();
        let waiting = PendingRequest::new(request, source, now);
        self.total = self.total.saturating_add(1);
        self.unproposed.add(&waiting);
        if source == Source::Own {
            self.own.add(&mut session.own, &waiting);
        }
        session.waiting.insert(nonce, waiting);
        let lowest = session.reschedule(&key, &mut self.turns);
        self.watch(key, lowest, now);
        Admission::Added
    }

    /// V2: treats a relayed request as this replica's own, because a client has now sent it too.
    /// Otherwise a censor could stop this replica from monitoring a request by relaying it first.
    pub(crate) fn adopt(&mut self, name: &RequestKey, now: Instant) {
        let Some(session) = self.sessions.get_mut(&name.0) else { return };
        let relayed = session.waiting.get_mut(name.1).filter(|waiting| !waiting.is_ours());
        let Some(waiting) = relayed else { return };
        if session.own >= REQUESTS_PER_SESSION {
            return;
        }
        let is_free = !waiting.is_proposed;
        if is_free {
            self.unproposed.remove(waiting);
        }
        waiting.source = Source::Own;
        if is_free {
            self.unproposed.add(waiting);
        }
        self.own.add(&mut session.own, waiting);
        let lowest = session.reschedule(&name.0, &mut self.turns);
        self.watch(name.0, lowest, now);
    }

    /// P2: starts the relay timer for a request that has become its session's lowest unproposed
    /// one.
    fn watch(&mut self, key: PublicKey, lowest: Option<Nonce>, now: Instant) {
        let Some(nonce) = lowest else { return };
        self.lowest.push_back((now, key, nonce));
        if self.lowest.len() > WATCHED_MAX {
            // B1: remove outdated entries when the queue is too long.
            let sessions = &self.sessions;
            self.lowest.retain(|(_, key, nonce)| {
                sessions.get(key).and_then(|session| session.ours).is_some_and(|lowest| lowest == *nonce)
            });
        }
    }

    /// Takes requests for a batch, in nonce order per client and round-robin across clients and
    /// sources (P6).
    pub(crate) fn take(&mut self, count_max: usize, bytes_max: usize) -> Vec<Request> {
        let mut taken = Vec::new();
        let mut bytes = 0usize;
        let mut operations = 0usize;
        while taken.len() < count_max {
            let Some((source, key)) = self.turns.next() else { break };
            let Some(session) = self.sessions.get_mut(&key) else { break };
            let Some((_, nonce)) = session.ready else { break };
            let Some(waiting) = session.waiting.get(nonce) else { break };
            bytes = bytes.saturating_add(waiting.bytes);
            // N8: a block with too many operations would be invalid.
            operations += waiting.request.body.operations.len();
            if !taken.is_empty() && (bytes > bytes_max || operations > MAX_OPERATIONS_PER_BLOCK) {
                break;
            }
            taken.push(waiting.request.clone());
            let since = waiting.since;
            self.turns.served(source, key);
            let lowest = mark_proposed(session, &(key, nonce), &mut self.turns, &mut self.unproposed);
            self.watch(key, lowest, since);
        }
        taken
    }

    /// Marks a request as proposed in this view. Returns when it was first seen, or `None` if a
    /// request with the same ID was recently committed.
    pub(crate) fn note_proposed(&mut self, name: &RequestKey, now: Instant) -> Option<Instant> {
        let Some(session) = self.sessions.get_mut(&name.0) else { return Some(now) };
        if session.ordered.get(name.1).is_some() {
            return None;
        }
        let Some(since) = session.waiting.get(name.1).map(|waiting| waiting.since) else {
            return Some(now);
        };
        let lowest = mark_proposed(session, name, &mut self.turns, &mut self.unproposed);
        self.watch(name.0, lowest, now);
        Some(since)
    }

    /// P7: marks all requests as unproposed after a view change. Relayed requests are dropped
    /// unless `keeps_relays` is set, because their senders will relay them to the new leader.
    pub(crate) fn release_all(&mut self, now: Instant, keeps_relays: bool) {
        self.unproposed = Unproposed::default();
        self.lowest.clear();
        let Self { sessions, turns, unproposed, lowest, .. } = self;
        sessions.retain(|key, session| {
            session.waiting.retain(|waiting| {
                let keep = keeps_relays || waiting.is_ours();
                if keep {
                    waiting.is_proposed = false;
                    unproposed.add(waiting);
                }
                keep
            });
            session.reschedule(key, turns);
            lowest.extend(session.ours.map(|nonce| (now, *key, nonce)));
            !session.is_blank()
        });
        self.total = self.unproposed.len();
    }

    /// Removes a committed request and remembers it, so that it is not proposed again. Returns true
    /// if no earlier commit with the same ID is remembered.
    pub(crate) fn commit(&mut self, name: &RequestKey, digest: Digest, at: Sequence) -> bool {
        let session = self.sessions.entry(name.0).or_default();
        if !core::mem::replace(&mut session.is_remembered, true) {
            self.remembered.push_back(name.0);
        }
        let ordered = CommittedRequest { digest, at, is_missed: false };
        let is_first = session.ordered.insert(name.1, ordered).is_none();
        if session.ordered.len() > NONCES_REMEMBERED {
            session.ordered.pop_first();
        }
        if let Some(waiting) = session.waiting.remove(name.1) {
            if !waiting.is_proposed {
                self.unproposed.remove(&waiting);
            }
            if waiting.source == Source::Own {
                self.own.remove(&mut session.own, &waiting);
            }
            let lowest = session.reschedule(&name.0, &mut self.turns);
            self.total = self.total.saturating_sub(1);
            self.watch(name.0, lowest, waiting.since);
        }
        self.forget_sessions();
        is_first
    }

    /// Forgets that the block at `at` committed this request, because its nonce was not used up.
    /// The client can then have it ordered again.
    pub(crate) fn put_off(&mut self, name: &RequestKey, at: Sequence) {
        let Some(session) = self.sessions.get_mut(&name.0) else { return };
        // If a later block contains the request too, wait for that block's result.
        if session.ordered.get(name.1).is_some_and(|ordered| ordered.at == at) {
            session.ordered.remove(name.1);
        }
    }

    /// Handles a request relayed by a peer that has committed all blocks up to `committed`. The
    /// request may be proposed again only if one of those blocks contained it (N17).
    pub(crate) fn note_missed(&mut self, name: &RequestKey, committed: Sequence) {
        let session = self.sessions.get_mut(&name.0);
        if let Some(ordered) = session.and_then(|session| session.ordered.get_mut(name.1)) {
            ordered.is_missed = ordered.at <= committed;
        }
    }

    /// B1: forgets the committed nonces of the oldest sessions once too many are remembered.
    fn forget_sessions(&mut self) {
        while self.remembered.len() > SESSIONS_REMEMBERED
            && let Some(key) = self.remembered.pop_front()
        {
            let Some(session) = self.sessions.get_mut(&key) else { continue };
            session.ordered = NonceMap::default();
            session.is_remembered = false;
            if session.is_blank() {
                self.sessions.remove(&key);
            }
        }
    }

    /// Returns true if the request is its session's lowest unproposed one that no peer relayed.
    pub(crate) fn is_relayable(&self, name: &RequestKey) -> bool {
        self.sessions.get(&name.0).is_some_and(|session| session.ours == Some(name.1))
    }

    /// Returns the request if `is_relayable` holds for it.
    pub(crate) fn relayable(&self, name: &RequestKey) -> Option<&Request> {
        let session = self.sessions.get(&name.0).filter(|session| session.ours == Some(name.1))?;
        session.waiting.get(name.1).map(|waiting| &waiting.request)
    }

    pub(crate) fn measure(&self, sizes: &mut Sizes) {
        sizes.own_requests = self.own.count;
        sizes.own_request_bytes = self.own.bytes;
        sizes.own_requests_of_one = self.own.session_peak;
        sizes.relayed_of_one = self.unproposed.places_of_one();
        sizes.watched = self.lowest.len();
        sizes.sessions_remembered = self.remembered.len();
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(
            self.unproposed.len() <= self.total,
            "unreserved requests are a subset of the pending requests"
        );
        assert!(
            self.unproposed.places() <= self.unproposed.len(),
            "each occupied slot belongs to an unreserved request"
        );
    }
}

/// Marks a request as proposed. Returns the session's next nonce to relay, if that has changed.
fn mark_proposed(
    session: &mut Session,
    name: &RequestKey,
    turns: &mut RoundRobin,
    unproposed: &mut Unproposed,
) -> Option<Nonce> {
    let waiting = session.waiting.get_mut(name.1).filter(|waiting| !waiting.is_proposed)?;
    waiting.is_proposed = true;
    unproposed.remove(waiting);
    session.reschedule(&name.0, turns)
}

#[cfg(test)]
mod tests;
