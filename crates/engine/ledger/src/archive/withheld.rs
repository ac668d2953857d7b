//! R14: the view of a block for clients that must not see its ordered queries.
//!
//! Clients check every result against the signed result root, so a response cannot simply be left
//! out. The view therefore replaces it with a fixed rejection, and has a result root of its own.
//! Queries change nothing, so the view and the block agree on everything that affects the state.

use super::{ArchivedBlock, ArchivedResult};
use crate::error::ExecutionError;
use outvote_types::{Answer, Blob, Digest, ResultKind, Sequence};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

/// The code and the message that replace a response. They must never change, because clients
/// accept a streamed block only if several replicas send the same bytes.
const WITHHELD: [&str; 2] = ["withheld", "only the client that sent a query gets its response"];

impl ArchivedBlock {
    /// Returns the positions of the results that belong to queries, in ascending order.
    ///
    /// For a block that was read from disk, `earlier` supplies the blocks that contain its held
    /// requests. If such a block is gone, a concealed operation counts as a query, to be safe.
    ///
    /// # Errors
    /// Fails if `earlier` does.
    pub fn query_positions(
        &self,
        earlier: impl Fn(Sequence) -> Result<Option<Arc<Self>>, ExecutionError>,
    ) -> Result<Vec<usize>, ExecutionError> {
        if let Some(known) = &self.queries {
            return Ok(known.clone());
        }
        let mut by_block = BTreeMap::from([(self.sequence(), Some(self.ordered_queries()))]);
        let mut positions = Vec::new();
        for (position, result) in self.results.iter().enumerate() {
            if let Entry::Vacant(slot) = by_block.entry(result.ordered_at) {
                slot.insert(earlier(result.ordered_at)?.map(|block| block.ordered_queries()));
            }
            let is_query = match by_block.get(&result.ordered_at) {
                Some(Some(queries)) => queries.contains(&(result.leaf.request, result.leaf.index)),
                _ => result.is_concealed(),
            };
            positions.extend(is_query.then_some(position));
        }
        Ok(positions)
    }

    /// Returns the request's ID and the operation's index of each query that this block contains.
    fn ordered_queries(&self) -> BTreeSet<(Digest, u32)> {
        let mut queries = BTreeSet::new();
        for request in self.block().batches.iter().flat_map(|batch| batch.requests.iter()) {
            let operations = request.body.operations.iter().zip(0u32..);
            let indexes = operations.filter_map(|(operation, index)| operation.query.then_some(index));
            queries.extend(indexes.map(|index| (request.digest(), index)));
        }
        queries
    }

    /// Returns a copy whose results show neither the queries at `positions` nor their responses.
    #[must_use]
    pub fn withholding(&self, positions: &[usize]) -> Self {
        let mut results = self.results.clone();
        for position in positions {
            if let Some(result) = results.get_mut(*position) {
                withhold(result);
            }
        }
        let mut view = Self::of(Arc::clone(&self.ordered), Digest::ZERO, results, OnceLock::new());
        view.result_root = view.tree().root();
        view
    }
}

fn withhold(result: &mut ArchivedResult) {
    result.held_payload = Some(Blob::default());
    // The other kinds of result come from the engine, and reveal nothing.
    if result.is_final() {
        result.answer = Answer::refused(WITHHELD[0], WITHHELD[1]);
        result.leaf.kind = ResultKind::Refused;
        result.leaf.answer = result.answer.digest();
    }
}
