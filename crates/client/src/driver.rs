//! The driver: the single task that owns the session pool and connects it to callers and sockets.

use crate::batching::Batches;
use crate::client::LinkState;
use crate::command::{Answer, Blocks, Command, Work};
use crate::epochs::Scout;
use crate::error::ClientError;
use crate::latest::LatestCommittee;
use crate::link::LinkEvent;
use crate::send_queue::SendQueue;
use crate::submission::Finished;
use crate::waiting_submissions::WaitingSubmissions;
use outvote_crypto::Verifier;
use outvote_session::{
    Answered, Follower, Outcome, Output, Pool, QueryId, Receipt, ReceiptId, SubmitError, Ticket,
};
use outvote_types::{Instant, PublicKey, ReplicaId, Sequence};
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::mpsc;

/// The maximum number of commands, and of events, handled per iteration. Batching them lets
/// concurrent requests share a message.
const MAX_TOGETHER: usize = 256;
/// The number of requests in flight at which the driver starts to delay sending in order to batch.
const COMPANY: usize = 64;
/// The minimum interval between sends while at least `COMPANY` requests are in flight. Receiving a
/// single request costs a replica more than executing it, and verifying its signature alone costs
/// twice as much as in a batch. At this load, latency is several times this interval anyway.
const GATHERS: Duration = Duration::from_millis(2);
/// The maximum time that the driver sleeps when no timer is due.
const LONGEST_SLEEP: Duration = Duration::from_secs(3600);

/// The driver's state for the connection to one replica.
#[derive(Default)]
pub(crate) struct LinkSlot {
    pub(crate) queue: Option<SendQueue>,
    pub(crate) last_error: Option<String>,
    /// True if a `Watch` message, which subscribes to sessions' results, was dropped because the
    /// send queue was full.
    pub(crate) is_watch_lost: bool,
}

pub(crate) struct Driver {
    pub(crate) pool: Pool,
    pub(crate) scout: Scout,
    pub(crate) started: tokio::time::Instant,
    pub(crate) links: Vec<LinkSlot>,
    waiting: BTreeMap<PublicKey, WaitingSubmissions>,
    pub(crate) batches: Batches,
    pub(crate) opening: BTreeMap<PublicKey, Vec<Answer<()>>>,
    pub(crate) finishing: BTreeMap<Ticket, Vec<Answer<Finished>>>,
    /// The time after which each expiring request must no longer be sent.
    pub(crate) expiries: BTreeMap<Ticket, SystemTime>,
    pub(crate) answering: BTreeMap<QueryId, Answer<Answered>>,
    pub(crate) receipts: BTreeMap<ReceiptId, Answer<Receipt>>,
    pub(crate) reports: BTreeMap<u64, (ReplicaId, Answer<String>)>,
    pub(crate) followers: BTreeMap<u64, (Follower, Blocks)>,
    next_id: u64,
}

impl Driver {
    pub(crate) fn new(pool: Pool, scout: Scout, batches: Batches) -> Self {
        let links = scout.files.latest().committee.members.iter().map(|_| LinkSlot::default()).collect();
        Self {
            pool,
            scout,
            started: tokio::time::Instant::now(),
            links,
            waiting: BTreeMap::new(),
            batches,
            opening: BTreeMap::new(),
            finishing: BTreeMap::new(),
            expiries: BTreeMap::new(),
            answering: BTreeMap::new(),
            receipts: BTreeMap::new(),
            reports: BTreeMap::new(),
            followers: BTreeMap::new(),
            next_id: 0,
        }
    }

