//! The state of one request that is waiting for its outcome.

use crate::output::{BatchResults, Committed, OperationResult, Outcome, Rejected, RequestId};
use crate::tally::{BlockResult, Decision, Tally};
use crate::timers::after_ms;
use outvote_types::client::{OperationOutcome, ProvenResult};
use outvote_types::{Answer, Digest, Instant, ReplicaId, Reply, Request, ResultKind, Sequence, Signed};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of characters from a replica's error text that are shown to the user.
const MAX_REASON_CHARACTERS: usize = 300;

/// The error code for a request whose nonce was used by a different request.
pub(crate) const NONCE_REUSED_CODE: &str = "nonce-reused";
/// The explanation and advice that accompany `NONCE_REUSED_CODE`.
const NONCE_REUSED: &str = "another request has already used this nonce (request number), so this request was not executed. Make \
     sure that only one program uses this key at a time. If so, the other request came from an earlier \
     run, and you can submit yours again";

/// A set of replicas, stored as a bitmask. A committee has at most 128 members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReplicaSet(u128);

impl ReplicaSet {
    /// Adds `id`, and returns true if it was not in the set before.
    pub(crate) const fn add(&mut self, id: ReplicaId) -> bool {
        let fresh = !self.has(id);
        self.0 |= 1u128 << (id.0 % 128);
        fresh
    }

    pub(crate) const fn remove(&mut self, id: ReplicaId) {
        self.0 &= !(1u128 << (id.0 % 128));
    }

    pub(crate) const fn has(self, id: ReplicaId) -> bool {
        self.0 & (1u128 << (id.0 % 128)) != 0
    }

    pub(crate) const fn clear(&mut self) {
        self.0 = 0;
    }

    pub(crate) const fn count(self) -> usize {
        self.0.count_ones() as usize
    }
}

/// The follow-up that one replica's result requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FollowUp {
    /// No follow-up is needed, beyond checking whether the request is now decided.
    Nothing,
    /// The replica had already executed the request, so ask it for the original result.
    AskOriginal,
    /// The request arrived before an earlier request of its session, and the replica had no room to
    /// hold it.
    NotHeld,
}

/// A request without an outcome, together with everything that replicas have reported about it.
#[derive(Debug)]
pub(crate) struct Pending {
    pub(crate) request: Request,
    pub(crate) digest: Digest,
    /// The size of the encoded request.
    pub(crate) bytes: u64,
    /// The size of this request and of the session's earlier ones, when it was last sent.
    pub(crate) bytes_in_flight: u64,
    /// The time until which the last transmission may be on its way, so that no copy follows it.
    pub(crate) transit_until: Instant,
    /// Whether the request came from `Pool::submit_batch`.
    pub(crate) is_batch: bool,
    /// The time at which the caller submitted or last retried the request.
    pub(crate) launched: Instant,
    /// The time at which the request is reported as pending.
    pub(crate) deadline: Instant,
    /// The time at which the request is broadcast to all replicas. Set to the maximum [`Instant`]
    /// afterwards.
    pub(crate) broadcast_at: Instant,
    /// The time of the next retransmission.
    pub(crate) resend_at: Instant,
    /// The current retransmission interval in milliseconds.
    pub(crate) backoff_ms: u64,
    /// Whether the request is now sent to all replicas rather than `f + 1`.
    pub(crate) is_broadcast: bool,
    /// Whether the request is parked because its deadline passed. Results are still counted, but
    /// the request is not sent again until the caller retries it or submits a later request that
    /// depends on it.
    pub(crate) parked: bool,
    /// The time since which, in the current attempt, the nonce has been known to be used by this
    /// request or another. The maximum [`Instant`] if the nonce is not known to be used.
    pub(crate) nonce_used_at: Instant,
    /// Whether the request has been reported as pending, so that no caller is waiting for its
    /// outcome.
    pub(crate) is_reported_pending: bool,
    /// Whether the request has been sent in the current attempt.
    pub(crate) is_sent: bool,
    /// The time at which the request was sent, or at which the attempt started if it has not been
    /// sent yet.
    pub(crate) sent_at: Instant,
    /// Whether the request is due to be sent but is waiting for earlier requests of its session.
    pub(crate) is_deferred: bool,
    /// The time for which the request's timer is set.
    pub(crate) timer_at: Instant,
    /// The replicas that have been asked for the original result since the last retransmission.
    pub(crate) asked: ReplicaSet,
    /// The replicas that responded "busy", each with the time at which to resend the request to it.
    pub(crate) waiting_for: BTreeMap<ReplicaId, Instant>,
    /// The number of "busy" responses from each replica, for exponential backoff.
    pub(crate) busy: BTreeMap<ReplicaId, u32>,
    tally: Tally,
    invalid: BTreeMap<ReplicaId, String>,
    /// The replicas that report that a different request was executed with this nonce.
    displaced: ReplicaSet,
    /// The replicas that report that they had no room to hold this request.
    not_held: ReplicaSet,
}

