//! Compares the results that replicas report for one request.

use outvote_types::client::OperationOutcome;
use outvote_types::{Digest, ReplicaId, Reply, Sequence, Signed};
use std::sync::Arc;

/// The contents of a REPLY without its signer: a block and its result root.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BlockResult {
    pub(crate) sequence: Sequence,
    pub(crate) id: Digest,
    pub(crate) result_root: Digest,
}

impl BlockResult {
    pub(crate) const fn of(reply: &Reply) -> Self {
        Self { sequence: reply.sequence, id: reply.id, result_root: reply.result_root }
    }
}

/// One replica's claim about a request: a signed reply whose root is proven to cover the results of
/// all the request's operations.
#[derive(Clone, Debug)]
struct Claim {
    /// The signed reply, shared by all requests that it covers.
    reply: Arc<Signed<Reply>>,
    /// The operations' results. Claims with equal results share one allocation, so they can be
    /// compared by pointer.
    results: Arc<Vec<OperationOutcome>>,
    /// The position of the first operation among the block's results.
    position: u32,
}

impl Claim {
    fn block_result(&self) -> BlockResult {
        BlockResult::of(&self.reply.body)
    }

    fn has_results_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.results, &other.results)
    }

    /// Returns true if both claims have the same sequence number, block, result root, position and
    /// results.
    fn matches(&self, other: &Self) -> bool {
        self.block_result() == other.block_result()
            && self.position == other.position
            && self.has_results_of(other)
    }
}

/// A result on which `f + 1` replicas agree.
#[derive(Debug)]
pub(crate) struct Decision<'a> {
    pub(crate) block_result: BlockResult,
    /// The position of the first operation among the block's results.
    pub(crate) position: u32,
    /// One result per operation.
    pub(crate) results: &'a [OperationOutcome],
    /// Exactly as many matching replies as are needed to prove the result.
    pub(crate) proof: Vec<Signed<Reply>>,
}

/// The latest claim of each replica about one request.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tally {
    claims: Vec<Claim>,
}

impl Tally {
    /// Records a claim whose signature and Merkle proof have been verified. It replaces the
    /// replica's earlier claim, because an honest replica only has one final result per request.
    pub(crate) fn add(&mut self, reply: &Arc<Signed<Reply>>, position: u32, results: Vec<OperationOutcome>) {
        let known = self.claims.iter().find(|claim| *claim.results == results);
        let results = known.map_or_else(|| Arc::new(results), |claim| Arc::clone(&claim.results));
        self.claims.retain(|claim| claim.reply.body.replica != reply.body.replica);
        self.claims.push(Claim { reply: Arc::clone(reply), results, position });
    }

    /// Returns true if this reply from `from` is already recorded.
    pub(crate) fn has(&self, from: ReplicaId, block_result: &BlockResult) -> bool {
        self.claims
            .iter()
            .any(|claim| claim.reply.body.replica == from && claim.block_result() == *block_result)
    }

    /// Returns true if more than `liars` replicas disagree with the most common claim. That should
    /// be impossible, because honest replicas all make the same claim.
    pub(crate) fn is_contradicted(&self, liars: usize) -> bool {
        let matching = |first: &Claim| self.claims.iter().filter(|claim| claim.matches(first)).count();
        self.claims.len() > self.claims.iter().map(matching).max().unwrap_or(0) + liars
    }

    /// Returns the claims that match `first`.
    fn agreeing(&self, first: &Claim) -> impl Iterator<Item = &Claim> {
        self.claims.iter().filter(move |claim| claim.matches(first))
    }

    /// R2: returns the result on which `weak` distinct replicas agree, if there is one.
    pub(crate) fn decision(&self, weak: usize) -> Option<Decision<'_>> {
        // Count first, so that nothing is cloned until enough claims agree.
        let first = self.claims.iter().find(|first| self.agreeing(first).count() >= weak)?;
        let mut proof: Vec<Signed<Reply>> =
            self.agreeing(first).map(|claim| (*claim.reply).clone()).collect();
        proof.sort_by_key(|reply| reply.body.replica);
        proof.truncate(weak);
        Some(Decision {
            block_result: first.block_result(),
            position: first.position,
            results: &first.results,
            proof,
        })
    }
}