    /// Runs the event loop until the last `Client` handle is dropped.
    pub(crate) async fn run(
        mut self,
        mut commands: mpsc::UnboundedReceiver<Command>,
        mut events: mpsc::Receiver<LinkEvent>,
        mut findings: mpsc::Receiver<LatestCommittee>,
    ) {
        let (mut asked, mut happened) = (Vec::with_capacity(MAX_TOGETHER), Vec::with_capacity(MAX_TOGETHER));
        let mut alarm = pin!(tokio::time::sleep(LONGEST_SLEEP));
        let (mut turn, mut is_full) = (self.started, false);
        loop {
            // Pause to batch requests, unless the previous iteration was full. The command channel
            // is unbounded, so the driver must not pause while it has a backlog.
            if self.finishing.len() >= COMPANY && !is_full {
                tokio::time::sleep_until(turn + GATHERS).await;
            }
            let due = self.wake_at();
            // Reset the timer only if it has fired or must fire earlier. An occasional spurious
            // wakeup is cheaper than a reset per request, which can wake the timer thread.
            if due < alarm.deadline() || alarm.is_elapsed() {
                alarm.as_mut().reset(due);
            }
            tokio::select! {
                count = commands.recv_many(&mut asked, MAX_TOGETHER) => {
                    if count == 0 {
                        return;
                    }
                }
                _ = events.recv_many(&mut happened, MAX_TOGETHER) => {}
                Some(latest) = findings.recv() => self.on_latest(self.now(), latest, &mut events),
                () = alarm.as_mut() => {}
            }
            if !asked.is_empty() {
                // Callers that received results together usually submit their next requests
                // together. Yield so that they can do so, and their requests can share one message.
                tokio::task::yield_now().await;
            }
            // Drain both channels, whichever ended the wait. Otherwise `select!`'s random choice
            // could postpone one of them by a batching pause each time.
            while asked.len() < MAX_TOGETHER
                && let Ok(command) = commands.try_recv()
            {
                asked.push(command);
            }
            while happened.len() < MAX_TOGETHER
                && let Ok(event) = events.try_recv()
            {
                happened.push(event);
            }
            is_full = asked.len().max(happened.len()) >= MAX_TOGETHER;
            turn = tokio::time::Instant::now();
            let now = self.now();
            self.scout.on_turn(now, self.is_waiting());
            for command in asked.drain(..) {
                self.on_command(now, command);
            }
            // Withdraw expired requests before a reconnection or a timer can resend them.
            self.expire();
            for event in happened.drain(..) {
                self.on_event(now, event);
            }
            self.pool.tick(now);
            for (follower, _) in self.followers.values_mut() {
                follower.tick(now);
            }
            self.carry_out(now);
        }
    }

    fn is_waiting(&self) -> bool {
        !(self.finishing.is_empty()
            && self.batches.is_idle()
            && self.opening.is_empty()
            && self.answering.is_empty()
            && self.receipts.is_empty())
    }

