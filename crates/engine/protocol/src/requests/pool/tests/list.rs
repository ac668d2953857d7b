//! The reference model of the request pool: one list of waiting requests, from which everything
//! else is computed.

use crate::limits::{
    NONCES_REMEMBERED, RELAY_PLACES, REQUESTS_PER_SESSION, RETURNED_PER_SESSION, SESSIONS_REMEMBERED,
};
use crate::requests::pool::{RequestKey, Source};
use crate::requests::session::Admission;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use outvote_types::{Digest, Instant, Nonce, PublicKey, Request};

struct WaitingRequest {
    digest: Digest,
    bytes: usize,
    source: Source,
    since: Instant,
    is_proposed: bool,
}

/// What a pool must hold.
#[derive(Default)]
pub(crate) struct List {
    waiting: BTreeMap<RequestKey, WaitingRequest>,
    ordered: BTreeMap<PublicKey, BTreeMap<Nonce, Digest>>,
    ordered_since: VecDeque<PublicKey>,
    /// Each session that has something free, through whom, and whether its turn of this round is
    /// still to come.
    lines: BTreeMap<PublicKey, (Source, bool)>,
    last_source: Option<Source>,
}

impl List {
    fn free(&self) -> impl Iterator<Item = (&RequestKey, &WaitingRequest)> {
        self.waiting.iter().filter(|(_, entry)| !entry.is_proposed)
    }

    fn owned(&self) -> impl Iterator<Item = (&RequestKey, &WaitingRequest)> {
        self.waiting.iter().filter(|(_, entry)| entry.source == Source::Own)
    }

    fn own_of(&self, session: &PublicKey) -> usize {
        self.owned().filter(|(name, _)| name.0 == *session).count()
    }

    pub(crate) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(crate) fn unproposed(&self) -> usize {
        self.free().count()
    }

    pub(crate) fn unproposed_bytes(&self) -> usize {
        self.free().map(|(_, entry)| entry.bytes).sum()
    }

    pub(crate) fn oldest_unproposed(&self) -> Option<Instant> {
        self.free().map(|(_, entry)| entry.since).min()
    }

    /// How many, and their bytes.
    pub(crate) fn own(&self) -> (usize, usize) {
        (self.owned().count(), self.owned().map(|(_, entry)| entry.bytes).sum())
    }

    pub(crate) fn own_of_one(&self) -> usize {
        let keys: BTreeSet<PublicKey> = self.owned().map(|(name, _)| name.0).collect();
        keys.iter().map(|key| self.own_of(key)).max().unwrap_or_default()
    }

    /// P3: a place is held from the relay to the proposal.
    fn places_of(&self, source: Source) -> usize {
        self.free().filter(|(_, entry)| entry.source == source).count()
    }

    pub(crate) fn relayed_of_one(&self) -> usize {
        let peers: BTreeSet<Source> = self
            .waiting
            .values()
            .map(|entry| entry.source)
            .filter(|s| matches!(s, Source::Peer(_)))
            .collect();
        peers.into_iter().map(|source| self.places_of(source)).max().unwrap_or_default()
    }

    pub(crate) fn relayed(&self) -> usize {
        self.free().filter(|(_, entry)| matches!(entry.source, Source::Peer(_))).count()
    }

    pub(crate) fn sessions_remembered(&self) -> usize {
        self.ordered.len()
    }

    pub(crate) fn put_off(&mut self, name: &RequestKey) {
        self.ordered.get_mut(&name.0).and_then(|nonces| nonces.remove(&name.1));
    }

    pub(crate) fn has_room(&self, bytes: usize, requests_max: usize, bytes_max: usize) -> bool {
        let (count, held) = self.own();
        count < requests_max && held + bytes <= bytes_max
    }

    /// It waits, or this very one was ordered.
    pub(crate) fn knows(&self, request: &Request) -> bool {
        let name = (request.body.session, request.body.nonce);
        let was_ordered = self.ordered.get(&name.0).and_then(|nonces| nonces.get(&name.1));
        was_ordered == Some(&request.digest()) || self.waiting.contains_key(&name)
    }

    pub(crate) fn offer(&mut self, request: &Request, source: Source, now: Instant) -> Admission {
        let name = (request.body.session, request.body.nonce);
        let digest = request.digest();
        if self.knows(request) {
            return Admission::Known;
        }
        let is_full = match source {
            Source::Own => self.own_of(&name.0) >= REQUESTS_PER_SESSION,
            Source::Peer(_) => self.places_of(source) >= RELAY_PLACES,
            Source::Returned => {
                self.waiting.keys().filter(|waiting| waiting.0 == name.0).count() >= RETURNED_PER_SESSION
            }
        };
        if is_full {
            return Admission::Full;
        }
        let bytes = request.encoded_bytes();
        self.waiting.insert(name, WaitingRequest { digest, bytes, source, since: now, is_proposed: false });
        self.reschedule();
        Admission::Added
    }

    /// An own client asks for what a peer relayed.
    pub(crate) fn adopt(&mut self, name: &RequestKey) {
        let has_room = self.own_of(&name.0) < REQUESTS_PER_SESSION;
        if let Some(entry) = self.waiting.get_mut(name).filter(|entry| has_room && !is_ours(entry)) {
            entry.source = Source::Own;
        }
    }

