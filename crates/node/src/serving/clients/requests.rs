//! Handles the requests that a connection submits. Requests that were already executed are answered
//! from the archive. The others are passed to the core once their signatures have been verified.

use super::connection::ConnectionContext;
use super::lookups::LookupJob;
use super::newcomers::{Demand, NewcomerCredit};
use super::queue_latency::TimedRequests;
use super::repeat_limit::{Repeated, Repeats, ResendCredit};
use super::request_budget::{RequestBudget, RequestReservation};
use super::signature_credit::{CreditInUse, SignatureCredit};
use super::{ConnectionId, DispatcherJob};
use outvote_crypto::PendingRequests;
use outvote_types::{Blob, Nonce, PublicKey, Request, ToClient, ToReplica, decode};
use outvote_util::bounds::{Budget, Reservation, TokenBucket};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// The maximum number of one connection's messages with already executed requests whose results are
/// being looked up. Further ones get no response, and the client asks again (B3).
const REPEATS_ANSWERED_AT_ONCE: usize = 8;
/// The rate limit cost, in signatures, of a lookup or of a request that may need an archive lookup
/// (P8).
pub(super) const LOOKUP_COST: usize = 20;
/// How often a connection that is throttled for resending is sent a `NotYet` message.
const NOTIFY_INTERVAL: Duration = Duration::from_secs(1);
/// How long reading from a connection pauses after its message was dropped for lack of memory
/// budget.
const FULL_PAUSE: Duration = Duration::from_millis(250);

/// Signals that the connection must be closed.
pub(super) struct CloseConnection;

/// The state for handling one connection's requests, including the credit that it has earned.
pub(super) struct Submitter<'a> {
    outcomes: Outcomes<'a>,
    /// The connection's byte budget for requests in progress.
    room: Arc<Semaphore>,
    credit: SignatureCredit,
    newcomer_credit: NewcomerCredit,
    /// P9: notified when the connection sends an invalid signature, which suspends and then closes
    /// it.
    fault: Arc<Notify>,
}

impl<'a> Submitter<'a> {
    pub(super) fn of(id: ConnectionId, context: &'a Arc<ConnectionContext>) -> Self {
        let (room, fault) = (RequestBudget::own(), Arc::new(Notify::new()));
        let (credit, newcomer_credit) = (SignatureCredit::none(), NewcomerCredit::default());
        Self { outcomes: Outcomes::of(id, context), room, credit, newcomer_credit, fault }
    }

    /// Returns a `Notify` that fires when the connection sends an invalid signature.
    pub(super) fn fault(&self) -> Arc<Notify> {
        Arc::clone(&self.fault)
    }

    pub(super) fn resend_credit(&self) -> ResendCredit {
        self.outcomes.repeats.resend_credit().clone()
    }

    /// Looks up a request's outcome for the client. Returns how long to pause reading, if at all.
    pub(super) fn ask(&mut self, now: Instant, session: PublicKey, nonce: Nonce) -> Option<Duration> {
        self.outcomes.send_known_outcomes(now, vec![(session, nonce)], Repeated { executed: 0, others: 1 })
    }

    /// Handles a message that submits requests. Returns how long to pause reading, if at all.
    pub(super) async fn ingest(
        &mut self,
        frame: Vec<u8>,
        held_since: Option<Instant>,
        pace: &mut TokenBucket,
    ) -> Result<Option<Duration>, CloseConnection> {
        let (context, bytes) = (self.outcomes.context, frame.len());
        // B1: reserve memory before decoding the message.
        let Some(place) = context.request_room.place(bytes) else { return Ok(Some(FULL_PAUSE)) };
        let mut held = context.request_room.room(&self.room, bytes).await.ok_or(CloseConnection)?;
        // B4: an undecodable message closes the connection and has no other effect.
        let Ok(ToReplica::Submit(mut requests)) = decode(&frame) else { return Err(CloseConnection) };
        if let Some(demand) = self.demand(&requests) {
            // B1: established sessions can use the budget meanwhile. Only the frame is kept,
            // because `place` does not cover the decoded requests, which can be much larger.
            drop((requests, held));
            let view_timeout = Duration::from_millis(context.state.policy.hint().window_ms.into());
            context.state.newcomers.wait(view_timeout, demand).await;
            held = context.request_room.room(&self.room, bytes).await.ok_or(CloseConnection)?;
            let Ok(ToReplica::Submit(again)) = decode(&frame) else { return Err(CloseConnection) };
            requests = again;
        }
        drop(frame);
        context.state.query_senders.note(self.outcomes.id, &requests);
        // E4, P8: requests that were already executed are answered without verifying them again.
        // R16: in a private application they are verified, or a guessed request would be answered.
        let (recent, is_public) = (&context.state.recent_requests, !context.state.proven_keys.is_private);
        let (done, requests): (Vec<Request>, Vec<Request>) =
            requests.into_inner().into_iter().partition(|request| is_public && recent.has(&request.digest()));
        let (now, submitted) = (Instant::now(), requests.len() + done.len());
        let is_old = |r: &&Request| !context.restart_duplicates.is_new(&r.body.session, r.body.nonce);
        let lookups = requests.iter().filter(is_old);
        let cost = submitted + lookups.count() * LOOKUP_COST;
        // P8: check sizes, keys and duplicates before verifying any signature.
        let names = names_of(&requests);
        let pending = context.checker.prepare(requests);
        let fresh = pending.checks.len();
        let others = submitted.saturating_sub(fresh + done.len());
        let in_line = self.outcomes.send_known_outcomes(
            now,
            names_of(&done),
            Repeated { executed: done.len(), others },
        );
        // Charge at least 1, because even a message without requests has to be read.
        let wait = pace.charge(now, cost.max(fresh).max(1)).max(in_line);
        if names.is_empty() {
            return Ok(wait);
        }
        let again = context.request_room.room(&self.room, bytes);
        let held = self.outcomes.repeats.places(in_line, others, held, again).await.ok_or(CloseConnection)?;
        // P9: verify a few signatures first, and the rest only if those are valid.
        let first = self.credit.verify_first(&pending.checks, &context.workers).await;
        self.submit(names, pending, first, (place, held), held_since);
        Ok(wait)
    }