    fn now(&self) -> Instant {
        Instant(u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// Returns the time of the next timer, at most `LONGEST_SLEEP` from now.
    fn wake_at(&self) -> tokio::time::Instant {
        let followers = self.followers.values().filter_map(|(follower, _)| follower.wake_at());
        let due = self.pool.wake_at().into_iter().chain(followers).min();
        let latest = tokio::time::Instant::now() + LONGEST_SLEEP;
        due.map_or(latest, |at| latest.min(self.started + Duration::from_micros(at.0)))
    }

    fn on_command(&mut self, now: Instant, command: Command) {
        match command {
            Command::Open { signer, next, answer } => {
                let session = self.pool.open(now, signer, next);
                if self.pool.next_nonce(&session).is_some() {
                    respond(answer, Ok(()));
                } else {
                    self.opening.entry(session).or_default().push(answer);
                }
            }
            Command::Close { session } => {
                self.pool.close(&session);
                self.batches.close(&session);
                self.opening.remove(&session);
                self.waiting.remove(&session);
                self.finishing.retain(|ticket, _| ticket.session != session);
            }
            Command::NextNonce { session, answer } => {
                let next = self.pool.next_nonce(&session).ok_or(SubmitError::NotReady);
                respond(answer, next.map_err(Into::into));
            }
            Command::Submit { session, work, answer } => self.on_submit(now, session, work, answer),
            Command::CommandsQueued { session } => self.batches.on_queued(session),
            Command::AskAgain { ticket, answer } => match self.pool.ask_again(now, ticket) {
                Ok(()) => {
                    self.pool.check_standing(now, ticket);
                    self.finishing.entry(ticket).or_default().push(answer);
                }
                Err(error) => respond(answer, Err(error.into())),
            },
            Command::Query { via, question, min_sequence, answer } => {
                let min_sequence = min_sequence.unwrap_or(self.pool.seen());
                let query = self.pool.query(now, via, question, min_sequence);
                self.await_answer(query, answer);
            }
            Command::QueryLatest { via, question, answer } => {
                let query = self.pool.query_latest(now, via, question);
                self.await_answer(query, answer);
            }
            Command::Read { via, question, is_latest, answer } => {
                let read = if is_latest { Pool::read_latest } else { Pool::read };
                let query = read(&mut self.pool, now, via, question);
                self.await_answer(query, answer);
            }
            Command::Receipt { ticket, index, payloads, answer } => {
                let receipt = self.pool.receipt(now, ticket, index);
                self.pool.know(receipt, payloads);
                self.receipts.insert(receipt, answer);
            }
            Command::ReceiptAt { sequence, position, payloads, answer } => {
                let receipt = self.pool.receipt_at(now, sequence, position);
                self.pool.know(receipt, payloads);
                self.receipts.insert(receipt, answer);
            }
            Command::Follow { from, blocks, answer } => self.on_follow(now, from, blocks, answer),
            Command::Taken { follow, upto } => {
                if let Some((follower, _)) = self.followers.get_mut(&follow) {
                    follower.taken(now, upto);
                }
            }
            Command::Unfollow { follow } => drop(self.followers.remove(&follow)),
            Command::Inspect { replica, what, answer } => self.inspect(replica, what, answer),
            Command::Behave { replica, behaviour, answer } => self.behave(replica, &behaviour, answer),
            Command::Links { answer } => respond(answer, Ok(self.link_states())),
        }
    }

    fn await_answer(&mut self, query: Option<QueryId>, answer: Answer<Answered>) {
        match query {
            Some(query) => drop(self.answering.insert(query, answer)),
            None => respond(answer, Err(ClientError::QuestionTooLong)),
        }
    }

    fn on_submit(&mut self, now: Instant, session: PublicKey, work: Work, answer: Answer<Finished>) {
        if self.pool.has_room(&session) && !self.waiting.contains_key(&session) {
            // Fast path: the nonce window has room and no earlier submission is queued.
            return self.begin(now, session, work, answer);
        }
        let waiting = self.waiting.entry(session).or_default();
        if let Err(error) = waiting.check_room() {
            return respond(answer, Err(error));
        }
        waiting.push(work, answer);
        if !self.pool.has_room(&session) {
            self.pool.take_up_again(now, &session);
        }
        self.pump(now, session);
    }

    /// Submits the session's queued work in order, while its nonce window has room.
    pub(crate) fn pump(&mut self, now: Instant, session: PublicKey) {
        loop {
            let Some(waiting) = self.waiting.get_mut(&session) else { return };
            let has_room = self.pool.has_room(&session);
            let is_signed = matches!(waiting.first(), Some(Work::Signed(_) | Work::Replacing(..)));
            if !has_room && !is_signed && self.pool.next_nonce(&session).is_some() {
                return;
            }
            let Some((work, answer)) = waiting.pop() else {
                self.waiting.remove(&session);
                return;
            };
            self.begin(now, session, work, answer);
        }
    }

    /// Submits `work` immediately and registers the caller to receive the outcome.
    fn begin(&mut self, now: Instant, session: PublicKey, work: Work, answer: Answer<Finished>) {
        match self.submit(now, session, work) {
            Ok(ticket) => self.finishing.entry(ticket).or_default().push(answer),
            Err(error) => respond(answer, Err(error.into())),
        }
    }

    /// Like `pump`, after a request has finished. If the request timed out, also fails the
    /// submissions that still find no room.
    fn pump_after(&mut self, now: Instant, session: PublicKey, timed_out: bool) {
        self.pump(now, session);
        if timed_out && !self.pool.has_room(&session) {
            self.refuse_waiting(&session);
        }
    }

    /// Fails the session's queued submissions. Called when unresolved requests fill the nonce
    /// window, so that callers do not wait forever.
    fn refuse_waiting(&mut self, session: &PublicKey) {
        for answer in self.waiting.remove(session).unwrap_or_default().into_answers() {
            respond(answer, Err(SubmitError::WindowFull.into()));
        }
    }

    fn submit(&mut self, now: Instant, session: PublicKey, work: Work) -> Result<Ticket, SubmitError> {
        match work {
            Work::Operations(operations) => self.pool.submit(now, &session, operations),
            Work::Make(make) => {
                let nonce = self.pool.next_nonce(&session).ok_or(SubmitError::NotReady)?;
                self.pool.submit(now, &session, make(nonce))
            }
            Work::Signed(request) => self.pool.submit_signed(now, *request),
            Work::Replacing(request, until) => self.replace(now, *request, until),
        }
    }

    fn on_follow(&mut self, now: Instant, from: Sequence, blocks: Blocks, answer: Answer<u64>) {
        // The wire protocol has no stream IDs, so two streams on one connection would keep
        // restarting each other.
        if !self.followers.is_empty() {
            return respond(answer, Err(ClientError::AlreadyFollowing));
        }
        let mut follower =
            match Follower::new(&self.scout.files.latest().committee, Arc::new(Verifier::default()), from) {
                Ok(follower) => follower,
                Err(error) => return respond(answer, Err(error.into())),
            };
        for (slot, id) in self.links.iter().zip((0..).map(ReplicaId)) {
            if slot.queue.is_some() {
                follower.on_link(now, id, true);
            }
        }
        self.next_id += 1;
        self.followers.insert(self.next_id, (follower, blocks));
        respond(answer, Ok(self.next_id));
    }

    fn link_states(&self) -> Vec<LinkState> {
        self.links
            .iter()
            .zip((0..).map(ReplicaId))
            .map(|(slot, replica)| LinkState {
                replica,
                up: slot.queue.is_some(),
                last_error: slot.last_error.clone(),
            })
            .collect()
    }

    /// Delivers the outcome of a submission.
    fn on_finished(&mut self, now: Instant, ticket: Ticket, outcome: Outcome) {
        // If replicas disagree on the outcome or have discarded it, report an error.
        // Otherwise the request would stay pending forever without an explanation.
        let is_pending = outcome == Outcome::Pending;
        if !is_pending {
            self.expiries.remove(&ticket);
        }
        let is_lost =
            is_pending && (self.pool.is_contradicted(&ticket) || self.pool.is_outcome_gone(now, &ticket));
        let answers = self.finishing.remove(&ticket).unwrap_or_default();
        // `repeat_n` moves the outcome into the last item, so the usual single caller needs
        // no clone.
        for (outcome, answer) in std::iter::repeat_n(outcome, answers.len()).zip(answers) {
            let told = match is_lost {
                true => Err(ClientError::Contradicted { ticket }),
                false => Ok(Finished { ticket, outcome }),
            };
            respond(answer, told);
        }
        if self.waiting.contains_key(&ticket.session) {
            // Offer the free nonce to batches first, or a steady stream of submissions would
            // starve them. Submissions get the first turn when a batch finishes.
            self.batches.send(now, &mut self.pool);
        }
        self.pump_after(now, ticket.session, is_pending);
    }

    /// Delivers one output of the pool to the callers that wait for it.
    pub(crate) fn on_output(&mut self, now: Instant, output: Output) {
        if !matches!(output, Output::Distrust { .. }) {
            self.scout.progress_at = now;
        }
        match output {
            // `carry_out` sends these messages itself.
            Output::Send { .. } => {}
            Output::BatchExecuted(batch) => {
                let session = batch.ticket.session;
                self.batches.on_executed(batch);
                self.pump(now, session);
            }
            Output::Finished { ticket, outcome } if self.batches.contains(&ticket) => {
                let is_pending = outcome == Outcome::Pending;
                self.batches.on_not_executed(now, &mut self.pool, ticket, outcome);
                self.pump_after(now, ticket.session, is_pending);
            }
            Output::Finished { ticket, outcome } => self.on_finished(now, ticket, outcome),
            Output::Late { ticket } => {
                if self.pool.has_room(&ticket.session) {
                    self.pump(now, ticket.session);
                } else if !self.pool.is_at_work(&ticket.session) {
                    self.refuse_waiting(&ticket.session);
                }
            }
            Output::Ready { session, .. } => {
                for answer in self.opening.remove(&session).unwrap_or_default() {
                    respond(answer, Ok(()));
                }
            }
            Output::Answered { query, answer } => {
                if let Some(waiting) = self.answering.remove(&query) {
                    respond(waiting, answer.ok_or(ClientError::Deadline));
                }
            }
            Output::Receipt { receipt, result } => {
                if let Some(waiting) = self.receipts.remove(&receipt) {
                    respond(waiting, result.map(|receipt| *receipt).ok_or(ClientError::Deadline));
                }
            }
            Output::Distrust { replica, why } => {
                self.scout.doubt(now);
                tracing::debug!(replica = replica.0, why, "a replica sent what no honest one sends");
            }
        }
    }
}

/// Sends the result to the caller, unless the caller has stopped waiting.
pub(crate) fn respond<T>(answer: Answer<T>, result: Result<T, ClientError>) {
    drop(answer.send(result));
}