impl Pending {
    /// Clears the per-replica lookups, backoffs and results, because replica IDs may differ after a
    /// membership change.
    pub(crate) fn forget_members(&mut self) {
        (self.asked, self.waiting_for, self.busy, self.tally) = Default::default();
        self.transit_until = Instant(0);
    }

    pub(crate) fn new(request: Request, digest: Digest) -> Self {
        let never = Instant(u64::MAX);
        Self {
            bytes: request.encoded_bytes() as u64,
            bytes_in_flight: 0,
            transit_until: Instant(0),
            request,
            digest,
            is_batch: false,
            launched: never,
            deadline: never,
            broadcast_at: never,
            resend_at: never,
            backoff_ms: 0,
            is_broadcast: false,
            parked: false,
            nonce_used_at: never,
            is_reported_pending: false,
            is_sent: false,
            sent_at: never,
            is_deferred: false,
            timer_at: never,
            asked: ReplicaSet::default(),
            waiting_for: BTreeMap::new(),
            busy: BTreeMap::new(),
            tally: Tally::default(),
            invalid: BTreeMap::new(),
            displaced: ReplicaSet::default(),
            not_held: ReplicaSet::default(),
        }
    }

    /// R4: schedules the broadcast to all replicas after half the retry timeout, and the first
    /// retransmission after `backoff_ms`.
    pub(crate) const fn start_timers(&mut self, now: Instant, retry_timeout_ms: u64, backoff_ms: u64) {
        self.sent_at = now;
        self.broadcast_at = after_ms(now, retry_timeout_ms / 2);
        self.resend_at = after_ms(now, backoff_ms);
    }

    /// Returns the time of the request's next deadline, retransmission or broadcast.
    pub(crate) fn next_timeout(&self) -> Instant {
        // R4: the retry timeout only starts once the request has been sent. Under overload most
        // requests queue in the client for seconds, and waking up for each of them would cost as
        // much as sending it.
        if self.is_sent { self.deadline.min(self.resend_at).min(self.broadcast_at) } else { self.deadline }
    }

    /// Returns true if this result from `from` is for this request and is not already recorded.
    /// Called before verifying the signature, to avoid needless work.
    pub(crate) fn wants(&self, from: ReplicaId, result: &ProvenResult, block_result: &BlockResult) -> bool {
        // A request is executed entirely in one block, and honest replicas send all of its results
        // together.
        result.request == self.digest
            && result.operations.len() == self.request.body.operations.len()
            && !self.tally.has(from, block_result)
    }

    /// Processes a result for which `wants` returned true. The caller must have verified the
    /// reply's signature and the Merkle proof.
    pub(crate) fn on_result(&mut self, reply: &Arc<Signed<Reply>>, result: ProvenResult) -> FollowUp {
        // The first operation's kind is representative, because operations of one request differ
        // only in whether the application rejected them.
        let Some(kind) = result.operations.first().map(|first| first.kind) else {
            return FollowUp::Nothing;
        };
        match kind {
            // E3: a held request gets its final result in the block that releases it.
            ResultKind::Held => FollowUp::Nothing,
            // E4: the request was executed earlier, and only the original result leaves can prove
            // its outcome.
            ResultKind::Duplicate if self.asked.add(reply.body.replica) => FollowUp::AskOriginal,
            ResultKind::Duplicate => FollowUp::Nothing,
            // E6: the session is unchanged, so the request can be sent again.
            ResultKind::TooFar => FollowUp::NotHeld,
            // E9: the request was only deferred. It is retransmitted like any other request without
            // an outcome.
            ResultKind::Refused if result.operations.iter().all(|one| kind.is_put_off(&one.answer)) => {
                FollowUp::Nothing
            }
            ResultKind::Applied | ResultKind::NonceReused | ResultKind::Refused => {
                self.tally.add(reply, result.position, result.operations.into_inner());
                FollowUp::Nothing
            }
        }
    }

    /// Records a replica's report that it could not hold the request. Once `weak` replicas agree,
    /// the request is marked for resending at the session's next outcome, which is usually that of
    /// the missing predecessor. Otherwise, if other clients fill the space for held requests (E3),
    /// a leader that reverses the order could make every request wait for its own retransmission
    /// timer.
    pub(crate) fn on_not_held(&mut self, from: ReplicaId, weak: usize) {
        self.not_held.add(from);
        if self.not_held.count() >= weak {
            self.not_held.clear();
            self.is_deferred = true;
        }
    }

