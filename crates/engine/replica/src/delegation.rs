//! Decides whether a follower leaves a proposal's client signatures to the block's verifiers, and
//! how long it waits for them (C21).
//!
//! Waiting adds a network trip, so it pays only if a verifier's PREPARE arrives soon after this
//! replica would have finished verifying. The replica times the verifiers of large proposals
//! even if it does not trust them. It therefore finds out at no cost whether a verifier is distant,
//! overloaded or offline, and when it has recovered.

use crate::deferred::MAX_DEFERRED_PROPOSALS;
use outvote_crypto::PendingMessage;
use outvote_protocol::{Replica as Rules, Tunables};
use outvote_types::{Digest, Instant, Message, Rank, ReplicaId};

/// What a late PREPARE subtracts from its verifier's score. A timely one adds 1, so a verifier
/// stays trusted only if at most one of five is late. A higher penalty would also exclude honest
/// verifiers on a busy machine.
const PENALTY: usize = 4;
/// The replica waits only for verifiers with at least this score. The range below it lets a
/// verifier pay in full for a whole pipeline of waits that it misses at once.
const SCORE_TRUSTED: usize = PENALTY * MAX_DEFERRED_PROPOSALS;
/// The initial score. A new verifier is trusted after two timely votes.
const SCORE_INITIAL: usize = SCORE_TRUSTED - 2;
/// The highest score. Four late votes in a row always end the waiting.
const SCORE_MAX: usize = SCORE_TRUSTED + 4 * PENALTY - 1;
/// The maximum number of votes that are timed at once, per replica in the committee.
const TIMED_PER_REPLICA: usize = 16;
/// The longest wait is the initial view timeout divided by this number.
const WAITS_PER_VIEW_TIMEOUT: u64 = 4;
/// A wait may exceed this replica's expected verification time by the initial view timeout divided
/// by this number.
const DELAYS_PER_VIEW_TIMEOUT: u64 = 15;
/// A verifier may take this many times as long as this replica expects to need. On a saturated
/// machine, the time varies so much that a smaller factor makes honest verifiers seem late.
const WAIT_FACTOR: u64 = 3;

/// A verifier's PREPARE that has not arrived yet.
struct AwaitedVote {
    verifier: ReplicaId,
    rank: Rank,
    id: Digest,
    due: Instant,
}

/// The measurements of this replica's own verification and of the verifiers' punctuality.
pub(crate) struct Delegation {
    signatures_min: usize,
    slack_us: u64,
    wait_max_us: u64,
    delay_max_us: u64,
    /// The moving average of the time that verifying a proposal takes here, per signature. It
    /// includes the time in the queue, and is 0 before the first measurement.
    signature_ns: u64,
    /// Each replica's score as a verifier.
    scores: Vec<usize>,
    awaited: Vec<AwaitedVote>,
}

impl Delegation {
    pub(crate) fn new(tunables: &Tunables, n: usize) -> Self {
        Self {
            signatures_min: tunables.delegation_signatures_min.map_or(usize::MAX, |min| min.max(1)),
            slack_us: tunables.delegation_slack_us,
            wait_max_us: tunables.timeout_base_us / WAITS_PER_VIEW_TIMEOUT,
            delay_max_us: tunables.timeout_base_us / DELAYS_PER_VIEW_TIMEOUT,
            signature_ns: 0,
            scores: vec![SCORE_INITIAL; n],
            awaited: Vec::new(),
        }
    }

    /// Records how long a verification job took.
    pub(crate) fn measure(&mut self, pending: &PendingMessage, verdicts: &[bool], took_us: u64) {
        let signatures = pending.client_signatures();
        // Invalid signatures take much longer to find, so a liar could use them to extend the wait.
        if signatures >= self.signatures_min && verdicts.iter().all(|is_valid| *is_valid) {
            let old = self.signature_ns;
            let new = took_us.saturating_mul(1_000) / signatures as u64;
            self.signature_ns = if old == 0 { new } else { old - old / 4 + new / 4 };
        }
    }

    /// Returns until when a proposal's batches may wait for an endorsement, or `None` if the
    /// message must be verified now.
    pub(crate) fn try_delegate(
        &mut self,
        from: ReplicaId,
        pending: &PendingMessage,
        rules: &Rules,
        now: Instant,
    ) -> Option<Instant> {
        let Message::Propose(propose) = pending.message() else { return None };
        let header = &propose.header.body;
        let signatures = pending.client_signatures();
        // Only the leader can start a measurement. Another liar can still lower an honest
        // verifier's score, by delaying the parent block that the verifier must prepare first (N6).
        // The replica then verifies more blocks itself, as it would without delegation.
        if signatures < self.signatures_min || from != header.leader {
            return None;
        }
        let rank = header.rank();
        let id = propose.prepare.body.id;
        let verifying_us = self.signature_ns.saturating_mul(signatures as u64) / 1_000;
        let wait_us = verifying_us.saturating_mul(WAIT_FACTOR).saturating_add(self.slack_us);
        // A wait that ends too soon costs little, because the endorsement can still overtake this
        // replica's own verification.
        let due = now.plus(wait_us.min(verifying_us.saturating_add(self.delay_max_us)).min(self.wait_max_us));
        // The replica does not wait for a vote that it cannot time, which could be late for free.
        let room = TIMED_PER_REPLICA * self.scores.len() - self.awaited.len();
        // While followers relay requests, they all verify every block, and honest verifiers are
        // slow. Timing those would keep them distrusted long after the overload.
        let may_time = |all: &Vec<ReplicaId>| all.len() <= room && rules.may_await_endorsement();
        let verifiers = rules.other_verifiers(header).filter(may_time);
        for verifier in verifiers.iter().flatten().copied() {
            self.awaited.push(AwaitedVote { verifier, rank, id, due });
        }
        let is_trusted = |verifier: &ReplicaId| self.scores[verifier.index()] >= SCORE_TRUSTED;
        let may_wait = verifiers.is_some_and(|all| all.iter().all(is_trusted));
        // A replica that gets the proposal after its endorsement has nothing to wait for.
        (may_wait || rules.is_endorsed(rank, id)).then_some(due)
    }

    /// Returns true if the message is a verifier's timely PREPARE. Such a vote is verified even
    /// after a quorum of others (N16), or its verifier would seem late.
    pub(crate) fn awaits(&self, from: ReplicaId, message: &Message, now: Instant) -> bool {
        let Message::Prepare(prepare) = message else { return false };
        let vote = &prepare.vote.body;
        let is_it =
            |awaited: &AwaitedVote| awaited.verifier == from && awaited.id == vote.id && now <= awaited.due;
        vote.replica == from && self.awaited.iter().any(is_it)
    }

    /// Scores the awaited votes that have arrived or are overdue. Call this after every message.
    pub(crate) fn update_scores(&mut self, rules: &Rules, now: Instant) {
        self.awaited.retain(|AwaitedVote { verifier, rank, id, due }| {
            let score = &mut self.scores[verifier.index()];
            if now > *due {
                *score = score.saturating_sub(PENALTY);
            } else if rules.has_prepare_from(*verifier, *rank, *id) {
                *score = (*score + 1).min(SCORE_MAX);
            } else {
                return true;
            }
            false
        });
    }
}
