//! Does the I/O for one connection's requests. They wait in admission control, are then decoded and
//! verified, and go to the core. Those that were already executed are answered from the archive.

use super::admission::Admitted;
use super::connection::ConnectionContext;
use super::lookups::LookupJob;
use super::request_stage::{Batch, Facts, Stage, Turns};
use super::signature_credit::{CreditInUse, SignatureCredit};
use super::standing::{standings, start_trial};
use super::{ConnectionId, DispatcherJob};
use outvote_admission::{Busy, Candidate, RawRequest};
use outvote_crypto::PendingRequests;
use outvote_types::client::MAX_REQUESTS_PER_MESSAGE;
use outvote_types::{Blob, Nonce, PublicKey, Request, ToClient, Verified, decode};
use outvote_util::bounds::Budget;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio::sync::mpsc::UnboundedReceiver;

/// The maximum number of one connection's messages with already executed requests whose results are
/// being looked up. Further ones get no response, and the client asks again (B3).
const REPEATS_ANSWERED_AT_ONCE: usize = 8;
/// The rate limit cost, in signatures, of a lookup or of a request that may need an archive lookup
/// (P8).
pub(super) const LOOKUP_COST: usize = 20;
/// How often a connection that is not being read is sent a `NotYet` message. If its client has
/// left, the second such write fails.
const NOTIFY_INTERVAL: Duration = Duration::from_millis(600);
/// How long the requests of a client that has stopped sending may still wait for their turn.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(250);

/// Handles one connection's requests. The connection's task and the verification workers share it.
pub(super) struct Submitter {
    id: ConnectionId,
    context: Arc<ConnectionContext>,
    credit: SignatureCredit,
    /// The connection's permits for outcome lookups.
    lookups: Budget,
    /// P8: work that has not been charged to the connection's rate limit yet.
    unpaid: AtomicUsize,
    /// P9: notified when the connection sends an invalid signature, which suspends and then closes
    /// it.
    pub(super) fault: Notify,
}

impl Drop for Submitter {
    fn drop(&mut self) {
        self.context.state.admission.close(self.id);
    }
}

impl Submitter {
    pub(super) fn open(
        id: ConnectionId,
        context: &Arc<ConnectionContext>,
    ) -> (Arc<Self>, UnboundedReceiver<Admitted>) {
        let submitter = Self {
            id,
            context: Arc::clone(context),
            credit: SignatureCredit::none(),
            lookups: Budget::new(REPEATS_ANSWERED_AT_ONCE),
            unpaid: AtomicUsize::new(0),
            fault: Notify::new(),
        };
        (Arc::new(submitter), context.state.admission.open(id))
    }

    /// Queues the requests of a `Submit` message. Returns the cost against the connection's rate
    /// limit, or `None` if the message is malformed.
    pub(super) async fn offer(&self, message: Vec<u8>) -> Option<usize> {
        let state = &self.context.state;
        let requests = RawRequest::split(&message)?;
        drop(message);
        let is_old = |raw: &&RawRequest| !self.context.restart_duplicates.is_new(&raw.session, raw.nonce);
        let mut lookups: Vec<PublicKey> = requests.iter().filter(is_old).map(|raw| raw.session).collect();
        // Even a message without requests has to be read.
        let cost = requests.len().max(1);
        // P16, R16: without a proven key, only a verified copy entitles a connection to its result.
        let may_skip = requests.iter().all(|raw| state.proven_keys.may_see_session(self.id, &raw.session))
            && !state.admission.has_crowded_session.load(Ordering::Relaxed);
        let pause_us = state.admission.step(|admission, now| {
            lookups.retain(|session| !admission.has_executed(session));
            admission.on_requests(now, self.id, requests, may_skip);
            admission.pause_us(now, self.id)
        });
        self.pause(pause_us).await;
        Some(cost + lookups.len() * LOOKUP_COST + self.unpaid.swap(0, Ordering::Relaxed))
    }

    /// Looks up a request's outcome for the client.
    pub(super) async fn ask(&self, session: PublicKey, nonce: Nonce) {
        self.send_outcomes(vec![(session, nonce)]);
        let pause_us = self.context.state.admission.step(|admission, now| {
            admission.on_repeats(now, self.id, 1);
            admission.pause_us(now, self.id)
        });
        self.pause(pause_us).await;
    }

    /// Waits until the connection may be read again.
    async fn pause(&self, mut pause_us: u64) {
        let state = &self.context.state;
        let mut unnotified = Duration::ZERO;
        while pause_us > 0 {
            let pause = Duration::from_micros(pause_us).min(NOTIFY_INTERVAL);
            tokio::time::sleep(pause).await;
            unnotified += pause;
            // While reading is paused, only a write can detect that the client has disconnected.
            if unnotified >= NOTIFY_INTERVAL {
                unnotified = Duration::ZERO;
                self.send(ToClient::NotYet(state.hint_for(self.id)));
            }
            pause_us = state.admission.step(|admission, now| admission.pause_us(now, self.id));
        }
    }

