//! The state of one session: its key, its nonce counter and its requests in flight.

use crate::congestion_window::CongestionWindow;
use crate::output::{Outcome, SubmitError};
use crate::pending::{Pending, ReplicaSet};
use crate::timers::after_ms;
use outvote_crypto::{Sign, sign_nested_request, sign_request};
use outvote_types::disk_budget::has_query;
use outvote_types::limits::{MAX_REQUEST_BYTES, NONCE_WINDOW};
use outvote_types::{
    BoundedVec, Digest, Domain, Instant, Nonce, Operation, PublicKey, Request, RequestBody, SALT_BYTES,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// M17: the fewest operations for which the nested form is used. It costs about 20 SHA-256
/// compressions per request, and saves about four per operation.
const NESTED_OPERATIONS_MIN: usize = 16;

/// Maximum number of outcomes that arrived after their deadline and are kept until the caller
/// retries.
const MAX_LATE_OUTCOMES: usize = 64;

/// Maximum number of a session's requests that are retransmitted at the same time. Requests are
/// executed in order, so resending later ones gains nothing. Resending all of them whenever
/// replicas are slow would also keep the replicas slow.
const MAX_CONCURRENT_RETRANSMISSIONS: usize = 8;

/// The signer of a session: a key pair, or another implementation of [`Sign`] such as the
/// simulator's.
pub type SessionKey = Arc<dyn Sign + Send + Sync>;

pub(crate) struct SessionState {
    key: PublicKey,
    signer: SessionKey,
    /// The nonce of the next new request, or `None` until the replicas have reported it.
    next: Option<Nonce>,
    /// Nonces below `next` that are still unused, because their requests were invalid or the caller
    /// skipped them.
    free: BTreeSet<Nonce>,
    /// All nonces below this one have been used. An undecided request with such a nonce has either
    /// been executed or never will be (E2), although too few replicas may still know its result.
    /// Later requests need not wait for it.
    used_below: Nonce,
    /// Like `used_below`, but based only on the replicas' responses and not on what the caller
    /// claimed.
    reported_next: Nonce,
    /// The requests without an outcome, including those whose deadline has passed.
    pub(crate) pending: BTreeMap<Nonce, Pending>,
    late: BTreeMap<Nonce, Outcome>,
    window: CongestionWindow,
    /// P5: the nonce and the time of the latest outcome that arrived during congestion.
    advanced: Option<(Nonce, Instant)>,
    pub(crate) has_queue_timer: bool,
    /// In crash-tolerant mode, the replicas from which the pool has subscribed to this session's
    /// results.
    pub(crate) watched_by: ReplicaSet,
}

impl SessionState {
    pub(crate) fn new(signer: SessionKey, next: Option<Nonce>) -> Self {
        let key = signer.public_key();
        Self {
            key,
            signer,
            next,
            free: BTreeSet::new(),
            used_below: Nonce::default(),
            reported_next: Nonce::default(),
            pending: BTreeMap::new(),
            late: BTreeMap::new(),
            window: CongestionWindow::default(),
            advanced: None,
            has_queue_timer: false,
            watched_by: ReplicaSet::default(),
        }
    }

    pub(crate) const fn is_ready(&self) -> bool {
        self.next.is_some()
    }

    /// Records that all nonces below `next` have been used.
    pub(crate) fn mark_used_below(&mut self, next: Nonce) {
        self.next = self.next.max(Some(next));
        self.free = self.free.split_off(&next);
        self.used_below = self.used_below.max(next);
    }

    /// Like `mark_used_below`, for a nonce that the replicas themselves have reported.
    pub(crate) fn on_reported_next_nonce(&mut self, now: Instant, next: Nonce) {
        self.mark_used_below(next);
        self.reported_next = self.reported_next.max(next);
        for (_, pending) in self.pending.range_mut(..next) {
            pending.nonce_used_at = pending.nonce_used_at.min(now);
        }
    }

    /// Returns true if the replicas have reported that this nonce has been used.
    pub(crate) fn is_nonce_used(&self, nonce: Nonce) -> bool {
        nonce < self.reported_next
    }

    /// Returns the undecided requests that block later ones, because their nonces are not known to
    /// be used.
    fn open(&self) -> impl Iterator<Item = (Nonce, &Pending)> {
        self.pending.range(self.used_below..).map(|(nonce, pending)| (*nonce, pending))
    }

    /// Returns the nonce for the next new request, reusing a free nonce if there is one.
    pub(crate) fn next_nonce(&self) -> Option<Nonce> {
        self.free.first().copied().or(self.next)
    }

    pub(crate) fn room(&self, in_flight: u64) -> Result<Nonce, SubmitError> {
        let nonce = self.next_nonce().ok_or(SubmitError::NotReady)?;
        let lowest = self.open().next().map_or(nonce, |(lowest, _)| lowest);
        let is_many = |count: usize| u64::try_from(count).unwrap_or(u64::MAX) >= in_flight;
        // Check the cheap length first, so that the requests are only counted when the window might
        // be full.
        let is_full = is_many(self.pending.len()) && is_many(self.open().count());
        if is_full || nonce.since(lowest) >= NONCE_WINDOW {
            return Err(SubmitError::WindowFull);
        }
        Ok(nonce)
    }

    /// Signs `operations` as a request with the next nonce.
    pub(crate) fn sign(
        &self,
        domain: &Domain,
        operations: Vec<Operation>,
        in_flight: u64,
        salt_seed: Option<&[u8; 32]>,
    ) -> Result<Request, SubmitError> {
        let nonce = self.room(in_flight)?;
        if operations.is_empty() {
            return Err(SubmitError::Empty);
        }
        let operations = BoundedVec::new(operations).ok_or(SubmitError::TooLarge)?;
        let salt = salt_seed.map(|seed| self.salt(seed, nonce));
        let body = RequestBody { session: self.key, nonce, salt, operations };
        let sign =
            if body.operations.len() >= NESTED_OPERATIONS_MIN { sign_nested_request } else { sign_request };
        Ok(sign(&*self.signer, domain, body))
    }

    /// R16: each request has its own salt, so a request that is shown to somebody exposes no other.
    fn salt(&self, seed: &[u8; 32], nonce: Nonce) -> [u8; SALT_BYTES] {
        let digest = Digest::of_parts(&[seed, &self.key.0, &nonce.0.to_le_bytes()]);
        std::array::from_fn(|index| digest.0[index])
    }

    /// Adds a signed request to the session's requests in flight.
    pub(crate) fn admit(&mut self, request: Request) -> Result<&mut Pending, SubmitError> {
        // Check the size even of requests signed elsewhere, because an oversized message would
        // break the connection every time that it is sent.
        if request.encoded_bytes() > MAX_REQUEST_BYTES {
            return Err(SubmitError::TooLarge);
        }
        // R14: replicas would leave the request pending, and all later ones behind it.
        if has_query(&request) {
            return Err(SubmitError::OrderedQuery);
        }
        let nonce = request.body.nonce;
        let digest = request.digest();
        if self.pending.get(&nonce).is_some_and(|held| held.digest != digest) {
            return Err(SubmitError::NonceTaken);
        }
        if let Some(next) = self.next {
            if nonce.since(next) >= NONCE_WINDOW {
                return Err(SubmitError::WindowFull);
            }
            // Nonces that the caller skipped remain available, and must be used before this request
            // can be executed.
            self.free.extend((next.0..nonce.0).map(Nonce));
        }
        self.next = Some(self.next.unwrap_or(nonce).max(nonce.next()));
        self.free.remove(&nonce);
        self.late.remove(&nonce);
        Ok(self.pending.entry(nonce).or_insert_with(|| Pending::new(request, digest)))
    }

    /// Returns true if the session has a request that is not parked.
    pub(crate) fn is_active(&self) -> bool {
        self.pending.values().any(|pending| !pending.parked)
    }

    /// Returns true if a request is waiting for its first transmission.
    pub(crate) fn has_queued(&self) -> bool {
        self.pending.values().rev().any(|pending| !pending.is_sent && !pending.parked)
    }

    /// Returns the nonces of the parked requests that block the request `before`, earliest first.
    pub(crate) fn parked_before(&self, before: Nonce) -> Vec<Nonce> {
        let earlier = self.open().take_while(|(nonce, _)| *nonce < before);
        earlier.filter(|(_, pending)| pending.parked).map(|(nonce, _)| nonce).collect()
    }

    /// Returns true if the earliest blocking request has already timed out and been reported as
    /// pending.
    pub(crate) fn is_blocked(&self) -> bool {
        self.open().next().is_some_and(|(_, pending)| pending.is_reported_pending)
    }

    /// Returns the latest deadline among the later requests that depend on `nonce` and that a
    /// caller is still waiting for, or `None` if there are none.
    pub(crate) fn needed_until(&self, nonce: Nonce, deadline_ms: u64) -> Option<Instant> {
        if nonce < self.used_below {
            return None;
        }
        let later = self.open().filter(|(later, pending)| *later > nonce && !pending.is_reported_pending);
        // R4: the view timeout, and with it the deadline, may have grown since the request was
        // submitted.
        later.map(|(_, pending)| pending.deadline.max(after_ms(pending.launched, deadline_ms))).max()
    }

    /// Returns the earlier requests that are not parked and that `nonce` must wait for. If `nonce`
    /// itself has already been used, returns all earlier requests that are not parked.
    fn waiting_before(&self, nonce: Nonce) -> impl Iterator<Item = &Pending> {
        let first = if nonce < self.used_below { Nonce::default() } else { self.used_below };
        self.pending.range(first..nonce).map(|(_, pending)| pending).filter(|pending| !pending.parked)
    }

    /// Returns true if the request may be sent now, and otherwise marks it as deferred. A first
    /// transmission must fit in the congestion window, and a retransmission must also be among the
    /// session's earliest requests.
    pub(crate) fn may_send(&mut self, nonce: Nonce) -> bool {
        let room = self.window.get();
        // Stop counting at the window size, because the exact number beyond that does not matter.
        let before = self.waiting_before(nonce).take(room).count();
        let Some(pending) = self.pending.get_mut(&nonce) else { return false };
        let may = before < if pending.is_sent { room.min(MAX_CONCURRENT_RETRANSMISSIONS) } else { room };
        pending.is_deferred = !may;
        pending.is_sent = pending.is_sent || may;
        may
    }

    /// Returns true if no earlier request of the session is ahead of this one.
    pub(crate) fn is_first(&self, nonce: Nonce) -> bool {
        self.waiting_before(nonce).next().is_none()
    }

    /// Returns the deferred requests that may be sent now, each with a flag that is true for a
    /// first transmission.
    pub(crate) fn take_deferred(&mut self) -> Vec<(Nonce, bool)> {
        let room = self.window.get();
        let is_waiting = |(_, pending): &(&Nonce, &Pending)| !pending.parked;
        let passed = self.pending.range(..self.used_below).filter(is_waiting).take(room);
        let open = self.pending.range(self.used_below..).filter(is_waiting).take(room);
        let is_deferred = passed.chain(open).filter(|(_, pending)| pending.is_deferred);
        let due: Vec<(Nonce, bool)> =
            is_deferred.map(|(nonce, pending)| (*nonce, !pending.is_sent)).collect();
        due.into_iter().filter(|(nonce, _)| self.may_send(*nonce)).collect()
    }

    /// Returns the number of undecided requests that have been sent, up to the window's size.
    fn sent_count(&self) -> usize {
        self.pending.values().filter(|pending| pending.is_sent).take(self.window.get()).count()
    }

    /// Shrinks the congestion window because `f + 1` replicas were too busy for one of this
    /// session's requests.
    pub(crate) fn on_full(&mut self, now: Instant) {
        self.window.on_rejection(now, self.sent_count());
    }

    /// Updates the congestion window for the outcome of a request. `is_congested` is true if the
    /// replicas reported congestion.
    pub(crate) fn on_outcome(
        &mut self,
        now: Instant,
        decided: &Pending,
        is_congested: bool,
        fastest_us: u64,
    ) {
        if is_congested {
            self.advanced = Some((decided.request.body.nonce, now));
            // Add one for the request that has just finished.
            self.window.on_congestion(now, decided.sent_at, self.sent_count() + 1, fastest_us);
        } else {
            self.window.grow(now);
        }
    }

    /// P5: returns when this request last moved up in the queue of a congested cluster.
    pub(crate) fn advanced_at(&self, nonce: Nonce) -> Option<Instant> {
        self.advanced.filter(|(earlier, _)| *earlier < nonce).map(|(_, at)| at)
    }

    /// Makes a nonce available again after its request failed without using it.
    pub(crate) fn release(&mut self, nonce: Nonce) {
        // Never reuse nonce 0, which is always rejected, or a nonce that another program has used
        // in the meantime.
        if nonce >= self.used_below.max(Nonce(1)) {
            self.free.insert(nonce);
        }
    }

    /// Stores an outcome that arrived while no caller was waiting for it.
    pub(crate) fn store_late(&mut self, nonce: Nonce, outcome: Outcome) {
        if self.late.len() >= MAX_LATE_OUTCOMES {
            self.late.pop_first();
        }
        self.late.insert(nonce, outcome);
    }

    pub(crate) fn take_late(&mut self, nonce: Nonce) -> Option<Outcome> {
        self.late.remove(&nonce)
    }
}
