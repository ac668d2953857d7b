//! The driver's part of batching: signs queued commands, retries them, and delivers their results.

use crate::batching::limits::Load;
use crate::batching::outcome::{BatchError, Executed};
use crate::batching::queue::{Caller, CommandQueues};
use crate::error::ClientError;
use outvote_session::{BatchResults, Outcome, Pool, RequestId};
use outvote_types::reply::{BLOCK_RESULTS_FULL, REQUEST_RESULTS_FULL};
use outvote_types::{Answer, Instant, PublicKey};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How often a command whose result did not fit (E12) is sent again before its caller receives the
/// rejection.
const MAX_RESENDS: u8 = 16;

/// The batches of all sessions of a client.
pub(crate) struct Batches {
    queues: Arc<CommandQueues>,
    /// The sessions that may have queued commands.
    backlog: BTreeSet<PublicKey>,
    loads: BTreeMap<PublicKey, Load>,
    /// The callers of each request in flight, in the order of its operations.
    in_flight: BTreeMap<RequestId, Vec<Caller>>,
}

impl Batches {
    pub(crate) const fn new(queues: Arc<CommandQueues>) -> Self {
        Self { queues, backlog: BTreeSet::new(), loads: BTreeMap::new(), in_flight: BTreeMap::new() }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight.is_empty() && self.backlog.is_empty()
    }

    pub(crate) fn contains(&self, request_id: &RequestId) -> bool {
        self.in_flight.contains_key(request_id)
    }

    /// Records that a caller has queued commands for `session`.
    pub(crate) fn on_queued(&mut self, session: PublicKey) {
        self.backlog.insert(session);
    }

    /// Sends as many queued commands as the limits allow.
    pub(crate) fn send(&mut self, now: Instant, pool: &mut Pool) {
        let mut backlog = std::mem::take(&mut self.backlog);
        backlog.retain(|session| self.send_for(now, pool, session));
        self.backlog = backlog;
    }

    /// Sends one session's queued commands. Returns true if some of them have to wait.
    fn send_for(&mut self, now: Instant, pool: &mut Pool, session: &PublicKey) -> bool {
        if pool.next_nonce(session).is_none() {
            self.queues.discard(session);
            return false;
        }
        let load = self.loads.entry(*session).or_default();
        loop {
            if !pool.has_room(session) {
                // If the window is full of `submit` requests that timed out, only a retry frees it.
                if !pool.is_active(session) {
                    pool.resume_session(now, session);
                }
                return true;
            }
            let limit = load.batch_limit();
            if limit == 0 {
                return true;
            }
            let taken = self.queues.take(session, load.batch_minimum(), limit);
            if taken.callers.is_empty() {
                return taken.has_more;
            }
            match pool.submit_batch(now, session, taken.operations) {
                Ok(request_id) => {
                    load.on_sent(request_id.nonce, taken.callers.len());
                    self.in_flight.insert(request_id, taken.callers);
                }
                Err(error) => report(taken.callers, &BatchError::Client(error.into())),
            }
            if !taken.has_more {
                return false;
            }
        }
    }

    /// Delivers each command's result to its caller.
    pub(crate) fn on_executed(&mut self, batch: BatchResults) {
        let BatchResults { request_id, request, sequence, position, answers } = batch;
        let callers = self.finish(request_id);
        // A command may be sent again only if no later one has run or is on its way, because it
        // would otherwise be overtaken.
        let is_newest =
            self.loads.get(&request_id.session).is_some_and(|load| load.is_newest(request_id.nonce));
        let is_resendable = |(caller, answer): &(&Caller, &Answer)| {
            is_newest && has_no_room(answer) && caller.resends < MAX_RESENDS
        };
        let resent_from =
            callers.len() - callers.iter().zip(&answers).rev().take_while(is_resendable).count();
        let has_overflowed = answers.iter().any(has_no_room);
        let mut count = 0;
        let mut bytes = 0;
        for ((caller, answer), index) in callers.into_iter().zip(answers).zip(0u32..) {
            if index as usize >= resent_from
                && !caller.reply.is_closed()
                && let Some(operation) = request.body.operations.get(index as usize)
            {
                // The rejection was final and had no effect, so a new request cannot execute the
                // command twice.
                let caller = Caller { resends: caller.resends + 1, ..caller };
                self.queues.put_back(request_id.session, operation.payload.clone(), caller);
                self.backlog.insert(request_id.session);
                continue;
            }
            count += 1;
            bytes += answer.length();
            let position = position.saturating_add(index);
            drop(caller.reply.send(Ok(Executed { answer, sequence, position, request_id, index })));
        }
        if let Some(load) = self.loads.get_mut(&request_id.session) {
            load.on_results(count, bytes);
            if has_overflowed {
                load.on_overflow();
            }
        }
    }

    /// Handles a batch that was rejected as a whole or has missed the pool's deadline.
    pub(crate) fn on_not_executed(
        &mut self,
        now: Instant,
        pool: &mut Pool,
        request_id: RequestId,
        outcome: Outcome,
    ) {
        if let Outcome::Rejected(rejected) = outcome {
            report(self.finish(request_id), &BatchError::Rejected(rejected));
        } else if pool.is_contradicted(&request_id) || pool.is_outcome_gone(now, &request_id) {
            self.abandon(request_id);
        } else if pool.retry(now, request_id).is_ok() {
            // Retry even if no caller is waiting, because later requests cannot be executed without
            // this one (E2). `retry` fails only if the results are already among the outputs.
            pool.check_nonce_used(now, request_id);
        }
    }

    /// Reports that the results of a batch cannot be determined.
    pub(crate) fn abandon(&mut self, request_id: RequestId) {
        report(
            self.finish(request_id),
            &BatchError::Client(ClientError::Contradicted { ticket: request_id }),
        );
    }

    /// Forgets a session's commands. Their callers see a closed channel.
    pub(crate) fn close(&mut self, session: &PublicKey) {
        self.queues.discard(session);
        self.backlog.remove(session);
        self.loads.remove(session);
        self.in_flight.retain(|request_id, _| request_id.session != *session);
    }

    /// Removes a batch from those in flight and returns its callers.
    fn finish(&mut self, request_id: RequestId) -> Vec<Caller> {
        let Some(callers) = self.in_flight.remove(&request_id) else { return Vec::new() };
        if let Some(load) = self.loads.get_mut(&request_id.session) {
            load.on_finished(callers.len());
        }
        callers
    }
}

impl Drop for Batches {
    fn drop(&mut self) {
        self.queues.close();
    }
}

/// E12: returns true if other results have used up the space of the command's request or block.
fn has_no_room(answer: &Answer) -> bool {
    matches!(answer, Answer::Refused { code, .. } if code == REQUEST_RESULTS_FULL || code == BLOCK_RESULTS_FULL)
}

fn report(callers: Vec<Caller>, error: &BatchError) {
    for caller in callers {
        drop(caller.reply.send(Err(error.clone())));
    }
}