    /// Each session's lowest free request.
    fn lowest_free(&self) -> impl Iterator<Item = RequestKey> {
        lowest(self.free())
    }

    /// P2: each session's lowest free request from our own side.
    pub(crate) fn lowest_ours(&self) -> impl Iterator<Item = RequestKey> {
        lowest(self.free().filter(|(_, entry)| is_ours(entry)))
    }

    /// Whoever has something free through another source than before, or at last, waits for the
    /// next round.
    fn reschedule(&mut self) {
        let before = core::mem::take(&mut self.lines);
        let lines = self.lowest_free().map(|name| {
            let source = self.waiting[&name].source;
            (name.0, (source, before.get(&name.0) == Some(&(source, true))))
        });
        self.lines = lines.collect();
    }

    /// P3, P6, P7: what was returned first; else sources in turn, and of each its sessions in
    /// rounds.
    pub(crate) fn take(&mut self, count_max: usize, bytes_max: usize) -> Vec<RequestKey> {
        let mut taken = Vec::new();
        let mut bytes = 0;
        while taken.len() < count_max {
            let sources: BTreeSet<Source> = self.lines.values().map(|(source, _)| *source).collect();
            let is_next = |source: &&Source| self.last_source.is_none_or(|last| **source > last);
            let turn = sources.get(&Source::Returned).or_else(|| sources.iter().find(is_next));
            let Some(source) = turn.or_else(|| sources.first()).copied() else { break };
            let first = |is_due| {
                let found = self.lines.iter().find(|(_, line)| **line == (source, is_due));
                found.map(|(session, _)| *session)
            };
            let due = first(true);
            let session = due.or_else(|| first(false)).unwrap();
            let name = self.lowest_free().find(|name| name.0 == session).unwrap();
            let entry = self.waiting.get_mut(&name).unwrap();
            if !taken.is_empty() && bytes + entry.bytes > bytes_max {
                break;
            }
            bytes += entry.bytes;
            entry.is_proposed = true;
            taken.push(name);
            self.last_source = Some(source);
            if due.is_none() {
                // A round begins.
                self.lines.values_mut().filter(|line| line.0 == source).for_each(|line| line.1 = true);
            }
            self.lines.insert(session, (source, false));
            self.reschedule();
        }
        taken
    }

    /// Since when it is known; nothing of a nonce that was ordered.
    pub(crate) fn note_proposed(&mut self, name: &RequestKey, now: Instant) -> Option<Instant> {
        if self.ordered.get(&name.0).is_some_and(|nonces| nonces.contains_key(&name.1)) {
            return None;
        }
        let Some(entry) = self.waiting.get_mut(name) else { return Some(now) };
        entry.is_proposed = true;
        let since = entry.since;
        self.reschedule();
        Some(since)
    }

    /// P7: relayed requests stay with the leader, and requests that were taken are free again.
    pub(crate) fn release_all(&mut self, keeps_relays: bool) {
        self.waiting.retain(|_, entry| keeps_relays || !matches!(entry.source, Source::Peer(_)));
        self.waiting.values_mut().for_each(|entry| entry.is_proposed = false);
        self.reschedule();
    }

    /// Whether no nonce was replaced.
    pub(crate) fn commit(&mut self, name: &RequestKey, digest: Digest) -> bool {
        self.waiting.remove(name);
        self.reschedule();
        if !self.ordered.contains_key(&name.0) {
            self.ordered_since.push_back(name.0);
            if self.ordered_since.len() > SESSIONS_REMEMBERED {
                self.ordered.remove(&self.ordered_since.pop_front().unwrap());
            }
        }
        let nonces = self.ordered.entry(name.0).or_default();
        let replaced = nonces.insert(name.1, digest);
        while nonces.len() > NONCES_REMEMBERED {
            nonces.pop_first();
        }
        replaced.is_none()
    }

    /// One that a proposal holds, if there are any.
    pub(crate) fn any_taken(&self, number: u64) -> Option<(RequestKey, Digest)> {
        let taken: Vec<_> = self.waiting.iter().filter(|(_, entry)| entry.is_proposed).collect();
        let place = usize::try_from(number).unwrap().checked_rem(taken.len())?;
        Some((*taken[place].0, taken[place].1.digest))
    }

    pub(crate) fn relayable(&self, name: &RequestKey) -> bool {
        self.lowest_ours().any(|lowest| lowest == *name)
    }
}

const fn is_ours(entry: &WaitingRequest) -> bool {
    !matches!(entry.source, Source::Peer(_))
}

/// The first of each session.
fn lowest<'a>(
    entries: impl Iterator<Item = (&'a RequestKey, &'a WaitingRequest)>,
) -> impl Iterator<Item = RequestKey> {
    let mut lowest: BTreeMap<PublicKey, Nonce> = BTreeMap::new();
    for (name, _) in entries {
        lowest.entry(name.0).or_insert(name.1);
    }
    lowest.into_iter()
}