    /// Records a replica's report that the request is invalid.
    pub(crate) fn on_invalid(&mut self, from: ReplicaId, reason: &[u8]) {
        let text = String::from_utf8_lossy(reason);
        let text = text.chars().filter(|c| !c.is_control()).take(MAX_REASON_CHARACTERS).collect();
        self.invalid.insert(from, text);
    }

    /// Returns true if `from` newly reports that a different request was executed with this nonce.
    /// This request can then never be executed (E2). If it arrives much later, replicas mistake it
    /// for a duplicate (E4), so this report is the only way to learn the truth.
    pub(crate) fn is_displaced(&self, from: ReplicaId, result: &ProvenResult) -> bool {
        let is_end = result.operations.iter().any(|operation| operation.kind.is_end(&operation.answer));
        result.request != self.digest && is_end && !self.displaced.has(from)
    }

    /// Records a replica's result for a different request with this nonce. Returns true if it
    /// counts towards rejecting this request.
    pub(crate) fn on_other(&mut self, from: ReplicaId, result: &ProvenResult) -> bool {
        self.is_displaced(from, result) && self.displaced.add(from)
    }

    /// Discards all reports that the request is invalid, after the client has found it to be valid.
    pub(crate) fn forget_invalid(&mut self) {
        self.invalid.clear();
    }

    /// Returns true if `weak` replicas report that the request is invalid. An invalid request is
    /// never ordered (N8), so its nonce remains unused.
    pub(crate) fn is_invalid(&self, weak: usize) -> bool {
        self.invalid.len() >= weak
    }

    /// R3: returns the committed or rejected outcome once `weak` replicas agree on it, and `None`
    /// until then.
    pub(crate) fn outcome(&self, weak: usize) -> Option<Outcome> {
        if self.is_invalid(weak) {
            return Some(Outcome::Rejected(self.invalid_reason()));
        }
        // E5: a different request has used this nonce.
        if self.displaced.count() >= weak {
            return Some(Outcome::Rejected(nonce_reused()));
        }
        let Decision { block_result, results, proof, .. } = self.tally.decision(weak)?;
        // R6: only "applied" proves execution.
        if !results.iter().any(|result| result.kind == ResultKind::Applied) {
            return results.first().map(|first| Outcome::Rejected(refusal(first)));
        }
        let results = results.iter().zip(0u32..).map(|(result, index)| {
            let kind = result.kind;
            let answer = result.answer.clone();
            OperationResult { index, kind, answer }
        });
        let results = results.collect();
        let sequence = block_result.sequence;
        let block = block_result.id;
        let request = self.digest;
        Some(Outcome::Committed(Committed { sequence, block, request, results, proof }))
    }

    /// R3: returns the results of an executed batch once `weak` replicas agree on them. Returns
    /// `None` until then, and for every other request.
    pub(crate) fn batch_results(&self, request_id: RequestId, weak: usize) -> Option<BatchResults> {
        let Decision { block_result, position, results, .. } =
            self.is_batch.then(|| self.tally.decision(weak))??;
        // E5: a request whose nonce was used by another request never reached the application.
        if results.iter().any(|result| result.kind == ResultKind::NonceReused) {
            return None;
        }
        let answers = results.iter().map(|result| result.answer.clone()).collect();
        let request = self.request.clone();
        Some(BatchResults { request_id, request, sequence: block_result.sequence, position, answers })
    }

    /// Returns the block in which `weak` replicas agree that the request got its result.
    pub(crate) fn decided_at(&self, weak: usize) -> Option<Sequence> {
        self.tally.decision(weak).map(|decision| decision.block_result.sequence)
    }

    /// Returns true if more than `liars` replicas disagree with the most common result.
    pub(crate) fn is_contradicted(&self, liars: usize) -> bool {
        self.tally.is_contradicted(liars)
    }

    /// Returns a rejection with the reason that most replicas gave.
    fn invalid_reason(&self) -> Rejected {
        let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
        for reason in self.invalid.values() {
            *counts.entry(reason).or_default() += 1;
        }
        let best = counts.iter().max_by_key(|(_, count)| **count).map(|(reason, _)| (*reason).clone());
        Rejected { code: "invalid".into(), reason: best.unwrap_or_default() }
    }
}

fn nonce_reused() -> Rejected {
    Rejected { code: NONCE_REUSED_CODE.into(), reason: NONCE_REUSED.into() }
}

fn refusal(result: &OperationOutcome) -> Rejected {
    match (result.kind, &result.answer) {
        (ResultKind::NonceReused, _) => nonce_reused(),
        (_, Answer::Refused { code, message }) => Rejected { code: code.clone(), reason: message.clone() },
        (_, Answer::Done(_)) => {
            Rejected { code: "refused".into(), reason: "the request was rejected without a reason".into() }
        }
    }
}
