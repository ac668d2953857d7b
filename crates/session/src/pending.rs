//! One request on its way to an outcome.

use crate::output::{Committed, OperationResult, Outcome, Rejected};
use crate::tally::{Decision, Tally, Word};
use crate::timers::after_ms;
use outvote_types::client::{OperationOutcome, ProvenResult};
use outvote_types::{Answer, Digest, Instant, ReplicaId, Reply, Request, ResultKind, Signed};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Characters of a replica's own words that are shown to a user at most.
const MAX_REASON_CHARACTERS: usize = 300;

/// The code of a request under whose nonce another one was ordered.
pub(crate) const NONCE_REUSED_CODE: &str = "nonce-reused";
/// What replicas mean by it, and what to do.
const NONCE_REUSED: &str = "another request was ordered under this session's nonce. A key is for one program \
                            at a time; if no other has it, that one was still on its way when this program \
                            was started: submit yours again";

/// A set of replicas as bits; a committee has at most 128 members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Members(u128);

impl Members {
    /// Adds `id`; says whether it is new.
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

/// What one replica's result led to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Weighed {
    /// Nothing of interest.
    Nothing,
    /// The replica executed it earlier: ask it for the original result.
    AskOriginal,
    /// It came before an earlier one of its session, and there was no room to hold it.
    NotHeld,
}

/// A request without an outcome, with all claims about it.
#[derive(Debug)]
pub(crate) struct Pending {
    pub(crate) request: Request,
    pub(crate) digest: Digest,
    /// When it was sent first, or somebody asked again.
    pub(crate) launched: Instant,
    /// When the outcome becomes "pending".
    pub(crate) deadline: Instant,
    /// When it goes to every replica; [`Instant`]'s maximum once it did.
    pub(crate) spread_at: Instant,
    /// When it is sent again.
    pub(crate) resend_at: Instant,
    /// The pause after the next sending, milliseconds.
    pub(crate) pause_ms: u64,
    /// Whether it goes to every replica by now.
    pub(crate) spread: bool,
    /// Whether the deadline passed: results are still weighed, but nothing is sent until somebody
    /// asks again, or submits something that must run after it.
    pub(crate) parked: bool,
    /// Since when it is known that its nonce was used up, by it or by another one, while nobody has
    /// told its outcome since it was launched; [`Instant`]'s maximum if it is not.
    pub(crate) passed_at: Instant,
    /// Whether "pending" was said of it, so that nobody waits for its outcome now.
    pub(crate) is_told: bool,
    /// Whether it was sent since it was launched.
    pub(crate) is_sent: bool,
    /// When it was, or was launched.
    pub(crate) sent_at: Instant,
    /// Whether it is due to be sent and waits for the session's earlier ones.
    pub(crate) put_off: bool,
    /// The timer that is set for it.
    pub(crate) timer_at: Instant,
    /// Replicas asked for the original result since the last retransmission.
    pub(crate) asked: Members,
    /// Replicas that were too busy for it, each with the moment at which it goes there again.
    pub(crate) waiting_for: BTreeMap<ReplicaId, Instant>,
    /// How often each replica was too busy, for the pauses' growth.
    pub(crate) busy: BTreeMap<ReplicaId, u32>,
    tally: Tally,
    invalid: BTreeMap<ReplicaId, String>,
    /// Replicas that say that another request was executed under its nonce.
    displaced: Members,
    /// Replicas that say that there was no room to hold it.
    not_held: Members,
}

impl Pending {
    /// Forgets whom it asked, and what they said.
    pub(crate) fn forget_members(&mut self) {
        (self.asked, self.waiting_for, self.busy, self.tally) = Default::default();
    }

    pub(crate) fn new(request: Request, digest: Digest) -> Self {
        let never = Instant(u64::MAX);
        Self {
            request,
            digest,
            launched: never,
            deadline: never,
            spread_at: never,
            resend_at: never,
            pause_ms: 0,
            spread: false,
            parked: false,
            passed_at: never,
            is_told: false,
            is_sent: false,
            sent_at: never,
            put_off: false,
            timer_at: never,
            asked: Members::default(),
            waiting_for: BTreeMap::new(),
            busy: BTreeMap::new(),
            tally: Tally::default(),
            invalid: BTreeMap::new(),
            displaced: Members::default(),
            not_held: Members::default(),
        }
    }

    /// R4: when half the patience is gone it goes to every replica, and after a pause it is sent
    /// again.
    pub(crate) const fn start_clocks(&mut self, now: Instant, patience_ms: u64, pause_ms: u64) {
        self.sent_at = now;
        self.spread_at = after_ms(now, patience_ms / 2);
        self.resend_at = after_ms(now, pause_ms);
    }

    /// The earliest moment at which something is to be done for it.
    pub(crate) fn next_moment(&self) -> Instant {
        let due = self.deadline.min(self.resend_at);
        // R4: patience with replicas begins when they have it. Where more is asked than they can
        // do, most requests wait for their turn here for seconds, and to look at each of them every
        // time would cost this client as much as to send it.
        if self.is_sent { due.min(self.spread_at) } else { due }
    }

