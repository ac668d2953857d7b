//! The undecoded requests that wait for their turn (P14, P16).
//!
//! A *flow* is one connection's requests for one session, in nonce order. Each flow has one place
//! in one lane. Forged requests stay in their sender's flow, so they cannot displace genuine ones.

use crate::connections::ConnectionId;
use crate::raw_request::RawRequest;
use crate::space::weight;
use outvote_types::{Digest, Instant, Nonce, PublicKey};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The most requests in one flow, which is four times as many as a client has in flight.
const FLOW_REQUESTS_MAX: usize = 256;
/// A newcomer's large request waits this many more rounds if it is far ahead.
const FAR_AHEAD_ROUNDS: u64 = 64;
/// A connection's new sessions get this many shares of the large turns. Those turns are rare, so
/// with fewer shares, the hundredth session would time out.
const LARGE_SHARES: u64 = 128;

pub(crate) type FlowKey = (PublicKey, ConnectionId);

/// All flows of one party together get one turn per round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Party {
    Account(Digest),
    Session(PublicKey),
    Connection(ConnectionId),
}

/// The lanes in which flows take turns, in order of priority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    /// Large requests that have had their turn in another lane, and now wait for space.
    Large,
    Regular,
    /// A follower's copies that the leader has not ordered in time.
    Overdue,
    Newcomers,
}

impl Lane {
    pub(crate) const ALL: [Self; 4] = [Self::Large, Self::Regular, Self::Overdue, Self::Newcomers];
}

/// Where a flow waits.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Place {
    /// P16: the flow's first request is a copy that arrived at this time, and is not due yet.
    Held(Instant),
    In(Lane, Party),
}

#[derive(Debug)]
pub(crate) struct Waiting {
    pub(crate) request: RawRequest,
    pub(crate) arrived: Instant,
    /// How long after its arrival the request may next be resent for free.
    pub(crate) resend_after_us: u64,
    /// True if the client gets its result even if this replica never verifies the request.
    pub(crate) may_skip: bool,
    /// True for a large request or a newcomer's. Its wait does not slow other clients down (P5).
    pub(crate) is_low_priority: bool,
    /// True if a newcomer's request is more than a few ahead of its last executed one.
    pub(crate) is_far_ahead: bool,
}

impl Waiting {
    /// Large requests wait in proportion to their size, so that all parties get equal work done.
    const fn large_rounds(&self) -> u64 {
        weight(&self.request) + if self.is_far_ahead { FAR_AHEAD_ROUNDS } else { 0 }
    }
}

/// A round or a time of arrival, and a serial number that breaks ties.
type Rank = (u64, u64);

#[derive(Debug, Default)]
struct Flow {
    requests: VecDeque<Waiting>,
    place: Option<(Place, Rank)>,
}

#[derive(Debug, Default)]
pub(crate) struct Queue {
    flows: BTreeMap<FlowKey, Flow>,
    by_connection: BTreeSet<(ConnectionId, PublicKey)>,
    held: BTreeMap<Rank, FlowKey>,
    lanes: [BTreeMap<Rank, FlowKey>; Lane::ALL.len()],
    /// The round that each lane is serving.
    rounds: [u64; Lane::ALL.len()],
    /// The number of each party's flows in the other lanes, and in the lane for large requests.
    flows_of: [BTreeMap<Party, u64>; 2],
    serial: u64,
    /// The number of waiting requests with normal priority, and with low priority.
    counts: [usize; 2],
}

impl Queue {
    pub(crate) const fn regulars(&self) -> usize {
        self.counts[0]
    }

    pub(crate) const fn low_priority(&self) -> usize {
        self.counts[1]
    }

    pub(crate) fn first(&self, key: &FlowKey) -> Option<&Waiting> {
        self.flows.get(key)?.requests.front()
    }

    pub(crate) fn has_flows_in(&self, lane: Lane) -> bool {
        !self.lanes[lane as usize].is_empty()
    }

    pub(crate) fn shares_connections_turn(&self, key: &FlowKey) -> bool {
        let place = self.flows.get(key).and_then(|flow| flow.place);
        matches!(place, Some((Place::In(Lane::Regular, Party::Connection(_)), _)))
    }

    pub(crate) fn oldest_held(&self) -> Option<(Instant, FlowKey)> {
        self.held.first_key_value().map(|((arrived, _), key)| (Instant(*arrived), *key))
    }

    pub(crate) fn is_full(&self, key: &FlowKey) -> bool {
        self.flows.get(key).is_some_and(|flow| flow.requests.len() >= FLOW_REQUESTS_MAX)
    }

    pub(crate) fn find(&mut self, key: &FlowKey, request: &RawRequest) -> Option<&mut Waiting> {
        let mut requests = self.flows.get_mut(key)?.requests.iter_mut();
        requests.find(|other| other.request.nonce == request.nonce && other.request == *request)
    }

