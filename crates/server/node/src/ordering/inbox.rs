//! The core's input queues. Events from peers and from this node's own threads have priority.
//! Client requests are processed alongside them in small portions.

use super::frame_queue::FrameQueue;
use crate::process::BehaviourCallback;
use crate::serving::Orderer;
use outvote_replica::Event;
use outvote_transport::FramePermit;
use outvote_types::{ReplicaId, Request, Verified};
use std::collections::VecDeque;
use std::time::Instant;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

/// The maximum number of events per round. Most events carry frames, which are only moved to the
/// sender's fair queue. The limit is high enough that no peer can outpace it, so one peer's frames
/// never wait behind another's here (B3).
const EVENTS_PER_ROUND: usize = 4096;
/// The maximum number of client requests per round. Each costs the core several microseconds. An
/// unbounded round would delay votes, and replicas suspect the leader if a slot stays open too
/// long. Shorter rounds would split the requests that were verified together between two blocks.
const REQUESTS_PER_ROUND: usize = 128;

/// An input to the core thread.
pub(crate) enum CoreEvent {
    /// An event for the replica's state machine.
    Replica(Box<Event>),
    /// Frames from a peer. `hold` is released once they have been processed.
    Frames { peer: ReplicaId, frames: Vec<Vec<u8>>, hold: FramePermit },
    /// A peer connection opened or closed.
    Link { peer: ReplicaId, up: bool },
    /// Two processes with this member's keys were detected.
    Duplicate(ReplicaId),
    /// Another process with this replica's keys started earlier than this one.
    Younger { shown_by: ReplicaId, earlier_us: u64 },
    /// Switch to a lying behaviour, or back to `honest`. `answer` receives the result.
    Behave { behaviour: String, answer: BehaviourCallback },
    /// A graceful shutdown is about to begin. The channel is signalled once the replica has queued
    /// its shutdown notice.
    Leave(oneshot::Sender<()>),
    /// Exit the core thread.
    Stop,
}

impl CoreEvent {
    /// Wraps an event for the replica's state machine.
    pub(crate) fn replica(event: Event) -> Self {
        Self::Replica(Box::new(event))
    }
}

/// Verified client requests, with the queue budget that they hold until the last of them is
/// processed.
struct RequestChunk {
    requests: VecDeque<Verified<Request>>,
    held_since: Option<Instant>,
    room: Box<dyn Send>,
}

/// The sending end of the core's queues. The channels are unbounded, so senders limit the queued
/// bytes per peer and per client.
#[derive(Clone)]
pub(crate) struct CoreSender {
    events: UnboundedSender<CoreEvent>,
    portions: UnboundedSender<RequestChunk>,
}

impl CoreSender {
    /// Sends an event to the core. Returns false if the core has stopped.
    pub(crate) fn send(&self, event: CoreEvent) -> bool {
        self.events.send(event).is_ok()
    }
}

impl Orderer for CoreSender {
    /// The budget in `room` is released after the round that processes the last of the requests.
    fn submit(&self, requests: Vec<Verified<Request>>, held_since: Option<Instant>, room: Box<dyn Send>) {
        // Sending fails only if the core has stopped.
        let _ = self.portions.send(RequestChunk { requests: requests.into(), held_since, room });
    }

    fn behave(&self, behaviour: String, answer: BehaviourCallback) {
        // Sending fails only if the node is stopping.
        let _ = self.send(CoreEvent::Behave { behaviour, answer });
    }
}

/// The receiving end of the core's queues.
pub(crate) struct Inbox {
    events: UnboundedReceiver<CoreEvent>,
    portions: UnboundedReceiver<RequestChunk>,
    /// Peers' frames that have been received from `events` but not yet processed.
    pub(crate) frames: FrameQueue<FramePermit>,
    /// The remainder of a partly processed portion.
    current_chunk: Option<RequestChunk>,
}

/// The input for one round of the core's loop.
#[derive(Default)]
pub(crate) struct Round {
    pub(crate) events: Vec<CoreEvent>,
    pub(crate) requests: Vec<Verified<Request>>,
    /// P16: the requests that were held back, with the times of their arrival.
    pub(crate) held: Vec<(Instant, Verified<Request>)>,
    /// The budgets of the portions that this round completes.
    pub(crate) done: Vec<Box<dyn Send>>,
}

/// Creates the core's queues and returns both ends.
pub(crate) fn inbox() -> (CoreSender, Inbox) {
    let (events, receiver) = unbounded_channel();
    let (portions, asked) = unbounded_channel();
    let frames = FrameQueue::new();
    (
        CoreSender { events, portions },
        Inbox { events: receiver, portions: asked, frames, current_chunk: None },
    )
}

impl Inbox {
    /// Returns true if there is currently no input to process.
    pub(crate) fn is_empty(&self) -> bool {
        !self.is_busy() && self.events.is_empty() && self.portions.is_empty()
    }

    /// Returns true if input is left over from an earlier round.
    fn is_busy(&self) -> bool {
        self.current_chunk.is_some() || self.frames.has_turns()
    }

    /// Waits until there is work, and fills the empty `round` with the new input. Returns false if
    /// all senders have been dropped. This method is cancel safe.
    pub(crate) async fn fill(&mut self, round: &mut Round) -> bool {
        if !self.is_busy() {
            tokio::select! {
                biased;
                count = self.events.recv_many(&mut round.events, EVENTS_PER_ROUND) => if count == 0 { return false },
                Some(portion) = self.portions.recv() => self.current_chunk = Some(portion),
            }
        }
        while round.events.len() < EVENTS_PER_ROUND
            && let Ok(event) = self.events.try_recv()
        {
            round.events.push(event);
        }
        self.portion(round);
        true
    }

    fn portion(&mut self, round: &mut Round) {
        while round.requests.len() + round.held.len() < REQUESTS_PER_ROUND {
            let Some(mut portion) = self.current_chunk.take().or_else(|| self.portions.try_recv().ok())
            else {
                return;
            };
            let left = REQUESTS_PER_ROUND - round.requests.len() - round.held.len();
            let taken = portion.requests.drain(..left.min(portion.requests.len()));
            match portion.held_since {
                Some(since) => round.held.extend(taken.map(|request| (since, request))),
                None => round.requests.extend(taken),
            }
            if portion.requests.is_empty() {
                round.done.push(portion.room);
            } else {
                self.current_chunk = Some(portion);
            }
        }
    }
}