    /// Whether a result from `from` under this word can still matter; asked before its signature is
    /// checked.
    pub(crate) fn wants(&self, from: ReplicaId, result: &ProvenResult, word: &Word) -> bool {
        // One block executes a whole request, and honest replicas tell all that came of it
        // together.
        result.request == self.digest
            && result.operations.len() == self.request.body.operations.len()
            && !self.tally.has(from, word)
    }

    /// Weighs a result that is wanted. That its replica signed the root, and that its leaves stand
    /// under it, was checked.
    pub(crate) fn weigh(&mut self, reply: &Arc<Signed<Reply>>, result: ProvenResult) -> Weighed {
        // Only what the application itself refuses differs between the operations of a request.
        let Some(kind) = result.operations.first().map(|first| first.kind) else {
            return Weighed::Nothing;
        };
        match kind {
            // E3: its final result comes with the block that releases it.
            ResultKind::Held => Weighed::Nothing,
            // E4: executed before; only the original leaves prove it.
            ResultKind::Duplicate if self.asked.add(reply.body.replica) => Weighed::AskOriginal,
            ResultKind::Duplicate => Weighed::Nothing,
            // E6: the session is as it was.
            ResultKind::TooFar => Weighed::NotHeld,
            // E9: not now; sent again like any other that got no outcome.
            ResultKind::Refused if result.operations.iter().all(|one| kind.is_put_off(&one.answer)) => {
                Weighed::Nothing
            }
            ResultKind::Applied | ResultKind::NonceReused | ResultKind::Refused => {
                self.tally.add(reply, result.operations.into_inner());
                Weighed::Nothing
            }
        }
    }

    /// Takes a replica's word that it was not held. Once one of them is honest, it goes out again
    /// when the next of its session has its outcome: as a rule that is the one which was missing,
    /// and a leader that turns the order round, while others have taken all the room (E3), would
    /// else have each wait for its own clock.
    pub(crate) fn on_not_held(&mut self, from: ReplicaId, weak: usize) {
        self.not_held.add(from);
        if self.not_held.count() >= weak {
            self.not_held.clear();
            self.put_off = true;
        }
    }

    /// Takes a replica's word that the request's bytes are invalid.
    pub(crate) fn on_invalid(&mut self, from: ReplicaId, reason: &[u8]) {
        let words = String::from_utf8_lossy(reason);
        let words = words.chars().filter(|c| !c.is_control()).take(MAX_REASON_CHARACTERS).collect();
        self.invalid.insert(from, words);
    }

    /// Whether `from` says, and has not said before, that another request was executed under this
    /// nonce. Where one was, this one never is (E2), and if it comes long after, replicas take it
    /// for a duplicate (E4) and have no other word for it.
    pub(crate) fn is_displaced(&self, from: ReplicaId, result: &ProvenResult) -> bool {
        let is_end = result.operations.iter().any(|operation| operation.kind.is_end(&operation.answer));
        result.request != self.digest && is_end && !self.displaced.has(from)
    }

    /// Takes a replica's word on another request under this nonce; says whether it matters.
    pub(crate) fn on_other(&mut self, from: ReplicaId, result: &ProvenResult) -> bool {
        self.is_displaced(from, result) && self.displaced.add(from)
    }

    /// They are not: all that was said of them is forgotten.
    pub(crate) fn forget_invalid(&mut self) {
        self.invalid.clear();
    }

    /// Whether `weak` replicas say that its bytes are invalid. Such a request is never ordered
    /// (N8), so its nonce is still to be used.
    pub(crate) fn is_invalid(&self, weak: usize) -> bool {
        self.invalid.len() >= weak
    }

    /// R3: committed or rejected as soon as `weak` replicas say the same, otherwise not decided.
    pub(crate) fn outcome(&self, weak: usize) -> Option<Outcome> {
        if self.is_invalid(weak) {
            return Some(Outcome::Rejected(self.invalid_reason()));
        }
        // E5
        if self.displaced.count() >= weak {
            return Some(Outcome::Rejected(nonce_reused()));
        }
        let Decision { word, results, proof } = self.tally.decision(weak)?;
        // R6: only "applied" proves execution.
        if !results.iter().any(|result| result.kind == ResultKind::Applied) {
            return results.first().map(|first| Outcome::Rejected(refusal(first)));
        }
        let results = results.iter().zip(0u32..).map(|(result, index)| {
            let (kind, answer) = (result.kind, result.answer.clone());
            OperationResult { index, kind, answer }
        });
        let results = results.collect();
        let (sequence, block, request) = (word.sequence, word.id, self.digest);
        Some(Outcome::Committed(Committed { sequence, block, request, results, proof }))
    }

    /// Whether more than `liars` replicas contradict all others about it.
    pub(crate) fn is_contradicted(&self, liars: usize) -> bool {
        self.tally.is_contradicted(liars)
    }

    /// The reason that most replicas gave.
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
            Rejected { code: "refused".into(), reason: "refused without a reason".into() }
        }
    }
}