    /// Adds a request. Returns true if it is now its flow's first, so that the flow needs a place.
    pub(crate) fn push(&mut self, key: FlowKey, waiting: Waiting) -> bool {
        self.counts[usize::from(waiting.is_low_priority)] += 1;
        let requests = &mut self.flows.entry(key).or_default().requests;
        if requests.is_empty() {
            self.by_connection.insert((key.1, key.0));
        }
        let index = requests.partition_point(|other| other.request.nonce <= waiting.request.nonce);
        requests.insert(index, waiting);
        index == 0
    }

    /// Returns the flow whose turn it is, and its first request.
    pub(crate) fn peek(&self, lane: Lane) -> Option<(FlowKey, &Waiting)> {
        let (_, key) = self.lanes[lane as usize].first_key_value()?;
        Some((*key, self.first(key)?))
    }

    /// Takes the request whose turn it is. Its flow then needs a new place.
    pub(crate) fn pop(&mut self, lane: Lane) -> Option<(FlowKey, Waiting)> {
        let (&(round, _), &key) = self.lanes[lane as usize].first_key_value()?;
        self.rounds[lane as usize] = round;
        let waiting = self.flows.get_mut(&key)?.requests.pop_front()?;
        self.counts[usize::from(waiting.is_low_priority)] -= 1;
        Some((key, waiting))
    }

    /// Takes a request's copies that are done, each with its former index in its flow.
    pub(crate) fn take_copies(
        &mut self,
        session: PublicKey,
        nonce: Nonce,
        is_done: impl Fn(&Waiting) -> bool,
    ) -> Vec<(FlowKey, usize, Waiting)> {
        let flows = self.flows.range_mut((session, 0)..=(session, ConnectionId::MAX));
        let copies = flows.filter_map(|(key, Flow { requests, .. })| {
            let index = requests.partition_point(|other| other.request.nonce < nonce);
            requests.get(index).filter(|copy| is_done(copy))?;
            let copy = requests.remove(index)?;
            self.counts[usize::from(copy.is_low_priority)] -= 1;
            Some((*key, index, copy))
        });
        copies.collect()
    }

    /// Moves a flow to the end of a lane, or among the held flows.
    pub(crate) fn place(&mut self, key: FlowKey, place: Place) {
        self.serial += 1;
        let former = self.flows.get_mut(&key).and_then(|flow| flow.place.take());
        self.vacate(former);
        let Some(flow) = self.flows.get_mut(&key) else { return };
        let (line, position) = match place {
            Place::Held(arrived) => (&mut self.held, arrived.0),
            Place::In(lane, party) => {
                // With `k` flows, each of a party's flows is served every `k` rounds.
                let flows = self.flows_of[usize::from(lane == Lane::Large)].entry(party).or_default();
                *flows += 1;
                let rounds = match flow.requests.front().filter(|_| lane == Lane::Large) {
                    None => *flows,
                    Some(first) if matches!(party, Party::Connection(_)) => {
                        flows.div_ceil(LARGE_SHARES) * first.large_rounds()
                    }
                    Some(first) => *flows * first.large_rounds(),
                };
                (&mut self.lanes[lane as usize], self.rounds[lane as usize] + rounds)
            }
        };
        line.insert((position, self.serial), key);
        flow.place = Some((place, (position, self.serial)));
    }

    fn vacate(&mut self, place: Option<(Place, Rank)>) {
        match place {
            Some((Place::Held(_), rank)) => drop(self.held.remove(&rank)),
            Some((Place::In(lane, party), rank)) => {
                self.lanes[lane as usize].remove(&rank);
                let flows_of = &mut self.flows_of[usize::from(lane == Lane::Large)];
                if let Some(flows @ 2..) = flows_of.remove(&party) {
                    flows_of.insert(party, flows - 1);
                }
            }
            None => {}
        }
    }

    /// Removes a flow, and returns the memory of its requests.
    pub(crate) fn remove(&mut self, key: FlowKey) -> usize {
        let Flow { requests, place } = self.flows.remove(&key).unwrap_or_default();
        self.by_connection.remove(&(key.1, key.0));
        self.vacate(place);
        requests.iter().for_each(|waiting| self.counts[usize::from(waiting.is_low_priority)] -= 1);
        requests.iter().map(|waiting| waiting.request.memory_bytes()).sum()
    }

    /// Removes a connection's flows, and returns the memory of their requests.
    pub(crate) fn close(&mut self, id: ConnectionId) -> usize {
        let own = self.by_connection.range((id, PublicKey([0; 32]))..=(id, PublicKey([u8::MAX; 32])));
        let keys: Vec<FlowKey> = own.map(|(_, session)| (*session, id)).collect();
        keys.into_iter().map(|key| self.remove(key)).sum()
    }
}