    /// P14: returns the turns to wait for, if established sessions go before these requests.
    fn demand(&mut self, requests: &[Request]) -> Option<Demand> {
        let context = self.outcomes.context;
        let names = requests.iter().map(|request| (request.body.session, request.body.nonce));
        context.state.newcomers.schedule().demand(Instant::now(), &mut self.newcomer_credit, names)
    }

    /// Verifies the remaining signatures, inline or on a worker, and submits the valid requests for
    /// ordering.
    fn submit(
        &self,
        names: Vec<(PublicKey, Nonce)>,
        pending: PendingRequests,
        first: FirstStage,
        held: Reservations,
        held_since: Option<Instant>,
    ) {
        let context = Arc::clone(self.outcomes.context);
        let (pending, known, judged) = match first {
            Ok((good, judged)) => (pending, vec![true; good], Some(judged)),
            Err(mut found) => {
                // P9: cut off the sender. The requests that were not verified are neither accepted
                // nor reported as invalid.
                self.fault.notify_one();
                let pending = pending.first(found.len());
                found.truncate(pending.checks.len());
                (pending, found, None)
            }
        };
        let rest = pending.checks[known.len()..].to_vec();
        let now = Instant::now();
        // Requests that need an archive lookup go to a worker, so that they do not block the
        // connection's thread.
        let is_fresh = |(session, nonce): &(_, _)| context.restart_duplicates.is_new(session, *nonce);
        let is_inline =
            context.inline_verify.needs_no_worker(now, names.len(), rest.len()) && names.iter().all(is_fresh);
        let submission = Submission {
            id: self.outcomes.id,
            timed: TimedRequests::begin(held, now, !is_inline, &context.state.queue_latency),
            context: Arc::clone(&context),
            names,
            pending,
            known,
            judged,
            turns: self.outcomes.turns.clone(),
            fault: self.fault(),
            resend_credit: self.resend_credit(),
            held_since,
        };
        if is_inline {
            submission.finish(context.checker.judge(&rest));
        } else {
            context.workers.verify(rest, Box::new(move |found| submission.finish(found)));
        }
    }
}

/// Answers one connection's duplicates of executed requests, and rate-limits its resends.
struct Outcomes<'a> {
    id: ConnectionId,
    turns: Budget,
    repeats: Repeats,
    context: &'a Arc<ConnectionContext>,
    /// When the connection was last sent `NotYet` because it is throttled.
    notified_at: Option<Instant>,
}

impl<'a> Outcomes<'a> {
    fn of(id: ConnectionId, context: &'a Arc<ConnectionContext>) -> Self {
        let turns = Budget::new(REPEATS_ANSWERED_AT_ONCE);
        Self { id, turns, repeats: Repeats::new(&context.repeat_limit), context, notified_at: None }
    }

