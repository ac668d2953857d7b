//! Per-session state: a client's pending and recently committed requests.

use crate::requests::nonce_map::NonceMap;
use crate::requests::pool::Source;
use crate::requests::round_robin::RoundRobin;
use outvote_types::{Digest, Instant, Nonce, PublicKey, Request, Sequence};

/// The result of offering a request to the pool.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    /// The request was added.
    Added,
    /// The request is already pending or committed.
    Known,
    /// The pool has no room for the request.
    Full,
}

/// A pending request.
#[derive(Debug)]
pub(crate) struct PendingRequest {
    pub(crate) request: Request,
    pub(crate) bytes: usize,
    pub(crate) operations: usize,
    pub(crate) source: Source,
    /// When the request first arrived.
    pub(crate) since: Instant,
    /// Whether the request is in a block of this view that this replica proposed or voted for.
    pub(crate) is_proposed: bool,
}

impl PendingRequest {
    /// Creates an unproposed request.
    pub(crate) fn new(request: Request, source: Source, since: Instant) -> Self {
        let bytes = request.encoded_bytes();
        let operations = request.body.operations.len();
        Self { request, bytes, operations, source, since, is_proposed: false }
    }

    /// Returns true if no peer relayed the request, so that this replica must ensure that it is
    /// ordered.
    pub(crate) const fn is_ours(&self) -> bool {
        !matches!(self.source, Source::Peer(_))
    }
}

/// A recently committed request.
#[derive(Debug)]
pub(crate) struct CommittedRequest {
    pub(crate) digest: Digest,
    pub(crate) at: Sequence,
    /// Whether a peer has committed this block but forgotten the request, so that it may be
    /// proposed again.
    pub(crate) is_missed: bool,
}

/// The pool's state for one client session.
#[derive(Debug, Default)]
pub(crate) struct Session {
    pub(crate) waiting: NonceMap<PendingRequest>,
    /// The number of pending requests that came directly from the client.
    pub(crate) own: usize,
    /// The source and nonce of the lowest unproposed request, which determine the session's queue.
    pub(crate) ready: Option<(Source, Nonce)>,
    /// The lowest unproposed nonce that no peer relayed, which is the next to relay (P2).
    pub(crate) ours: Option<Nonce>,
    /// Recently committed requests, to avoid proposing them again. This is only an optimisation,
    /// because the executor decides what is executed.
    pub(crate) ordered: NonceMap<CommittedRequest>,
    /// Whether the session is in the pool's `remembered` queue, even if `ordered` is empty again.
    pub(crate) is_remembered: bool,
}

impl Session {
    /// Returns true if a request with this nonce is pending, or if this exact request is committed.
    /// A different request with a used nonce is ordered anyway, so that the executor can answer
    /// "nonce reused".
    pub(crate) fn knows(&self, request: &Request) -> bool {
        let nonce = request.body.nonce;
        // Hash the request only if its nonce was committed, because most requests are new.
        let ordered = self.ordered.get(nonce).filter(|ordered| !ordered.is_missed);
        self.waiting.get(nonce).is_some() || ordered.is_some_and(|held| held.digest == request.digest())
    }

    pub(crate) fn is_blank(&self) -> bool {
        self.waiting.is_empty() && !self.is_remembered
    }

    /// Moves the session to the queue of its lowest unproposed request. Returns the next nonce to
    /// relay, if that has changed.
    pub(crate) fn reschedule(&mut self, key: &PublicKey, turns: &mut RoundRobin) -> Option<Nonce> {
        let mut free = self.waiting.iter().filter(|(_, waiting)| !waiting.is_proposed);
        let lowest = free.next();
        let ready = lowest.map(|(nonce, waiting)| (waiting.source, nonce));
        // V2: skip requests that peers relayed. One with a lower nonce, perhaps executed long ago,
        // must not hide a request that this replica's own client is waiting for.
        let ours = lowest.into_iter().chain(free).find(|(_, waiting)| waiting.is_ours());
        let ours = ours.map(|(nonce, _)| nonce);
        let before = core::mem::replace(&mut self.ready, ready);
        turns.change(key, before.map(|(source, _)| source), ready.map(|(source, _)| source));
        let before = core::mem::replace(&mut self.ours, ours);
        ours.filter(|_| ours != before)
    }
}
