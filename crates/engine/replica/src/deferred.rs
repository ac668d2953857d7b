//! Keeps a proposal's batches from the protocol until they are endorsed or verified (C20, C21).
//!
//! The protocol gets the header and the leader's PREPARE at once, as if the batches had not been
//! sent inline, and gets the batches later, as if it had fetched them. Until then they exist only
//! here. They cannot reach the log, the request pool, a cache or a peer.

use crate::action::Action;
use crate::counters::Counters;
use crate::event::JobId;
use crate::intake::{Arrival, Intake};
use crate::replica::{Replica, StepTime};
use outvote_crypto::{PendingBatches, PendingMessage};
use outvote_protocol::{Input, Note};
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{Digest, Instant, ReplicaId, Sequence};

/// The maximum number of proposals whose batches are deferred, enough for a full pipeline. Further
/// proposals are verified at once.
pub const MAX_DEFERRED_PROPOSALS: usize = 8;
/// The maximum encoded size of those proposals.
const MAX_DEFERRED_BYTES: usize = MAX_MESSAGE_BYTES;

struct DeferredProposal {
    leader: ReplicaId,
    /// `None` once the batches are released or no longer needed.
    batches: Option<PendingBatches>,
    bytes: usize,
    /// When to stop waiting for an endorsement.
    due: Instant,
    /// The verification job, once the wait is over. The entry keeps its place until the job has
    /// finished, which limits the number of jobs (B3).
    job: Option<JobId>,
    /// The block's ID, while the protocol has been told not to fetch its batches.
    announced: Option<Digest>,
    /// The block's sequence number, once its batches have been released unverified.
    endorsed: Option<Sequence>,
}

/// The proposals whose batches the protocol has not seen yet, in order of arrival.
#[derive(Default)]
pub(crate) struct DeferredProposals(Vec<DeferredProposal>);

impl DeferredProposals {
    fn bytes(&self) -> usize {
        self.0.iter().map(|proposal| proposal.bytes).sum()
    }

    pub(crate) fn has_room_for(&self, bytes: usize) -> bool {
        self.0.len() < MAX_DEFERRED_PROPOSALS && self.bytes() + bytes <= MAX_DEFERRED_BYTES
    }

    pub(crate) fn has_job(&self, job: JobId) -> bool {
        self.0.iter().any(|proposal| proposal.job == Some(job))
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.0.len() <= MAX_DEFERRED_PROPOSALS, "too many proposals are deferred");
        assert!(self.bytes() <= MAX_DEFERRED_BYTES, "the deferred proposals are too large");
    }
}

impl Intake {
    /// Sets a proposal's batches aside until `due`, and verifies the rest of it.
    pub(crate) fn defer(
        &mut self,
        leader: ReplicaId,
        mut pending: PendingMessage,
        bytes: usize,
        due: Instant,
        counters: &mut Counters,
    ) -> Arrival {
        let batches = pending.split_off_batches();
        let arrival = self.verify_inline(leader, pending, counters);
        if arrival.is_ok() {
            self.deferred.0.push(DeferredProposal {
                leader,
                batches,
                bytes,
                due,
                job: None,
                announced: None,
                endorsed: None,
            });
        }
        arrival
    }
}

impl Replica {
    /// C20: passes the batches of endorsed blocks to the protocol, even if their job is running.
    pub(crate) fn release_endorsed(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        for index in 0..self.intake.deferred.0.len() {
            let proposal = &mut self.intake.deferred.0[index];
            let is_ready = |batches: &mut PendingBatches| {
                let (rank, id) = batches.block();
                self.rules.is_endorsed(rank, id) && self.rules.lacks_batches(&id)
            };
            let Some(batches) = proposal.batches.take_if(is_ready) else { continue };
            let from = proposal.leader;
            let skipped = batches.unchecked() as u64;
            let sequence = *proposal.endorsed.insert(batches.block().0.sequence);
            actions.push(Action::Note(Note::Unverified { sequence }));
            self.counters.signatures_endorsed = self.counters.signatures_endorsed.saturating_add(skipped);
            if let Some(message) = batches.accept_endorsed() {
                self.feed(at, Input::Message { from, message }, actions);
            }
        }
    }

    /// Acts on what the protocol has just learned: releases endorsed batches, and drops those that
    /// it has obtained elsewhere or has no use for.
    pub(crate) fn update_deferred(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        self.intake.delegation.update_scores(&self.rules, at.now);
        self.release_endorsed(at, actions);
        for index in 0..self.intake.deferred.0.len() {
            let proposal = &mut self.intake.deferred.0[index];
            proposal.batches.take_if(|batches| !self.rules.lacks_batches(&batches.block().1));
            let held = proposal.batches.as_ref().map(|batches| batches.block().1);
            let announced = std::mem::replace(&mut proposal.announced, held);
            if let Some(id) = held.xor(announced) {
                self.feed(at, Input::BatchesDeferred { id, is_deferred: held.is_some() }, actions);
            }
        }
        self.intake.deferred.0.retain(|proposal| proposal.batches.is_some() || proposal.job.is_some());
    }

    /// Returns when the next wait for an endorsement ends.
    pub(crate) fn deferred_due(&self) -> Option<Instant> {
        let waiting = self.intake.deferred.0.iter().filter(|proposal| proposal.job.is_none());
        let due = waiting.map(|proposal| proposal.due).min()?;
        Some(if self.rules.may_await_endorsement() { due } else { self.intake.now })
    }

    /// C21: starts verifying the batches whose endorsement has not arrived in time.
    pub(crate) fn verify_overdue(&mut self, at: StepTime, actions: &mut Vec<Action>) {
        self.update_deferred(at, actions);
        let may_wait = self.rules.may_await_endorsement();
        for index in 0..self.intake.deferred.0.len() {
            let proposal = &mut self.intake.deferred.0[index];
            let is_overdue = proposal.job.is_none() && (proposal.due <= at.now || !may_wait);
            let Some(batches) = proposal.batches.as_mut().filter(|_| is_overdue) else { continue };
            let from = proposal.leader;
            let checks = batches.take_checks();
            let job = self.intake.next_job_id();
            self.intake.deferred.0[index].job = Some(job);
            self.counters.endorsements_missed = self.counters.endorsements_missed.saturating_add(1);
            actions.push(Action::Verify { job, from, checks });
        }
    }

    /// Passes on the valid batches of a job that `verify_overdue` started, and reports the others.
    pub(crate) fn on_deferred_checked(
        &mut self,
        at: StepTime,
        job: JobId,
        verdicts: &[bool],
        actions: &mut Vec<Action>,
    ) {
        let finished = self.intake.deferred.0.extract_if(.., |proposal| proposal.job == Some(job)).next();
        let Some(DeferredProposal { leader: from, batches, announced, endorsed, .. }) = finished else {
            return;
        };
        if let Some(batches) = batches {
            let arrival = self.intake.finish(from, batches.into_message(), verdicts, &mut self.counters);
            // N8, V4: an invalid batch makes the protocol suspect the leader, as without a wait.
            self.on_arrival(at, from, arrival, actions);
        } else if self.intake.count_invalid(from, verdicts, &mut self.counters) > 0 {
            // X6: the endorsement has overtaken this job, so it is too late to withhold the vote.
            actions.extend(endorsed.map(|sequence| Action::Note(Note::Forged { sequence, leader: from })));
        }
        if let Some(id) = announced {
            self.feed(at, Input::BatchesDeferred { id, is_deferred: false }, actions);
        }
    }
}
