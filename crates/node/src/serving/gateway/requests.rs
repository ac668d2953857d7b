//! Requests that a connection brings: what was executed already is answered, and the others go to
//! the core once their signatures are found good.

use super::connection::ConnectionContext;
use super::lookups::LookupJob;
use super::queue_latency::TimedRequests;
use super::repeat_limit::{Earned, Repeated, Repeats};
use super::request_room::{RequestRoom, Room};
use super::signature_credit::{CreditInUse, SignatureCredit};
use super::{ConnectionId, GatewayJob};
use outvote_bounds::{Budget, Share, TokenBucket};
use outvote_crypto::PendingRequests;
use outvote_types::{Blob, Nonce, PublicKey, Request, ToClient, ToReplica, decode};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// Messages of one connection about requests that were executed, whose answers are being looked up,
/// at most; what comes beyond it is not answered, and its client asks again (B3).
const REPEATS_ANSWERED_AT_ONCE: usize = 8;
/// What a lookup, or a request that may have to be looked up in the archive, costs of a
/// connection's pace: as much as so many signatures (P8).
pub(super) const LOOKUP_COST: usize = 20;
/// How often a connection that repeats too much is told that there is nothing yet.
const TOLD_EVERY: Duration = Duration::from_secs(1);
/// How long a connection is not read whose message found no place.
const FULL_PAUSE: Duration = Duration::from_millis(250);

/// The connection is to end.
pub(super) struct Over;

/// A connection as one that brings requests, and what it has shown of itself so far.
pub(super) struct Submitter<'a> {
    outcomes: Outcomes<'a>,
    /// What it may have taken in.
    room: Arc<Semaphore>,
    credit: SignatureCredit,
    /// P9: a client whose own connection brings a bad signature is cut off for a while.
    fault: Arc<Notify>,
}

impl<'a> Submitter<'a> {
    pub(super) fn of(id: ConnectionId, context: &'a Arc<ConnectionContext>) -> Self {
        let (room, fault) = (RequestRoom::own(), Arc::new(Notify::new()));
        Self { outcomes: Outcomes::of(id, context), room, credit: SignatureCredit::none(), fault }
    }

    /// Tells when it has brought a bad signature.
    pub(super) fn fault(&self) -> Arc<Notify> {
        Arc::clone(&self.fault)
    }

    /// Tells what became of this request, and says how long to wait before more is read, if at all.
    pub(super) fn ask(&mut self, now: Instant, session: PublicKey, nonce: Nonce) -> Option<Duration> {
        self.outcomes.tell(now, vec![(session, nonce)], Repeated { executed: 0, others: 1 })
    }

    /// Takes in a message that brings requests, and says how long to wait before more is read, if
    /// at all.
    pub(super) async fn take_in(
        &mut self,
        frame: Vec<u8>,
        pace: &mut TokenBucket,
    ) -> Result<Option<Duration>, Over> {
        let (context, bytes) = (self.outcomes.context, frame.len());
        // B1: before it is read.
        let Some(place) = context.request_room.place(bytes) else { return Ok(Some(FULL_PAUSE)) };
        let held = context.request_room.room(&self.room, bytes).await.ok_or(Over)?;
        // B4: bytes that are no message end the connection; nothing else follows from them.
        let Ok(ToReplica::Submit(requests)) = decode(&frame) else { return Err(Over) };
        drop(frame);
        // E4, P8: what was executed already is answered, and not checked again.
        let recent = &context.state.recent_requests;
        let (done, requests): (Vec<Request>, Vec<Request>) =
            requests.into_inner().into_iter().partition(|request| recent.has(&request.digest()));
        let (now, brought) = (Instant::now(), requests.len() + done.len());
        let is_old = |r: &&Request| !context.restart_duplicates.is_new(&r.body.session, r.body.nonce);
        let lookups = requests.iter().filter(is_old);
        let cost = brought + lookups.count() * LOOKUP_COST;
        // P8: sizes, keys and repetitions are looked at here, before any signature.
        let names = names_of(&requests);
        let pending = context.checker.prepare(requests);
        let fresh = pending.checks.len();
        let others = brought.saturating_sub(fresh + done.len());
        let in_line = self.outcomes.tell(now, names_of(&done), Repeated { executed: done.len(), others });
        // A message without requests has to be read, too.
        let wait = pace.charge(now, cost.max(fresh).max(1)).max(in_line);
        if names.is_empty() {
            return Ok(wait);
        }
        let again = context.request_room.room(&self.room, bytes);
        let held = self.outcomes.repeats.places(in_line, others, held, again).await.ok_or(Over)?;
        // P9: a few first, and the rest once those were good.
        let first = self.credit.judge_first(&pending.checks, &context.workers).await;
        self.submit(names, pending, first, (place, held));
        Ok(wait)
    }

