//! Charges each executed block's unsuccessful requests to accounts and to replicas (P17 to P20).

use super::Executor;
use crate::error::ExecutionError;
use crate::result::ExecutedOperation;
use crate::state::{Backend, BackendError, Key, Row, layout};
use outvote_admission::{Assignment, Candidate, Charge, Debts, Executed, Fate, Outcome, Payer, StoredDebts};
use outvote_application::Account;
use outvote_types::checkpoint::FIRST_TICK_NONCE;
use outvote_types::disk_budget::{BLOCK_BYTES, ReplicaDebts};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Answer, Block, Committee, Digest, PublicKey, ReplicaId, Request, ResultKind, Sequence, decode, encode,
};
use std::collections::BTreeMap;

/// The debts, and what is needed to keep them up to date.
pub(crate) struct Charges {
    pub(crate) debts: Debts,
    /// The debts as the database has them.
    stored: StoredDebts,
    /// P20: the replicas that have forwarded requests of the next block.
    pub(crate) forwarders: (Sequence, BTreeMap<Digest, ReplicaId>),
    /// True if the last block is the first of its view, or has fired a timer.
    pub(super) is_opening: bool,
    pub(super) has_fired_timer: bool,
    /// True if a replica's debt has changed since consensus was last told.
    pub(crate) is_report_due: bool,
}

impl Charges {
    /// P18: reads the stored debts. They are only a precaution, so an unreadable row is ignored.
    pub(super) fn read(backend: &dyn Backend) -> Result<Self, BackendError> {
        let row = backend.get(layout::DEBTS)?.filter(|_| !injected_bugs::is_on(Bug::DebtsLostAtRestart));
        let stored: StoredDebts = row.and_then(|row| decode(&row).ok()).unwrap_or_default();
        Ok(Self {
            debts: stored.clone().into(),
            stored,
            forwarders: Default::default(),
            is_opening: false,
            has_fired_timer: false,
            is_report_due: false,
        })
    }

    /// Returns the row for a flush, if the debts have changed.
    pub(crate) fn take_row(&mut self) -> Option<Row> {
        let current = self.debts.to_stored();
        let has_changed = current != self.stored;
        self.stored = current;
        has_changed.then(|| (Key::of(&[layout::DEBTS]), Some(encode(&self.stored).into())))
    }
}

impl Executor {
    /// Returns the committee that orders the block `sequence`.
    pub(super) fn committee_of(&self, sequence: Sequence) -> Option<&Committee> {
        self.committees.iter().rfind(|(base, _)| *base < sequence).map(|(_, committee)| committee)
    }

    /// E15: returns true if a member of the committee that orders `sequence` has signed this tick.
    pub(super) fn is_tick(&self, request: &Candidate, sequence: Sequence) -> bool {
        let is_signer = |committee: &Committee| {
            committee.members.iter().any(|member| member.consensus_key == request.session)
        };
        request.nonce >= FIRST_TICK_NONCE && self.committee_of(sequence).is_some_and(is_signer)
    }

    fn key_of(&self, replica: ReplicaId, sequence: Sequence) -> Option<PublicKey> {
        Some(self.committee_of(sequence)?.member(replica)?.consensus_key)
    }

    /// Charges the block that has just been executed, and returns what became of its requests.
    pub(crate) fn charge_block(
        &mut self,
        block: &Block,
        results: &[ExecutedOperation],
    ) -> Result<Vec<Executed>, ExecutionError> {
        let header = &block.header.body;
        let sequence = header.sequence;
        let requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
        let mut ordered: Vec<(Digest, &Request)> = requests.map(|one| (one.digest(), one)).collect();
        ordered.sort_by_key(|(digest, _)| *digest);
        let last_copy_of = |wanted: Digest| {
            let (digest, request) = ordered[..ordered.partition_point(|(one, _)| *one <= wanted)].last()?;
            (*digest == wanted).then_some(*request)
        };
        // The results of one request are adjacent.
        let outcomes: Vec<Outcome> = results
            .chunk_by(|_, next| next.leaf.index > 0)
            .map(|results| self.outcome_of(results, last_copy_of(results[0].leaf.request), sequence))
            .collect();
        let is_useful =
            self.charges.has_fired_timer || outcomes.iter().any(|outcome| outcome.fate == Fate::Succeeded);
        let members = self.committee_of(sequence).map_or(1, |committee| committee.members.len());
        self.charges.debts.begin_block(header.time, members, is_useful);
        let (forwarded_in, mut forwarders) = std::mem::take(&mut self.charges.forwarders);
        // P20: an honest leader proposes an empty block only to open its view or to end the epoch.
        let is_needless =
            outcomes.is_empty() && !(is_useful || self.charges.is_opening || header.is_change());
        let mut overdraft_bytes = if is_needless { BLOCK_BYTES } else { 0 };
        let mut executed = Vec::with_capacity(outcomes.len());
        for outcome in &outcomes {
            let original = last_copy_of(outcome.digest);
            let charge = self.charge(outcome, original, BLOCK_BYTES / outcomes.len() as u64)?;
            overdraft_bytes += charge.overdraft_bytes;
            // Only the first copy counts, because a lying leader may have added others.
            let forwarder = forwarders.remove(&outcome.digest).filter(|_| forwarded_in == sequence);
            if let Some(key) = forwarder.and_then(|forwarder| self.key_of(forwarder, sequence))
                && charge.overdraft_bytes > 0
            {
                self.charges.debts.charge_forwarder(key, charge.overdraft_bytes);
            }
            let signature = original.map(|original| original.signature);
            executed.push(Executed {
                request: outcome.request,
                signature,
                fate: outcome.fate,
                debt: charge.debt,
            });
        }
        if overdraft_bytes > 0
            && let Some(leader) = self.key_of(header.leader, sequence)
        {
            self.charges.debts.charge_leader(leader, overdraft_bytes);
            self.charges.is_report_due = true;
        }
        Ok(executed)
    }