    /// Gives the waiting requests of a client that has stopped sending some time for their turn.
    pub(super) async fn drain(&self) {
        if !self.context.state.admission.step(|admission, _| admission.is_idle(self.id)) {
            tokio::time::sleep(DRAIN_TIMEOUT).await;
        }
    }

    /// Handles the requests whose turn has come. Returns if one of them cannot be decoded (B4).
    pub(super) async fn run(self: &Arc<Self>, mut turns: UnboundedReceiver<Admitted>) {
        while let Some(Admitted { mut requests, mut held_since, turn }) = turns.recv().await {
            // Turns that have piled up share one wait for the ledger.
            let mut guards = vec![turn];
            while requests.len() < MAX_REQUESTS_PER_MESSAGE / 2
                && let Ok(next) = turns.try_recv()
            {
                requests.extend(next.requests);
                held_since = held_since.max(next.held_since);
                guards.push(next.turn);
            }
            let decoded: Result<Vec<Request>, _> =
                requests.into_iter().map(|raw| decode(&raw.bytes)).collect();
            let Ok(requests) = decoded else { return };
            self.verify(requests, Turns { guards, held_since }).await;
        }
    }

    /// Moves the requests from one [`Stage`] to the next, until they leave this task.
    async fn verify(self: &Arc<Self>, requests: Vec<Request>, turns: Turns) {
        let mut stage = Stage::Decoded(requests);
        loop {
            stage = match stage {
                Stage::Decoded(requests) => self.answer_executed(requests),
                Stage::Answered => return,
                Stage::Unanswered(requests) => self.prepare(requests).await,
                Stage::Prepared(batch) => self.verify_first(batch).await,
                Stage::Credited(batch, credit) => return self.verify_rest(batch, Some(credit), turns),
                Stage::Forged(batch) => {
                    self.verify_rest(batch, None, turns);
                    // P9: verify nothing more, because `fault` is about to end this connection.
                    return std::future::pending().await;
                }
            };
        }
    }

    /// E4, P8: requests that were already executed are answered without verifying them again.
    fn answer_executed(&self, mut requests: Vec<Request>) -> Stage {
        let state = &self.context.state;
        // R16: a stranger's request is verified first, or a response would confirm a guess.
        let done = requests.extract_if(.., |request| {
            state.proven_keys.may_see_session(self.id, &request.body.session)
                && state.recent_requests.has(&request.digest())
        });
        self.send_outcomes(done.map(|request| (request.body.session, request.body.nonce)).collect());
        if requests.is_empty() { Stage::Answered } else { Stage::Unanswered(requests) }
    }

    /// P8: checks sizes, keys and duplicates before any signature is verified.
    async fn prepare(&self, requests: Vec<Request>) -> Stage {
        let context = &self.context;
        let facts = self.facts_about(&requests).await;
        let needs_archive =
            facts.iter().any(|(one, _)| !context.restart_duplicates.is_new(&one.session, one.nonce));
        let pending = context.checker.prepare(requests);
        let cost = pending.checks.len().saturating_sub(facts.len());
        self.unpaid.fetch_add(cost, Ordering::Relaxed);
        Stage::Prepared(Batch { pending, facts, verdicts: Vec::new(), needs_archive })
    }

    /// P9: verifies a few signatures first, so that the rest is verified only if those are valid.
    async fn verify_first(&self, batch: Batch) -> Stage {
        match self.credit.verify_first(&batch.pending.checks, &self.context.workers).await {
            Ok((valid, credit)) => Stage::Credited(Batch { verdicts: vec![true; valid], ..batch }, credit),
            Err(mut verdicts) => {
                // P9: cut off the sender. The requests that were not verified are neither accepted
                // nor reported as invalid.
                self.fault.notify_one();
                let pending = batch.pending.first(verdicts.len());
                verdicts.truncate(pending.checks.len());
                Stage::Forged(Batch { pending, verdicts, ..batch })
            }
        }
    }

    /// Verifies the remaining signatures, here or on a worker, and then passes the requests that
    /// are valid, new and admitted to the core.
    fn verify_rest(self: &Arc<Self>, batch: Batch, credit: Option<CreditInUse>, turns: Turns) {
        let context = &self.context;
        let Batch { pending, facts, verdicts, needs_archive } = batch;
        let rest = pending.checks[verdicts.len()..].to_vec();
        // An archive lookup goes to a worker, so that it does not block the connection's thread.
        let is_inline =
            !needs_archive && context.inline_verify.needs_no_worker(Instant::now(), facts.len(), rest.len());
        let submitter = Arc::clone(self);
        let submit = move |found: Vec<bool>| {
            if let Some(credit) = credit.filter(|_| !found.contains(&false)) {
                credit.mark_valid();
            }
            let new = submitter.new_requests(pending, &[verdicts, found].concat(), facts);
            let admitted = submitter.admit(new);
            submitter.context.ports.orderer.submit(admitted, turns.held_since, Box::new(turns.guards));
        };
        if is_inline {
            submit(context.checker.judge(&rest));
        } else {
            context.workers.verify(rest, Box::new(submit));
        }
    }