    /// Has the rest of the signatures judged, here or by a worker, and the good requests ordered.
    fn submit(&self, names: Vec<(PublicKey, Nonce)>, pending: PendingRequests, first: First, held: Held) {
        let context = Arc::clone(self.outcomes.context);
        let (pending, known, judged) = match first {
            Ok((good, judged)) => (pending, vec![true; good], Some(judged)),
            Err(mut found) => {
                // P9: its sender is cut off. What was not looked at is neither taken nor called
                // bad.
                self.fault.notify_one();
                let pending = pending.first(found.len());
                found.truncate(pending.checks.len());
                (pending, found, None)
            }
        };
        let rest = pending.checks[known.len()..].to_vec();
        let now = Instant::now();
        // What has to be looked up in the archive keeps no connection's thread.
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
            earned: self.outcomes.repeats.earned().clone(),
        };
        if is_inline {
            submission.finish(context.checker.judge(&rest));
        } else {
            context.workers.verify(rest, Box::new(move |found| submission.finish(found)));
        }
    }
}

/// Answers of one connection about requests that were executed.
struct Outcomes<'a> {
    id: ConnectionId,
    turns: Budget,
    repeats: Repeats,
    context: &'a Arc<ConnectionContext>,
    /// When it was last told that it has to wait.
    told_at: Option<Instant>,
}

impl<'a> Outcomes<'a> {
    fn of(id: ConnectionId, context: &'a Arc<ConnectionContext>) -> Self {
        let turns = Budget::new(REPEATS_ANSWERED_AT_ONCE);
        Self { id, turns, repeats: Repeats::new(&context.repeat_limit), context, told_at: None }
    }

    /// B3: tells what became of these requests, in one of the connection's turns; without one its
    /// client asks again. Counts what it repeated, and says how long to wait before more is read,
    /// if at all.
    fn tell(&mut self, now: Instant, names: Vec<(PublicKey, Nonce)>, repeated: Repeated) -> Option<Duration> {
        let wait = self.repeats.charge(now, repeated);
        let answer = if wait.is_some() { self.repeats.answer().map(Some) } else { Some(None) };
        if let Some((turn, answer)) = self.turns.take(1).zip(answer)
            && !names.is_empty()
        {
            let turn = Box::new((turn, answer));
            // The thread is gone only when the node stops.
            let _ = self.context.ports.lookups.send(LookupJob::Outcomes { id: self.id, names, turn });
        }
        // Who has hung up is not noticed by reading, which waits, but by writing.
        let is_told = self.told_at.is_some_and(|at| now.saturating_duration_since(at) < TOLD_EVERY);
        if wait.is_some() && !is_told {
            self.told_at = Some(now);
            let message = Box::new(ToClient::NotYet(self.context.state.policy.hint()));
            let _ = self.context.ports.gateway.send(GatewayJob::Send { id: self.id, message });
        }
        wait
    }
}

/// A message's place and room, and its places on the way to the core if it repeats too much (P9).
/// Given back once the core has dealt with it.
type Held = (Share, (Room, Option<OwnedSemaphorePermit>));

fn names_of(requests: &[Request]) -> Vec<(PublicKey, Nonce)> {
    requests.iter().map(|request| (request.body.session, request.body.nonce)).collect()
}

/// The good ones at the front and the places for the rest, or the verdicts up to a bad one.
type First = Result<(usize, CreditInUse), Vec<bool>>;

/// The requests of one message while their signatures are judged.
struct Submission {
    id: ConnectionId,
    context: Arc<ConnectionContext>,
    names: Vec<(PublicKey, Nonce)>,
    pending: PendingRequests,
    /// The verdicts that there are already.
    known: Vec<bool>,
    judged: Option<CreditInUse>,
    timed: TimedRequests<Held>,
    /// For those whose outcome has to be looked up.
    turns: Budget,
    /// Told of a bad signature.
    fault: Arc<Notify>,
    /// Good ones count here.
    earned: Earned,
}

impl Submission {
    /// Takes the verdicts on the rest. The good requests go to the core.
    fn finish(self, found: Vec<bool>) {
        let Self { id, context, names, pending, known, judged, timed, turns, fault, earned } = self;
        let ports = &context.ports;
        if let Some(judged) = judged.filter(|_| found.iter().all(|verdict| *verdict)) {
            judged.were_good();
        }
        let verdicts = [known, found].concat();
        // Only what was checked: a signature that is known already is repeated, too.
        earned.add(verdicts.iter().filter(|verdict| **verdict).count());
        let mut good = Vec::with_capacity(names.len());
        for (verdict, (session, nonce)) in context.checker.finish(pending, &verdicts).into_iter().zip(names) {
            match verdict {
                Ok(request) if context.restart_duplicates.is_new(&session, nonce) => good.push(request),
                Ok(request) => {
                    // B3: looked up and answered in one of the connection's turns; without one its
                    // client asks again.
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
                    let _ = ports.gateway.send(GatewayJob::Send { id, message });
                }
            }
        }
        let brought = good.iter().map(|request| (request.body.session, request.body.nonce));
        context.state.session_owners.note(id, brought);
        ports.orderer.submit(good, Box::new(timed));
    }
}