    fn charge(
        &mut self,
        outcome: &Outcome,
        original: Option<&Request>,
        share_bytes: u64,
    ) -> Result<Charge, ExecutionError> {
        if !outcome.is_wasteful() {
            return Ok(self.charges.debts.try_settle_held(outcome).unwrap_or_default());
        }
        let Candidate { session, author, .. } = outcome.request;
        let mut assignment = Assignment { payer: Payer::Strangers, is_declared_stranger: false };
        // The application is not asked about requests for which it names no payer.
        let is_assigned = !matches!(outcome.fate, Fate::Tick | Fate::Duplicate);
        if let Some(first) = original.and_then(|one| one.body.operations.first()).filter(|_| is_assigned) {
            let (account, session_account) = self.accounts_of(&session, &author, first)?;
            let has_succeeded = account == Account::Author && self.has_succeeded(&author)?;
            assignment.is_declared_stranger = account == Account::Stranger;
            assignment.payer = match session_account {
                // P27: the session's account pays for a stranger's operation.
                Some(Account::Named(name)) => Payer::Named(name),
                _ => Payer::of(author, account, has_succeeded),
            };
        }
        Ok(self.charges.debts.charge(outcome, assignment, share_bytes))
    }

    fn outcome_of(
        &self,
        results: &[ExecutedOperation],
        original: Option<&Request>,
        sequence: Sequence,
    ) -> Outcome {
        let ExecutedOperation { session, nonce, author, ref leaf, .. } = results[0];
        let has_query = results.iter().any(|result| result.query);
        let mut request = Candidate { session, nonce, author, bytes: 0, operations: 0, has_query };
        let fate = if self.is_tick(&request, sequence) { Fate::Tick } else { fate_of(results) };
        // R14: a successful command does not excuse the ordered queries that it travels with.
        let is_useful = fate == Fate::Succeeded && !has_query;
        let is_used = |result: &ExecutedOperation| is_useful && result.leaf.kind == ResultKind::Applied;
        for result in results.iter().filter(|result| !is_used(result)) {
            let operation = original.and_then(|one| one.body.operations.get(result.leaf.index as usize));
            let payload = operation.map(|operation| &operation.payload).or(result.held_payload.as_ref());
            request.operations += 1;
            request.bytes += payload.map_or(0, |payload| payload.len()) + answer_bytes(&result.answer);
        }
        Outcome { digest: leaf.request, request, fate, was_held: original.is_none() }
    }

    /// P20: returns the debts of the members that order the next block.
    pub(crate) fn replica_debts(&self) -> ReplicaDebts {
        let members = self.committee_of(self.executed().next()).map(|committee| &committee.members[..]);
        let paid_at = |payer: fn(PublicKey) -> Payer| {
            let keys = members.unwrap_or_default().iter().map(|member| member.consensus_key);
            keys.map(|key| self.charges.debts.debt_of(payer(key)).paid_at).collect()
        };
        ReplicaDebts { leading: paid_at(Payer::Leader), forwarding: paid_at(Payer::Forwarder) }
    }

    /// Returns the significant debts of accounts and replicas, for operators.
    #[doc(hidden)]
    #[must_use]
    pub fn debts(&self) -> StoredDebts {
        self.charges.debts.to_stored()
    }
}

fn fate_of(results: &[ExecutedOperation]) -> Fate {
    let ExecutedOperation { leaf, answer, author, .. } = &results[0];
    let is_applied = |result: &ExecutedOperation| result.leaf.kind == ResultKind::Applied;
    match leaf.kind {
        ResultKind::Duplicate => Fate::Duplicate,
        ResultKind::NonceReused => Fate::NonceReused,
        ResultKind::Held => Fate::Held,
        kind if kind.is_put_off(answer) => Fate::PutOff,
        _ if results.iter().any(|one| is_applied(one) && one.author == *author && !one.query) => {
            Fate::Succeeded
        }
        _ => Fate::Rejected,
    }
}

fn answer_bytes(answer: &Answer) -> usize {
    match answer {
        Answer::Done(bytes) => bytes.len(),
        Answer::Refused { code, message } => code.len() + message.len(),
    }
}
