//! The client's state machine, which runs many sessions over one set of connections.

use crate::fetch_receipt::ReceiptRequest;
use crate::jitter::Jitter;
use crate::links::Links;
use crate::next_nonce::NextNonce;
use crate::outcome_lookup::OutcomeLookup;
use crate::output::{Output, RequestId, SubmitError};
use crate::pending::ReplicaSet;
use crate::pool_reads::Reads;
use crate::query::Query;
use crate::round_trip::RoundTrip;
use crate::session_state::{SessionKey, SessionState};
use crate::subscriptions::watches;
use crate::timers::{Timer, Timers, after_ms};
use crate::transit::Transit;
use crate::tunables::ClientConfig;
use crate::verifier::{ReplyVerifier, SharedVerify};
use outvote_crypto::{CommitteeChain, Keyring};
use outvote_types::client::{MAX_REQUESTS_PER_MESSAGE, ToReplica};
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{
    BoundedVec, Committee, Instant, Nonce, Operation, PublicKey, QuorumError, ReplicaId, Request, Sequence,
    View,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Any number of sessions (signing keys) that share the connections to one committee.
///
/// Feed it events with [`Pool::on_link`], [`Pool::on_message`] and [`Pool::tick`]. After each
/// event, or after a few, call [`Pool::drain`] and carry out the outputs.
pub struct Pool {
    pub(crate) tunables: ClientConfig,
    pub(crate) verifier: ReplyVerifier,
    pub(crate) links: Links,
    pub(crate) sessions: BTreeMap<PublicKey, SessionState>,
    pub(crate) next_nonces: BTreeMap<PublicKey, NextNonce>,
    pub(crate) queries: BTreeMap<u64, Query>,
    pub(crate) reads: Reads,
    pub(crate) round_trip: RoundTrip,
    pub(crate) transit: Transit,
    /// R13, R16: the secret from which the salts of this pool's requests are derived.
    salt_seed: Option<[u8; 32]>,
    /// The replicas that the next [`Pool::drain`] asks for their lock, each with the ID of the
    /// latest query that needs it.
    pub(crate) lock_requests: BTreeMap<ReplicaId, u64>,
    /// For each replica, the highest ID with which its lock was requested, and the number of status
    /// statements still outstanding.
    pub(crate) locks_outstanding: BTreeMap<ReplicaId, (u64, u64)>,
    pub(crate) receipt_requests: BTreeMap<u64, ReceiptRequest>,
    /// The chain of committees to include in receipts. After the first epoch it is `None` until
    /// `set_committee_chain` supplies it.
    pub(crate) lineage: Option<CommitteeChain>,
    pub(crate) timers: Timers,
    pub(crate) jitter: Jitter,
    pub(crate) outputs: Vec<Output>,
    /// The requests queued for each replica, which the next [`Pool::drain`] sends together.
    pub(crate) requests: BTreeMap<ReplicaId, Vec<Request>>,
    /// Newly opened sessions whose results the pool has not subscribed to yet.
    pub(crate) unwatched: Vec<PublicKey>,
    /// Pending lookups of the outcomes of requests whose nonces have been used.
    pub(crate) outcome_lookups: BTreeMap<RequestId, OutcomeLookup>,
    /// When the latest request was started, or else when the first message arrived.
    pub(crate) active_at: Option<Instant>,
    /// P5: the shortest time from sending a request to its outcome.
    pub(crate) fastest_us: u64,
    /// The replicas that have answered "busy" since a request last got an outcome.
    pub(crate) busy_replicas: ReplicaSet,
    next_id: u64,
    seen: Sequence,
}

impl Pool {
    /// Creates a pool with no sessions and all connections down.
    ///
    /// # Errors
    /// Fails if the committee's size is not supported in its mode.
    pub fn new(
        committee: &Committee,
        verify: SharedVerify,
        tunables: ClientConfig,
    ) -> Result<Self, QuorumError> {
        let quorum = committee.quorum()?;
        let tunables = tunables.sane();
        let keyring = Arc::new(Keyring::new(committee.clone()));
        Ok(Self {
            tunables,
            verifier: ReplyVerifier::new(keyring, verify),
            links: Links::new(quorum, tunables.seed),
            sessions: BTreeMap::new(),
            next_nonces: BTreeMap::new(),
            queries: BTreeMap::new(),
            reads: Reads::default(),
            round_trip: RoundTrip::default(),
            transit: Transit::default(),
            salt_seed: None,
            lock_requests: BTreeMap::new(),
            locks_outstanding: BTreeMap::new(),
            receipt_requests: BTreeMap::new(),
            lineage: CommitteeChain::new(committee.clone()).ok(),
            timers: Timers::default(),
            jitter: Jitter::new(tunables.seed),
            outputs: Vec::new(),
            requests: BTreeMap::new(),
            unwatched: Vec::new(),
            outcome_lookups: BTreeMap::new(),
            active_at: None,
            fastest_us: u64::MAX,
            busy_replicas: ReplicaSet::default(),
            next_id: 0,
            seen: Sequence(0),
        })
    }

    /// P17: returns true if more replicas than could be lying have answered "busy" since a request
    /// last got an outcome.
    #[doc(hidden)]
    #[must_use]
    pub fn is_told_busy(&self) -> bool {
        self.busy_replicas.count() >= self.keyring().quorum().weak()
    }

    /// R13, R16: salts every request that this pool signs. It then differs from the requests of any
    /// other pool, and nobody can guess its ID. `seed` must be random and secret.
    pub const fn set_salt_seed(&mut self, seed: [u8; 32]) {
        self.salt_seed = Some(seed);
    }

    /// Opens a session for `signer` and returns its public key. `next` is the nonce of its next
    /// request, which is 1 for a new key. If `next` is `None`, the pool asks the replicas, and the
    /// session accepts submissions after [`Output::Ready`].
    ///
    /// If the session is already open, `next` tells it that all lower nonces have been used.
    pub fn open(&mut self, now: Instant, signer: SessionKey, next: Option<Nonce>) -> PublicKey {
        let key = signer.public_key();
        if let Some(state) = self.sessions.get_mut(&key) {
            // Ignore `next` until the replicas have responded, because other callers are still
            // waiting for `Ready`.
            if let Some(next) = next.filter(|_| state.is_ready()) {
                state.mark_used_below(next);
            }
            return key;
        }
        self.sessions.insert(key, SessionState::new(signer, next));
        if !self.is_one_reply_enough() {
            self.unwatched.push(key);
        }
        match next {
            Some(next) => self.outputs.push(Output::Ready { session: key, next }),
            None => self.request_next_nonce(now, key),
        }
        key
    }

    /// Closes a session and forgets its requests. Requests in flight may still be executed, but
    /// their outcomes are not reported.
    pub fn close(&mut self, session: &PublicKey) {
        if let Some(state) = self.sessions.remove(session) {
            for (nonce, pending) in &state.pending {
                self.timers.cancel(pending.timer_at, Timer::Request(*session, nonce.0));
            }
        }
        self.next_nonces.remove(session);
        self.outcome_lookups.retain(|request_id, _| request_id.session != *session);
        self.unwatched.retain(|key| key != session);
    }

    /// Returns the nonce of the session's next request. Authors need it to sign their operations in
    /// advance.
    #[must_use]
    pub fn next_nonce(&self, session: &PublicKey) -> Option<Nonce> {
        self.sessions.get(session)?.next_nonce()
    }

    /// Returns true if [`Pool::submit`] would currently accept a request for this session.
    #[must_use]
    pub fn has_room(&self, session: &PublicKey) -> bool {
        self.sessions.get(session).is_some_and(|state| state.room(self.tunables.in_flight).is_ok())
    }

    /// Returns true if the pool is actively sending or waiting for a request of this session. If
    /// not, do not wait for an [`Output`] about the session's undecided requests.
    #[must_use]
    pub fn is_active(&self, session: &PublicKey) -> bool {
        self.sessions.get(session).is_some_and(SessionState::is_active)
    }

    /// Signs `operations` as one request of `session` and sends it. Exactly one
    /// [`Output::Finished`] follows.
    ///
    /// # Errors
    /// See [`SubmitError`]. Nothing is sent if this fails.
    pub fn submit(
        &mut self,
        now: Instant,
        session: &PublicKey,
        operations: Vec<Operation>,
    ) -> Result<RequestId, SubmitError> {
        let state = self.sessions.get_mut(session).ok_or(SubmitError::UnknownSession)?;
        let domain = *self.verifier.keyring().client_domain();
        let request = state.sign(&domain, operations, self.tunables.in_flight, self.salt_seed.as_ref())?;
        let request_id = RequestId { session: *session, nonce: request.body.nonce };
        state.admit(request)?.is_reported_pending = false;
        self.launch(now, request_id);
        Ok(request_id)
    }

    /// Like [`Pool::submit`], for operations from different callers. If the request is executed,
    /// [`Output::BatchExecuted`] follows, even after the deadline. [`Output::Finished`] only
    /// reports that the request is pending or was rejected as a whole.
    ///
    /// # Errors
    /// See [`SubmitError`]. Nothing is sent if this fails.
    pub fn submit_batch(
        &mut self,
        now: Instant,
        session: &PublicKey,
        operations: Vec<Operation>,
    ) -> Result<RequestId, SubmitError> {
        let request_id = self.submit(now, session, operations)?;
        let pending =
            self.sessions.get_mut(session).and_then(|state| state.pending.get_mut(&request_id.nonce));
        if let Some(pending) = pending {
            pending.is_batch = true;
        }
        Ok(request_id)
    }

    /// Sends an already signed request, such as one signed elsewhere or saved before a restart.
    ///
    /// # Errors
    /// See [`SubmitError`]. Nothing is sent if this fails.
    pub fn submit_signed(&mut self, now: Instant, request: Request) -> Result<RequestId, SubmitError> {
        let request_id = RequestId { session: request.body.session, nonce: request.body.nonce };
        let state = self.sessions.get_mut(&request_id.session).ok_or(SubmitError::UnknownSession)?;
        state.admit(request)?.is_reported_pending = false;
        self.launch(now, request_id);
        Ok(request_id)
    }

    /// Retries a request whose deadline has passed. The retry uses the same bytes and nonce, so the
    /// request is never executed twice (R3).
    ///
    /// # Errors
    /// Returns [`SubmitError::UnknownTicket`] if the request's final outcome has already been
    /// reported, or if it was never submitted to this pool.
    pub fn retry(&mut self, now: Instant, request_id: RequestId) -> Result<(), SubmitError> {
        let state = self.sessions.get_mut(&request_id.session).ok_or(SubmitError::UnknownSession)?;
        if let Some(outcome) = state.take_late(request_id.nonce) {
            self.outputs.push(Output::Finished { request_id, outcome });
            return Ok(());
        }
        state.pending.get_mut(&request_id.nonce).ok_or(SubmitError::UnknownTicket)?.is_reported_pending =
            false;
        self.launch(now, request_id);
        Ok(())
    }

    /// Reports that the connection to `peer` came up or went down.
    pub fn on_link(&mut self, peer: ReplicaId, up: bool) {
        if !self.links.set(peer, up) {
            return;
        }
        if up {
            self.on_connected(peer);
        } else {
            self.requests.remove(&peer);
            self.forget_watch(peer);
            self.end_transits();
        }
        // Some requests may have gone only to the lost replica, or to too few replicas, so resend
        // now instead of waiting for the retransmission timer.
        if !up || self.links.reachable().len() <= self.verifier.keyring().quorum().weak() {
            self.resend_all();
        }
    }

    /// Handles expired timers. Call this at the time returned by `wake_at`.
    pub fn tick(&mut self, now: Instant) {
        while let Some(timer) = self.timers.pop_due(now) {
            match timer {
                Timer::Request(session, nonce) => {
                    self.on_request_timer(now, RequestId { session, nonce: Nonce(nonce) })
                }
                Timer::Busy(session, nonce, peer) => {
                    self.on_busy_timer(RequestId { session, nonce: Nonce(nonce) }, peer);
                }
                Timer::Queue(session) => self.on_queue_timer(now, session),
                Timer::NextNonce(session) => self.on_next_nonce_timer(now, session),
                Timer::Query(id) => self.on_query_timer(now, id),
                Timer::Receipt(id) => self.on_receipt_timer(now, id),
            }
        }
    }

    /// Returns the time at which [`Pool::tick`] should next be called.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.timers.next()
    }

    /// Returns the highest sequence number at which this pool has seen a request committed or a
    /// query answered.
    #[must_use]
    pub const fn seen(&self) -> Sequence {
        self.seen
    }

    /// Returns the highest view that `f + 1` replicas claim to have reached.
    #[must_use]
    pub fn view(&self) -> View {
        self.links.view()
    }

    /// Returns the committee and its signing domains.
    #[must_use]
    pub const fn keyring(&self) -> &Arc<Keyring> {
        self.verifier.keyring()
    }

    /// Takes the queued messages to send and events to report, in order. Requests submitted since
    /// the last call are batched into shared messages.
    #[must_use]
    pub fn drain(&mut self) -> Vec<Output> {
        self.ask_for_locks();
        self.send_reads();
        let mut outputs = Vec::with_capacity(self.outputs.len() + self.requests.len());
        let fresh = core::mem::take(&mut self.unwatched);
        if !fresh.is_empty() {
            for to in self.links.reachable() {
                outputs.extend(watches(to, &fresh));
            }
        }
        outputs.append(&mut self.outputs);
        let requests = core::mem::take(&mut self.requests);
        if !requests.is_empty() {
            self.links.turn();
        }
        for (to, requests) in requests {
            outputs.extend(self.subscribe_for_requests(to, &requests));
            submit(to, requests, &mut outputs);
        }
        outputs
    }

    /// Sends the current subscriptions and all unanswered lookups and queries to a replica that has
    /// just become reachable.
    fn on_connected(&mut self, peer: ReplicaId) {
        self.resubscribe(peer);
        let unanswered = self.next_nonces.iter().filter(|(_, lookup)| !lookup.has(peer)).map(|(key, _)| *key);
        let asks: Vec<ToReplica> = unanswered
            .map(ToReplica::Session)
            .chain(
                self.receipt_requests
                    .values()
                    .filter(|receipt_request| !receipt_request.has(peer))
                    .map(|receipt_request| receipt_request.ask.clone()),
            )
            .collect();
        self.outputs.extend(asks.into_iter().map(|message| Output::Send { to: peer, message }));
        let open: Vec<u64> =
            self.queries.iter().filter(|(_, query)| !query.has(peer)).map(|(id, _)| *id).collect();
        for id in open {
            self.send_query(peer, id);
        }
    }

    pub(crate) fn request_next_nonce(&mut self, now: Instant, session: PublicKey) {
        let grace = after_ms(now, self.tunables.standing_grace_ms);
        let again = after_ms(now, self.tunables.retransmit_ms);
        self.timers.set(grace, Timer::NextNonce(session));
        self.timers.set(again, Timer::NextNonce(session));
        self.next_nonces.insert(session, NextNonce::new(now, grace, again));
        for to in self.links.reachable() {
            self.outputs.push(Output::Send { to, message: ToReplica::Session(session) });
        }
    }

    /// R4: returns how long to wait for an outcome, given the replicas' current view timeout.
    pub(crate) fn deadline_ms(&self) -> u64 {
        self.tunables.deadline_for(self.links.view_timeout_ms())
    }

    /// Raises the sequence number returned by `seen`. `f + 1` replicas must have confirmed
    /// `sequence`.
    pub fn record_seen(&mut self, sequence: Sequence) {
        self.seen = self.seen.max(sequence);
    }

    /// Returns a message ID that the pool will not use for anything else.
    pub const fn fresh_id(&mut self) -> u64 {
        self.next_id += 1;
        self.next_id
    }
}

/// Splits `requests` into `Submit` messages that respect the count and size limits.
fn submit(to: ReplicaId, requests: Vec<Request>, outputs: &mut Vec<Output>) {
    let mut send = |part: Vec<Request>| {
        outputs.push(Output::Send { to, message: ToReplica::Submit(BoundedVec::truncated(part)) });
    };
    let mut part = Vec::new();
    let mut bytes = 0;
    for request in requests {
        let size = request.encoded_bytes();
        if part.len() >= MAX_REQUESTS_PER_MESSAGE
            || (bytes + size > MAX_MESSAGE_BYTES / 4 && !part.is_empty())
        {
            send(core::mem::take(&mut part));
            bytes = 0;
        }
        bytes += size;
        part.push(request);
    }
    if !part.is_empty() {
        send(part);
    }
}