    /// B3: looks up the outcomes of these requests if the connection has a free lookup permit.
    /// Otherwise the client has to ask again. Also charges the resent requests to the rate limit,
    /// and returns how long to pause reading, if at all.
    fn send_known_outcomes(
        &mut self,
        now: Instant,
        names: Vec<(PublicKey, Nonce)>,
        repeated: Repeated,
    ) -> Option<Duration> {
        let wait = self.repeats.charge(now, repeated);
        let answer = if wait.is_some() { self.repeats.answer().map(Some) } else { Some(None) };
        if let Some((turn, answer)) = self.turns.take(1).zip(answer)
            && !names.is_empty()
        {
            let turn = Box::new((turn, answer));
            // Sending fails only if the node is stopping.
            let _ = self.context.ports.lookups.send(LookupJob::Outcomes { id: self.id, names, turn });
        }
        // While reading is paused, only a write can detect that the client has disconnected.
        let is_notified =
            self.notified_at.is_some_and(|at| now.saturating_duration_since(at) < NOTIFY_INTERVAL);
        if wait.is_some() && !is_notified {
            self.notified_at = Some(now);
            let message = Box::new(ToClient::NotYet(self.context.state.policy.hint()));
            let _ = self.context.ports.dispatcher.send(DispatcherJob::Send { id: self.id, message });
        }
        wait
    }
}

/// A message's memory budgets, and its permits for the core's queue if its sender is throttled for
/// resending (P9). All are released once the core has processed the message.
type Reservations = (Reservation, (RequestReservation, Option<OwnedSemaphorePermit>));

fn names_of(requests: &[Request]) -> Vec<(PublicKey, Nonce)> {
    requests.iter().map(|request| (request.body.session, request.body.nonce)).collect()
}

/// The result of the first verification stage: the number of leading valid signatures and the
/// credit for the rest, or the results so far if a signature was invalid.
type FirstStage = Result<(usize, CreditInUse), Vec<bool>>;

/// The requests of one message while their signatures are being verified.
struct Submission {
    id: ConnectionId,
    context: Arc<ConnectionContext>,
    names: Vec<(PublicKey, Nonce)>,
    pending: PendingRequests,
    /// The verification results that are already known.
    known: Vec<bool>,
    judged: Option<CreditInUse>,
    timed: TimedRequests<Reservations>,
    /// The connection's permits for outcome lookups.
    turns: Budget,
    /// Notified if a signature is invalid.
    fault: Arc<Notify>,
    /// The connection's resend allowance, which valid signatures increase.
    resend_credit: ResendCredit,
    /// P16: when the message arrived, if it was held.
    held_since: Option<Instant>,
}

impl Submission {
    /// Takes the results for the remaining signatures, and passes the valid requests to the core.
    fn finish(self, found: Vec<bool>) {
        let Self {
            id,
            context,
            names,
            pending,
            known,
            judged,
            timed,
            turns,
            fault,
            resend_credit,
            held_since,
        } = self;
        let (ports, state) = (&context.ports, &context.state);
        if let Some(judged) = judged.filter(|_| found.iter().all(|verdict| *verdict)) {
            judged.mark_valid();
        }
        let verdicts = [known, found].concat();
        // Only newly verified signatures earn an allowance, because a known signature means a
        // resent request.
        resend_credit.add(verdicts.iter().filter(|verdict| **verdict).count());
        let (mut good, mut done) = (Vec::with_capacity(names.len()), Vec::new());
        for (verdict, (session, nonce)) in context.checker.finish(pending, &verdicts).into_iter().zip(names) {
            if verdict.is_ok() {
                state.proven_keys.note_request(id, session, nonce);
            }
            match verdict {
                Ok(request)
                    if state.proven_keys.is_private && state.recent_requests.has(&request.digest()) =>
                {
                    done.push((session, nonce));
                }
                Ok(request) if context.restart_duplicates.is_new(&session, nonce) => good.push(request),
                Ok(request) => {
                    // B3: the archive lookup needs one of the connection's permits. Without one,
                    // the request is dropped and the client resends it.
                    let Some(turn) = turns.take(1) else { continue };
                    if context.restart_duplicates.was_executed(&request) {
                        let (names, turn) = (vec![(session, nonce)], Box::new(turn));
                        let _ = ports.lookups.send(LookupJob::Outcomes { id, names, turn });
                    } else {
                        good.push(request);
                    }
                }
                Err(rejected) => {
                    fault.notify_one();
                    let reason = Blob::new(rejected.why.as_bytes().to_vec()).unwrap_or_default();
                    let message = Box::new(ToClient::Invalid { session, nonce, reason });
                    let _ = ports.dispatcher.send(DispatcherJob::Send { id, message });
                }
            }
        }
        if !done.is_empty()
            && let Some(turn) = turns.take(1)
        {
            let _ = ports.lookups.send(LookupJob::Outcomes { id, names: done, turn: Box::new(turn) });
        }
        let submitted = good.iter().map(|request| (request.body.session, request.body.nonce));
        context.state.session_owners.note(id, submitted);
        ports.orderer.submit(good, held_since, Box::new(timed));
    }
}
