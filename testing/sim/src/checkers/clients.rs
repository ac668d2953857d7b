//! Checks the guarantees given to clients: only requests that a client signed are executed, each
//! once and in the client's order, and none is lost.

use super::CheckResult;
use crate::client::Accepted;
use crate::digest_tables::Digests;
use outvote_ledger::ArchivedBlock;
use outvote_replica::{FIRST_TICK_NONCE, Record};
use outvote_types::logic::Declaration;
use outvote_types::{Digest, Nonce, PublicKey, Request, ResultKind, Sequence};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Executed {
    sequence: Sequence,
    request: Digest,
    kind: ResultKind,
    answer: Digest,
}

#[derive(Default)]
pub(super) struct ClientChecker {
    signed: Digests,
    /// The position, request and result of each executed nonce.
    applied: BTreeMap<(PublicKey, Nonce), Executed>,
    last: BTreeMap<PublicKey, Nonce>,
    executed: BTreeSet<Sequence>,
}

impl ClientChecker {
    pub(super) fn applied_count(&self) -> u64 {
        self.applied.len() as u64
    }

    pub(super) fn on_signed(&mut self, request: Digest) {
        self.signed.insert(request);
    }

    pub(super) fn on_ordered(&self, request: &Request) -> CheckResult {
        // E15: replicas sign ticks themselves. The check of nonces below fails if one is applied.
        let is_tick = request.body.nonce >= FIRST_TICK_NONCE
            && request.body.operations.iter().all(|operation| operation.payload.is_empty());
        // E24: the same holds for declarations.
        if !is_tick && Declaration::of(&request.body).is_none() && !self.signed.contains(&request.digest()) {
            return Err((
                "validity",
                format!("nobody signed the request {:?} that is ordered", request.digest()),
            ));
        }
        Ok(())
    }

    /// Checks that clients have signed all requests in the blocks that a replica logs.
    pub(super) fn on_write(&self, records: &[Record]) -> CheckResult {
        let batches = records.iter().flat_map(|record| match record {
            Record::Block(block) => &block.batches[..],
            _ => &[],
        });
        batches.flat_map(|batch| batch.requests.iter()).try_for_each(|request| self.on_ordered(request))
    }

    pub(super) fn on_executed(&mut self, block: &ArchivedBlock) -> CheckResult {
        let sequence = block.sequence();
        // Another checker ensures that all replicas' results are equal, so only the first are
        // examined.
        if !self.executed.insert(sequence) {
            return Ok(());
        }
        for operation in &block.results {
            let key = (operation.session, operation.nonce);
            let is_new = matches!(operation.leaf.kind, ResultKind::Applied | ResultKind::Refused);
            // A request's first operation stands for all of them.
            if !is_new || operation.leaf.index > 0 {
                continue;
            }
            if let Some(before) = self.applied.get(&key) {
                return Err(("exactly-once", format!("{key:?} at {} and {before:?}", sequence)));
            }
            let leaf = &operation.leaf;
            let request = leaf.request;
            let kind = leaf.kind;
            let answer = leaf.answer;
            self.applied.insert(key, Executed { sequence, request, kind, answer });
            let last = self.last.entry(operation.session).or_default();
            if operation.nonce != last.next() {
                return Err(("client-order", format!("{:?} after {last}", operation.nonce)));
            }
            *last = operation.nonce;
        }
        Ok(())
    }

    pub(super) fn on_accepted(&self, accepted: &Accepted) -> CheckResult {
        let found = self.applied.get(&(accepted.session, accepted.nonce));
        let Accepted { nonce, sequence, request, kind, answer, .. } = *accepted;
        if found != Some(&Executed { sequence, request, kind, answer }) {
            return Err(("durability", format!("nonce {nonce} accepted, but {found:?} was executed")));
        }
        Ok(())
    }

    /// R3: a request that a client considers refused was really executed and refused by the
    /// application.
    pub(super) fn on_refused(&self, session: PublicKey, nonce: Nonce, request: Digest) -> CheckResult {
        let found = self.applied.get(&(session, nonce));
        if found.is_none_or(|found| found.request != request || found.kind != ResultKind::Refused) {
            return Err((
                "durability",
                format!("nonce {nonce} taken for refused, but {found:?} was executed"),
            ));
        }
        Ok(())
    }
}