    /// P17: asks the ledger about the requests whose account is unknown.
    async fn facts_about(&self, requests: &[Request]) -> Vec<Facts> {
        let state = &self.context.state;
        let mut facts: Vec<Facts> = requests.iter().map(|request| (Candidate::of(request), None)).collect();
        let unknown: Vec<usize> = state.admission.step(|admission, _| {
            admission.set_disk_nearly_full(state.status.space.refuses_writes());
            (0..facts.len()).filter(|index| admission.needs_standing(&facts[*index].0)).collect()
        });
        if !unknown.is_empty() {
            let asked = unknown.iter().map(|index| requests[*index].clone()).collect();
            let found = standings(state, &self.context.ports.execution, asked).await;
            for (index, standing) in unknown.into_iter().zip(found.unwrap_or_default()) {
                facts[index].1 = Some(standing);
            }
        }
        facts
    }

    /// Answers the requests that are invalid or already executed, and returns the others.
    fn new_requests(
        &self,
        pending: PendingRequests,
        verdicts: &[bool],
        facts: Vec<Facts>,
    ) -> Vec<(Verified<Request>, Facts)> {
        let context = &self.context;
        let state = &self.context.state;
        let mut new = Vec::with_capacity(facts.len());
        let mut done = Vec::new();
        let mut found_in_archive = 0;
        for (verdict, facts) in context.checker.finish(pending, verdicts).into_iter().zip(facts) {
            let Candidate { session, nonce, .. } = facts.0;
            let request = match verdict {
                Ok(request) => request,
                Err(rejected) => {
                    self.fault.notify_one();
                    let reason = Blob::new(rejected.why.as_bytes().to_vec()).unwrap_or_default();
                    self.send(ToClient::Invalid { session, nonce, reason });
                    continue;
                }
            };
            state.proven_keys.note_request(self.id, session, nonce);
            if state.proven_keys.is_private && state.recent_requests.has(&request.digest()) {
                done.push((session, nonce));
            } else if context.restart_duplicates.is_new(&session, nonce) {
                new.push((request, facts));
            } else if found_in_archive >= self.lookups.free() {
                // B3: each block that is read needs one of the connection's permits. Without one,
                // the request is dropped and the client resends it.
            } else if self.was_executed(&request) {
                found_in_archive += 1;
                state.admission.step(|admission, _| admission.on_found_in_archive(session, nonce));
                done.push((session, nonce));
            } else {
                new.push((request, facts));
            }
        }
        self.send_outcomes(done);
        new
    }

    /// P8: an unknown session has paid for this lookup in advance. A known one pays only now,
    /// because a follower drops most of its copies (P16). Charging those could delay a connection
    /// until all its requests were executed before they were read, and it would never catch up.
    fn was_executed(&self, request: &Request) -> bool {
        if self.context.state.admission.read(|admission, _| admission.has_executed(&request.body.session)) {
            self.unpaid.fetch_add(LOOKUP_COST, Ordering::Relaxed);
        }
        self.context.restart_duplicates.was_executed(request)
    }

    /// P17: returns the requests that may enter the pool, and answers the others with "busy".
    fn admit(&self, requests: Vec<(Verified<Request>, Facts)>) -> Vec<Verified<Request>> {
        let decisions: Vec<Result<(), Busy>> = self.context.state.admission.step(|admission, now| {
            let facts = requests.iter().map(|(_, facts)| facts);
            facts.map(|(request, standing)| admission.on_verified(now, self.id, request, *standing)).collect()
        });
        let mut admitted = Vec::with_capacity(requests.len());
        for ((request, (candidate, standing)), decision) in requests.into_iter().zip(decisions) {
            let Err(Busy { retry_after_ms }) = decision else {
                admitted.push(request);
                continue;
            };
            if standing.is_some_and(|standing| standing.needs_trial(&candidate)) {
                self.unpaid.fetch_add(LOOKUP_COST, Ordering::Relaxed);
                start_trial(&self.context.state, &self.context.ports.execution, request.into_inner());
            }
            self.send(ToClient::Busy { session: candidate.session, nonce: candidate.nonce, retry_after_ms });
        }
        admitted
    }

    /// B3: looks up the outcomes of these requests if the connection has a free lookup permit.
    /// Otherwise the client has to ask again.
    fn send_outcomes(&self, names: Vec<(PublicKey, Nonce)>) {
        if !names.is_empty()
            && let Some(permit) = self.lookups.take(1)
        {
            // Here and below, sending fails only if the node is stopping.
            let _ = self.context.ports.lookups.send(LookupJob::Outcomes {
                id: self.id,
                names,
                turn: Box::new(permit),
            });
        }
    }

    fn send(&self, message: ToClient) {
        let _ = self
            .context
            .ports
            .dispatcher
            .send(DispatcherJob::Send { id: self.id, message: Box::new(message) });
    }
}
