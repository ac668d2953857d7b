//! The driver: the single task that owns the session pool and connects it to callers and sockets.

use crate::batching::Batches;
use crate::busy_warning::{BUSY_REASON, BusyWarning};
use crate::callers::Features;
use crate::client::ConnectionState;
use crate::command::{Blocks, Command, Responder, Work};
use crate::discovery::CommitteeDiscovery;
use crate::driver_watches::WatchSlot;
use crate::error::ClientError;
use crate::heartbeat::{Liveness, Progress};
use crate::latest_committee::LatestCommittee;
use crate::link::LinkEvent;
use crate::reachability::Reachability;
use crate::send_queue::SendQueue;
use crate::submission::SubmitResult;
use crate::waiting_submissions::WaitingSubmissions;
use outvote_crypto::Verifier;
use outvote_session::{
    BlockSubscriber, Outcome, Output, Pool, QueryId, QueryResponse, Receipt, ReceiptId, RequestId,
    SessionKey, SubmitError,
};
use outvote_transport::VersionMismatch;
use outvote_types::{Instant, PublicKey, ReplicaId, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::{mpsc, watch};

/// The maximum number of commands, and of events, handled per iteration. Batching them lets
/// concurrent requests share a message.
const MAX_INPUTS_PER_ITERATION: usize = 256;
/// The number of requests in flight at which the driver starts to delay sending in order to batch.
const COALESCE_THRESHOLD: usize = 64;
/// The minimum interval between sends while at least `COALESCE_THRESHOLD` requests are in flight.
/// Receiving a single request costs a replica more than executing it, and verifying its signature
/// alone costs twice as much as in a batch. At this load, latency is several times this interval
/// anyway. Windows has no pause, because its timers would stretch it to 16 ms.
const COALESCE_INTERVAL: Duration = Duration::from_millis(if cfg!(windows) { 0 } else { 2 });
/// The maximum time that the driver sleeps when no timer is due.
const MAX_SLEEP: Duration = Duration::from_secs(3600);

/// The driver's state for the connection to one replica.
#[derive(Default)]
pub(crate) struct LinkSlot {
    pub(crate) queue: Option<SendQueue>,
    /// The duration of the first connection's handshake, or zero if that failed.
    pub(crate) handshake: Duration,
    pub(crate) last_error: Option<String>,
    pub(crate) version_mismatch: Option<VersionMismatch>,
    /// True if a `Watch` message, which subscribes to sessions' results, was dropped because the
    /// send queue was full.
    pub(crate) is_watch_lost: bool,
    pub(crate) features: Features,
    pub(crate) liveness: Liveness,
    pub(crate) progress: Progress,
    /// The keys that this connection has proven.
    pub(crate) proven: BTreeSet<PublicKey>,
}

pub(crate) struct Driver {
    pub(crate) pool: Pool,
    pub(crate) discovery: CommitteeDiscovery,
    pub(crate) started: tokio::time::Instant,
    pub(crate) links: Vec<LinkSlot>,
    waiting: BTreeMap<PublicKey, WaitingSubmissions>,
    pub(crate) batches: Batches,
    pub(crate) opening: BTreeMap<PublicKey, Vec<Responder<()>>>,
    pub(crate) outcome_waiters: BTreeMap<RequestId, Vec<Responder<SubmitResult>>>,
    /// The time after which each expiring request must no longer be sent.
    pub(crate) expiries: BTreeMap<RequestId, SystemTime>,
    pub(crate) query_waiters: BTreeMap<QueryId, Responder<QueryResponse>>,
    pub(crate) receipts: BTreeMap<ReceiptId, Responder<Receipt>>,
    pub(crate) reports: BTreeMap<u64, (ReplicaId, Responder<String>)>,
    pub(crate) subscribers: BTreeMap<u64, (BlockSubscriber, Blocks)>,
    pub(crate) watches: BTreeMap<u64, WatchSlot>,
    pub(crate) last_heartbeat: Instant,
    /// Whether the time to respond to the last heartbeat is still running.
    pub(crate) is_heartbeat_open: bool,
    pub(crate) reachability: watch::Sender<Reachability>,
    /// The keys that this client can prove.
    pub(crate) signers: BTreeMap<PublicKey, SessionKey>,
    busy_warning: BusyWarning,
    next_id: u64,
}

impl Driver {
    pub(crate) fn new(pool: Pool, discovery: CommitteeDiscovery, batches: Batches) -> Self {
        let links =
            discovery.committees.latest().committee.members.iter().map(|_| LinkSlot::default()).collect();
        Self {
            pool,
            discovery,
            started: tokio::time::Instant::now(),
            links,
            waiting: BTreeMap::new(),
            batches,
            opening: BTreeMap::new(),
            outcome_waiters: BTreeMap::new(),
            expiries: BTreeMap::new(),
            query_waiters: BTreeMap::new(),
            receipts: BTreeMap::new(),
            reports: BTreeMap::new(),
            subscribers: BTreeMap::new(),
            watches: BTreeMap::new(),
            last_heartbeat: Instant(0),
            is_heartbeat_open: false,
            reachability: watch::Sender::default(),
            signers: BTreeMap::new(),
            busy_warning: BusyWarning::default(),
            next_id: 0,
        }
    }

    /// Runs the event loop until the last `Client` handle is dropped.
    pub(crate) async fn run(
        mut self,
        mut commands: mpsc::UnboundedReceiver<Command>,
        mut events: mpsc::Receiver<LinkEvent>,
        mut discoveries: mpsc::Receiver<LatestCommittee>,
    ) {
        let mut new_commands = Vec::with_capacity(MAX_INPUTS_PER_ITERATION);
        let mut new_events = Vec::with_capacity(MAX_INPUTS_PER_ITERATION);
        let mut timer = pin!(tokio::time::sleep(MAX_SLEEP));
        let mut pause_until = self.started;
        loop {
            // Leave commands in their channel for a moment, to batch requests. Replies never wait.
            let is_paused =
                self.outcome_waiters.len() >= COALESCE_THRESHOLD && tokio::time::Instant::now() < pause_until;
            let due = if is_paused { self.wake_at().min(pause_until) } else { self.wake_at() };
            // Reset the timer only if it has fired or must fire earlier. An occasional spurious
            // wakeup is cheaper than a reset per request, which can wake the timer thread.
            if due < timer.deadline() || timer.is_elapsed() {
                timer.as_mut().reset(due);
            }
            tokio::select! {
                count = commands.recv_many(&mut new_commands, MAX_INPUTS_PER_ITERATION), if !is_paused => {
                    if count == 0 {
                        return;
                    }
                }
                _ = events.recv_many(&mut new_events, MAX_INPUTS_PER_ITERATION) => {}
                Some(latest) = discoveries.recv() => self.on_latest(self.now(), latest, &mut events),
                () = timer.as_mut() => {}
            }
            if !new_commands.is_empty() {
                // Callers that received results together usually submit their next requests
                // together. Yield so that they can do so, and their requests can share one message.
                tokio::task::yield_now().await;
            }
            // Drain both channels, whichever ended the wait, so that their work shares messages.
            while !is_paused
                && new_commands.len() < MAX_INPUTS_PER_ITERATION
                && let Ok(command) = commands.try_recv()
            {
                new_commands.push(command);
            }
            while new_events.len() < MAX_INPUTS_PER_ITERATION
                && let Ok(event) = events.try_recv()
            {
                new_events.push(event);
            }
            // The command channel is unbounded, so a backlog must not cause a pause.
            if (1..MAX_INPUTS_PER_ITERATION).contains(&new_commands.len()) {
                pause_until = tokio::time::Instant::now() + COALESCE_INTERVAL;
            }
            let now = self.now();
            self.discovery.on_iteration(now, self.is_waiting());
            for command in new_commands.drain(..) {
                self.on_command(now, command);
            }
            // Withdraw expired requests before a reconnection or a timer can resend them.
            self.expire();
            for event in new_events.drain(..) {
                self.on_event(now, event);
            }
            self.pool.tick(now);
            self.try_send_heartbeats(now);
            for (subscriber, _) in self.subscribers.values_mut() {
                subscriber.tick(now);
            }
            self.process_outputs(now);
            self.try_warn_of_busy(now);
        }
    }

    fn try_warn_of_busy(&mut self, now: Instant) {
        if self.busy_warning.observe(now, self.is_waiting() && self.pool.is_told_busy()) {
            tracing::warn!("a request is still pending: {BUSY_REASON}");
        }
    }

    fn is_waiting(&self) -> bool {
        !(self.outcome_waiters.is_empty()
            && self.batches.is_idle()
            && self.opening.is_empty()
            && self.query_waiters.is_empty()
            && self.receipts.is_empty())
    }

    fn now(&self) -> Instant {
        Instant(u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// Returns the time of the next timer, at most `MAX_SLEEP` from now.
    fn wake_at(&self) -> tokio::time::Instant {
        let subscribers = self.subscribers.values().filter_map(|(subscriber, _)| subscriber.wake_at());
        let due = self.pool.wake_at().into_iter().chain(subscribers).chain(self.heartbeats_due_at()).min();
        let latest = tokio::time::Instant::now() + MAX_SLEEP;
        due.map_or(latest, |at| latest.min(self.started + Duration::from_micros(at.0)))
    }

    fn on_command(&mut self, now: Instant, command: Command) {
        match command {
            Command::Open { signer, next, responder } => {
                self.signers.entry(signer.public_key()).or_insert_with(|| Arc::clone(&signer));
                let session = self.pool.open(now, signer, next);
                if self.pool.next_nonce(&session).is_some() {
                    respond(responder, Ok(()));
                } else {
                    self.opening.entry(session).or_default().push(responder);
                }
            }
            Command::Close { session } => {
                self.pool.close(&session);
                self.signers.remove(&session);
                self.batches.close(&session);
                self.opening.remove(&session);
                self.waiting.remove(&session);
                self.outcome_waiters.retain(|request_id, _| request_id.session != session);
            }
            Command::NextNonce { session, responder } => {
                let next = self.pool.next_nonce(&session).ok_or(SubmitError::NotReady);
                respond(responder, next.map_err(Into::into));
            }
            Command::Submit { session, work, responder } => self.on_submit(now, session, work, responder),
            // The commands stay in their queue until the session is ready.
            Command::CommandsQueued { session } if self.opening.contains_key(&session) => {}
            Command::CommandsQueued { session } => self.batches.on_queued(session),
            Command::Retry { request_id, responder } => match self.pool.retry(now, request_id) {
                Ok(()) => {
                    self.pool.check_nonce_used(now, request_id);
                    self.outcome_waiters.entry(request_id).or_default().push(responder);
                }
                Err(error) => respond(responder, Err(error.into())),
            },
            Command::Query { query: bytes, min_sequence, responder } => {
                let min_sequence = min_sequence.unwrap_or(self.pool.seen());
                let query = self.pool.query(now, bytes, min_sequence);
                self.await_response(query, responder);
            }
            Command::QueryLatest { query: bytes, is_eager, responder } => {
                let ask = if is_eager { Pool::query_latest_eagerly } else { Pool::query_latest };
                let query = ask(&mut self.pool, now, bytes);
                self.await_response(query, responder);
            }
            Command::Read { query: bytes, is_latest, responder } => {
                let read = if is_latest { Pool::read_latest } else { Pool::read };
                let query = read(&mut self.pool, now, bytes);
                self.await_response(query, responder);
            }
            Command::Receipt { request_id, index, payloads, responder } => {
                let receipt = self.pool.receipt(now, request_id, index);
                self.pool.set_receipt_payloads(receipt, payloads);
                self.receipts.insert(receipt, responder);
            }
            Command::ReceiptAt { sequence, position, payloads, responder } => {
                let receipt = self.pool.receipt_at(now, sequence, position);
                self.pool.set_receipt_payloads(receipt, payloads);
                self.receipts.insert(receipt, responder);
            }
            Command::Watch(id, command) => self.on_watch_command(now, id, command),
            Command::AddSigner(signer) => drop(self.signers.insert(signer.public_key(), signer)),
            Command::Present(request) => self.present(&request),
            Command::Follow { from, blocks, responder } => self.on_follow(now, from, blocks, responder),
            Command::Consumed { follow, upto } => {
                if let Some((subscriber, _)) = self.subscribers.get_mut(&follow) {
                    subscriber.consumed(now, upto);
                }
            }
            Command::Unfollow { follow } => drop(self.subscribers.remove(&follow)),
            Command::Inspect { replica, what, responder } => self.inspect(replica, what, responder),
            Command::Behave { replica, behaviour, responder } => self.behave(replica, &behaviour, responder),
            Command::IsToldBusy { responder } => respond(responder, Ok(self.pool.is_told_busy())),
            Command::IsStalled { responder } => respond(responder, Ok(self.discovery.is_stalled(now))),
            Command::Links { responder } => respond(responder, Ok(self.link_states())),
        }
    }

    fn await_response(&mut self, query: Option<QueryId>, responder: Responder<QueryResponse>) {
        match query {
            Some(query) => drop(self.query_waiters.insert(query, responder)),
            None => respond(responder, Err(ClientError::QuestionTooLong)),
        }
    }

    fn on_submit(
        &mut self,
        now: Instant,
        session: PublicKey,
        work: Work,
        responder: Responder<SubmitResult>,
    ) {
        if self.pool.has_room(&session) && !self.waiting.contains_key(&session) {
            // Fast path: the nonce window has room and no earlier submission is queued.
            return self.begin(now, session, work, responder);
        }
        let waiting = self.waiting.entry(session).or_default();
        if let Err(error) = waiting.check_room() {
            return respond(responder, Err(error));
        }
        waiting.push(work, responder);
        if !self.pool.has_room(&session) {
            self.pool.resume_session(now, &session);
        }
        self.submit_waiting(now, session);
    }

    /// Submits the session's queued work in order, while its nonce window has room.
    pub(crate) fn submit_waiting(&mut self, now: Instant, session: PublicKey) {
        loop {
            let Some(waiting) = self.waiting.get_mut(&session) else { return };
            let has_room = self.pool.has_room(&session);
            let is_signed = matches!(waiting.first(), Some(Work::Signed(_) | Work::Replacing(..)));
            if !has_room && !is_signed && self.pool.next_nonce(&session).is_some() {
                return;
            }
            let Some((work, responder)) = waiting.pop() else {
                self.waiting.remove(&session);
                return;
            };
            self.begin(now, session, work, responder);
        }
    }

    /// Submits `work` immediately and registers the caller to receive the outcome.
    fn begin(&mut self, now: Instant, session: PublicKey, work: Work, responder: Responder<SubmitResult>) {
        match self.submit(now, session, work) {
            Ok(request_id) => self.outcome_waiters.entry(request_id).or_default().push(responder),
            Err(error) => respond(responder, Err(error.into())),
        }
    }

    /// Like `submit_waiting`, after a request has finished. If the request timed out, also fails
    /// the submissions that still find no room.
    fn submit_waiting_after(&mut self, now: Instant, session: PublicKey, timed_out: bool) {
        self.submit_waiting(now, session);
        if timed_out && !self.pool.has_room(&session) {
            self.fail_waiting(&session);
        }
    }

    /// Fails the session's queued submissions. Called when unresolved requests fill the nonce
    /// window, so that callers do not wait forever.
    fn fail_waiting(&mut self, session: &PublicKey) {
        for responder in self.waiting.remove(session).unwrap_or_default().into_responders() {
            respond(responder, Err(SubmitError::WindowFull.into()));
        }
    }

    fn submit(&mut self, now: Instant, session: PublicKey, work: Work) -> Result<RequestId, SubmitError> {
        match work {
            Work::Operations(operations) => self.pool.submit(now, &session, operations),
            Work::Make(make) => {
                let nonce = self.pool.next_nonce(&session).ok_or(SubmitError::NotReady)?;
                self.pool.submit(now, &session, make(nonce))
            }
            Work::Signed(request) => {
                self.pool.submit_signed(now, (*request).clone()).inspect(|_| self.present(&request))
            }
            Work::Replacing(request, until) => self.replace(now, *request, until),
        }
    }

    fn on_follow(&mut self, now: Instant, from: Sequence, blocks: Blocks, responder: Responder<u64>) {
        // The wire protocol has no stream IDs, so two streams on one connection would keep
        // restarting each other.
        if !self.subscribers.is_empty() {
            return respond(responder, Err(ClientError::AlreadyFollowing));
        }
        let mut subscriber = match BlockSubscriber::new(
            &self.discovery.committees.latest().committee,
            Arc::new(Verifier::default()),
            from,
        ) {
            Ok(subscriber) => subscriber,
            Err(error) => return respond(responder, Err(error.into())),
        };
        for (slot, id) in self.links.iter().zip((0..).map(ReplicaId)) {
            if slot.queue.is_some() {
                subscriber.on_link(now, id, true);
            }
        }
        self.next_id += 1;
        self.subscribers.insert(self.next_id, (subscriber, blocks));
        respond(responder, Ok(self.next_id));
    }

    fn link_states(&self) -> Vec<ConnectionState> {
        self.links
            .iter()
            .zip((0..).map(ReplicaId))
            .map(|(slot, replica)| ConnectionState {
                replica,
                up: slot.queue.is_some(),
                last_error: slot.last_error.clone(),
                version_mismatch: slot.version_mismatch,
            })
            .collect()
    }

    /// Delivers the outcome of a submission.
    fn on_finished(&mut self, now: Instant, request_id: RequestId, outcome: Outcome) {
        // If replicas disagree on the outcome or have discarded it, report an error.
        // Otherwise the request would stay pending forever without an explanation.
        let is_pending = outcome == Outcome::Pending;
        if !is_pending {
            self.expiries.remove(&request_id);
        }
        let is_lost = is_pending
            && (self.pool.is_contradicted(&request_id) || self.pool.is_outcome_gone(now, &request_id));
        let responders = self.outcome_waiters.remove(&request_id).unwrap_or_default();
        // `repeat_n` moves the outcome into the last item, so the usual single caller needs
        // no clone.
        for (outcome, responder) in std::iter::repeat_n(outcome, responders.len()).zip(responders) {
            let result = match is_lost {
                true => Err(ClientError::Contradicted { ticket: request_id }),
                false => Ok(SubmitResult { ticket: request_id, outcome }),
            };
            respond(responder, result);
        }
        if self.waiting.contains_key(&request_id.session) {
            // Offer the free nonce to batches first, or a steady stream of submissions would
            // starve them. Submissions get the first turn when a batch finishes.
            self.batches.send(now, &mut self.pool);
        }
        self.submit_waiting_after(now, request_id.session, is_pending);
    }

    /// Delivers one output of the pool to the callers that wait for it.
    pub(crate) fn on_output(&mut self, now: Instant, output: Output) {
        if !matches!(output, Output::Misbehaviour { .. }) {
            self.discovery.progress_at = now;
        }
        match output {
            // `process_outputs` sends these messages itself.
            Output::Send { .. } => {}
            Output::BatchExecuted(batch) => {
                let session = batch.request_id.session;
                self.batches.on_executed(batch);
                self.submit_waiting(now, session);
            }
            Output::Finished { request_id, outcome } if self.batches.contains(&request_id) => {
                let is_pending = outcome == Outcome::Pending;
                self.batches.on_not_executed(now, &mut self.pool, request_id, outcome);
                self.submit_waiting_after(now, request_id.session, is_pending);
            }
            Output::Finished { request_id, outcome } => self.on_finished(now, request_id, outcome),
            Output::Late { request_id } => {
                if self.pool.has_room(&request_id.session) {
                    self.submit_waiting(now, request_id.session);
                } else if !self.pool.is_active(&request_id.session) {
                    self.fail_waiting(&request_id.session);
                }
            }
            Output::Ready { session, .. } => {
                for responder in self.opening.remove(&session).unwrap_or_default() {
                    self.batches.on_queued(session);
                    respond(responder, Ok(()));
                }
            }
            Output::Answered { query, answer } => {
                if let Some(waiting) = self.query_waiters.remove(&query) {
                    respond(waiting, answer.ok_or(ClientError::Deadline));
                }
            }
            Output::Receipt { receipt, result } => {
                if let Some(waiting) = self.receipts.remove(&receipt) {
                    respond(waiting, result.map(|receipt| *receipt).ok_or(ClientError::Deadline));
                }
            }
            Output::Misbehaviour { replica, why } => {
                self.discovery.suspect_change(now);
                tracing::debug!(replica = replica.0, why, "a replica sent an invalid message");
            }
        }
    }
}

/// Sends the result to the caller, unless the caller has stopped waiting.
pub(crate) fn respond<T>(responder: Responder<T>, result: Result<T, ClientError>) {
    drop(responder.send(result));
}
