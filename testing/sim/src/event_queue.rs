//! The queue of future simulation events, ordered by time.

use crate::plan::Fault;
use outvote_replica::{Event, SharedFrame};
use outvote_types::client::{Bundle, ToClient, ToReplica};
use outvote_types::{Fetch, ReplicaId, Reply, Request, Signed};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

/// Something that will happen. What is large is boxed: thousands of these are moved about while
/// they wait.
pub(crate) enum SimEvent {
    /// A frame arrives. What stands for its bytes in the trace is worked out once for all who get
    /// it.
    Frame { from: ReplicaId, to: ReplicaId, frame: Arc<SharedFrame>, mixed: u64 },
    /// Something inside one replica's process; void if it restarted since.
    Local { at: ReplicaId, incarnation: u64, what: LocalEvent },
    /// A client's request arrives.
    Submit { to: ReplicaId, request: Box<Request> },
    /// A replica's answer arrives.
    Answer { client: usize, answer: Box<(Signed<Reply>, Bundle)> },
    /// A client wants to act.
    ClientWake { client: usize },
    /// What a session says arrives at a replica.
    FromSession { client: usize, to: ReplicaId, message: Box<ToReplica> },
    /// What a replica says arrives at a session.
    ToSession { client: usize, from: ReplicaId, message: Box<ToClient> },
    /// A session's timer rings.
    SessionWake { client: usize },
    /// A session's link to a replica came up or went down.
    SessionLink { client: usize, peer: ReplicaId, up: bool },
    /// Something goes wrong.
    Fault(Box<Fault>),
}

/// Something inside one replica's process.
pub(crate) enum LocalEvent {
    /// The flush is done.
    Flushed,
    /// An event for the replica.
    Event(Box<Event>),
    /// A block is executed.
    Execute,
    /// An answer to a peer is looked up.
    Serve { to: ReplicaId, fetch: Box<Fetch> },
    /// A timer rings.
    Wake,
}

/// Bits of a key that say where something waits; so many happenings at once would not fit into
/// memory.
const PLACE_BITS: u32 = 24;

/// So much stands in order at most. Most seeds have less under way.
const SOON_MAX: usize = 128;

/// All that will happen.
#[derive(Default)]
pub(crate) struct EventQueue {
    /// When; below that the how-manieth to be entered, for what was entered first happens first at
    /// equal times; and then its place in `waiting`. One number, for keys are compared again and
    /// again, and no processor can guess how two of them will compare; and nothing else, for they
    /// are moved as often.
    ///
    /// What happens soonest, in order, and the very next at the end: to take that costs nothing,
    /// and a short row makes room for another one sooner than a heap finds its next. It is empty
    /// only if nothing else waits.
    soon: Vec<u128>,
    /// Whatever happens after all that.
    later: BinaryHeap<Reverse<u128>>,
    waiting: Vec<Option<SimEvent>>,
    /// Places where nothing waits any more.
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
    pub(crate) fn add(&mut self, at_us: u64, happening: SimEvent) {
        let place = self.free.pop().unwrap_or_else(|| {
            self.waiting.push(None);
            self.waiting.len() - 1
        });
        assert!(place >> PLACE_BITS == 0, "too much will happen");
        self.waiting[place] = Some(happening);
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

    /// Puts the next ones in order, if there is none.
    fn look_ahead(&mut self) {
        if self.soon.is_empty() {
            // There is to be room for what comes in between.
            let next = std::iter::from_fn(|| self.later.pop()).take(SOON_MAX / 2);
            self.soon.extend(next.map(|Reverse(key)| key));
            self.soon.reverse();
        }
    }

    /// Whether anything will happen but replicas' timers.
    pub(crate) fn has_work(&self) -> bool {
        let is_timer =
            |happening: &SimEvent| matches!(happening, SimEvent::Local { what: LocalEvent::Wake, .. });
        !self.waiting.iter().flatten().all(is_timer)
    }

    /// When the next thing happens.
    pub(crate) fn next_at(&self) -> Option<u64> {
        self.soon.last().map(|key| at_us(*key))
    }

    /// The next thing to happen.
    pub(crate) fn pop(&mut self) -> Option<(u64, SimEvent)> {
        let key = self.soon.pop()?;
        self.look_ahead();
        self.free.push(place(key));
        self.waiting[place(key)].take().map(|happening| (at_us(key), happening))
    }

    /// Drops all others.
    pub(crate) fn retain(&mut self, keep: impl Fn(&SimEvent) -> bool) {
        let (waiting, free) = (&mut self.waiting, &mut self.free);
        let mut stays = |key: u128| {
            let happening = &mut waiting[place(key)];
            let stays = happening.as_ref().is_some_and(&keep);
            if !stays {
                *happening = None;
                free.push(place(key));
            }
            stays
        };
        self.soon.retain(|key| stays(*key));
        self.later.retain(|Reverse(key)| stays(*key));
        self.look_ahead();
    }
}
