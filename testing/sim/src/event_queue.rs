//! The queue of future simulation events, ordered by time.

use crate::plan::Fault;
use outvote_replica::{Event, SharedFrame};
use outvote_types::client::{Bundle, ToClient, ToReplica};
use outvote_types::{Fetch, ReplicaId, Reply, Request, Signed};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

/// A scheduled event. Large payloads are boxed, because thousands of events are queued.
pub(crate) enum SimEvent {
    /// A frame arrives. `mixed` is its hash for the trace, computed once for all recipients.
    Frame { from: ReplicaId, to: ReplicaId, frame: Arc<SharedFrame>, mixed: u64 },
    /// An event inside one replica's process. It is dropped if the process has restarted since.
    Local { at: ReplicaId, incarnation: u64, what: LocalEvent },
    /// A client's request arrives.
    Submit { to: ReplicaId, request: Box<Request> },
    /// A replica's answer arrives.
    Answer { client: usize, answer: Box<(Signed<Reply>, Bundle)> },
    /// A client wants to act.
    ClientWake { client: usize },
    /// A session's message arrives at a replica.
    FromSession { client: usize, to: ReplicaId, message: Box<ToReplica> },
    /// A replica's message arrives at a session.
    ToSession { client: usize, from: ReplicaId, message: Box<ToClient> },
    /// A session's timer fires.
    SessionWake { client: usize },
    /// A session's link to a replica came up or went down.
    SessionLink { client: usize, peer: ReplicaId, up: bool },
    /// A fault is injected or repaired.
    Fault(Box<Fault>),
}

/// An event inside one replica's process.
pub(crate) enum LocalEvent {
    /// The flush is done.
    Flushed,
    /// An event for the replica.
    Event(Box<Event>),
    /// A block is executed.
    Execute,
    /// An answer to a peer is looked up.
    Serve { to: ReplicaId, fetch: Box<Fetch> },
    /// A timer fires.
    Wake,
}

/// The number of key bits for the index into `waiting`. More events would not fit in memory.
const PLACE_BITS: u32 = 24;

/// The maximum length of the sorted list. Most seeds have fewer pending events.
const SOON_MAX: usize = 128;

/// A priority queue of events.
#[derive(Default)]
pub(crate) struct EventQueue {
    /// Each key packs the time, the insertion counter (which breaks ties) and the index into
    /// `waiting`. Keys are compared and moved constantly, so a single integer is much faster than a
    /// tuple.
    ///
    /// This list holds the earliest keys, sorted with the next one last. A short sorted list is
    /// faster than a heap. It is empty only if the whole queue is.
    soon: Vec<u128>,
    /// The keys of all later events.
    later: BinaryHeap<Reverse<u128>>,
    waiting: Vec<Option<SimEvent>>,
    /// The unused indexes of `waiting`.
    free: Vec<usize>,
    entered: u64,
}

const fn at_us(key: u128) -> u64 {
    (key >> 64) as u64
}

const fn place(key: u128) -> usize {
    key as usize & ((1 << PLACE_BITS) - 1)
}

impl EventQueue {
    pub(crate) fn add(&mut self, at_us: u64, sim_event: SimEvent) {
        let place = self.free.pop().unwrap_or_else(|| {
            self.waiting.push(None);
            self.waiting.len() - 1
        });
        assert!(place >> PLACE_BITS == 0, "too much will happen");
        self.waiting[place] = Some(sim_event);
        self.entered += 1;
        let order = self.entered << PLACE_BITS | place as u64;
        let key = u128::from(at_us) << 64 | u128::from(order);
        if self.later.peek().is_some_and(|Reverse(first)| *first < key) {
            return self.later.push(Reverse(key));
        }
        let behind = self.soon.partition_point(|other| *other > key);
        self.soon.insert(behind, key);
        if self.soon.len() > SOON_MAX {
            self.later.extend(self.soon.drain(..SOON_MAX / 2).map(Reverse));
        }
    }

    /// Refills the sorted list from the heap when it is empty.
    fn look_ahead(&mut self) {
        if self.soon.is_empty() {
            // Fill only half, to leave room for new events.
            let next = std::iter::from_fn(|| self.later.pop()).take(SOON_MAX / 2);
            self.soon.extend(next.map(|Reverse(key)| key));
            self.soon.reverse();
        }
    }

    /// Returns true if any event other than a replica's timer is pending.
    pub(crate) fn has_work(&self) -> bool {
        let is_timer =
            |sim_event: &SimEvent| matches!(sim_event, SimEvent::Local { what: LocalEvent::Wake, .. });
        !self.waiting.iter().flatten().all(is_timer)
    }

    /// Returns the time of the next event.
    pub(crate) fn next_at(&self) -> Option<u64> {
        self.soon.last().map(|key| at_us(*key))
    }

    /// Removes and returns the next event.
    pub(crate) fn pop(&mut self) -> Option<(u64, SimEvent)> {
        let key = self.soon.pop()?;
        self.look_ahead();
        self.free.push(place(key));
        self.waiting[place(key)].take().map(|sim_event| (at_us(key), sim_event))
    }

    /// Removes the events for which `keep` returns false.
    pub(crate) fn retain(&mut self, keep: impl Fn(&SimEvent) -> bool) {
        let waiting = &mut self.waiting;
        let free = &mut self.free;
        let mut stays = |key: u128| {
            let sim_event = &mut waiting[place(key)];
            let stays = sim_event.as_ref().is_some_and(&keep);
            if !stays {
                *sim_event = None;
                free.push(place(key));
            }
            stays
        };
        self.soon.retain(|key| stays(*key));
        self.later.retain(|Reverse(key)| stays(*key));
        self.look_ahead();
    }
}
