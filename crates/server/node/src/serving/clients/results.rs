//! Sends results to the clients that wait for them. The replica signs once per block, and one
//! Merkle proof covers all of a client's results in that block.

use super::lookups::LookupJob;
use super::{ConnectionId, Dispatcher};
use outvote_ledger::ArchivedBlock;
use outvote_ledger::archive::bundles;
use outvote_types::client::Hint;
use outvote_types::{Digest, Reply, Signed, ToClient};
use std::collections::{BTreeMap, BTreeSet};

impl Dispatcher {
    /// R1: sends each subscribed connection its results from a block, together with this replica's
    /// signed reply.
    pub(super) fn reply(&mut self, reply: &Signed<Reply>) {
        if self.follower_count.has_subscribers() && self.new_blocks.needs_notification() {
            // Sending fails only if the node is stopping.
            let _ = self.lookups.send(LookupJob::Advanced);
        }
        let Some(block) = self.state.pending_replies.take(&reply.body) else { return };
        let mut wanted: BTreeMap<ConnectionId, Vec<usize>> = BTreeMap::new();
        let mut first = 0;
        // The operations of one request are adjacent.
        for results in block.results.chunk_by(|item, next| item.session == next.session) {
            let session = &results[0].session;
            for id in self.subscriptions.of(session, || self.state.admission.owner_of(session)) {
                wanted.entry(id).or_default().extend(first..first + results.len());
            }
            first += results.len();
        }
        if wanted.is_empty() {
            return;
        }
        // This task must not wait for the disk. A client that misses a result asks for it.
        let Ok(queries) = block.query_positions(|_| Ok(None)) else { return };
        let private = requests_at(&block, &queries);
        for (id, mut positions) in wanted {
            // R16: anybody can subscribe to a session, so check each result.
            positions.retain(|position| {
                let result = &block.results[*position];
                self.state.proven_keys.may_see(id, &result.session, result.nonce)
            });
            // R14: a client has to ask for the redacted results of a request with a query.
            let (shown, _) = split_private(&block, &private, positions);
            if !shown.is_empty() {
                let hint = self.state.hint_for(id);
                send_results(&block, reply, hint, &shown, |message| self.send(id, message));
            }
        }
    }
}

/// Returns the IDs of the requests that have results at `positions`.
pub(super) fn requests_at(block: &ArchivedBlock, positions: &[usize]) -> BTreeSet<Digest> {
    let results = positions.iter().filter_map(|position| block.results.get(*position));
    results.map(|result| result.leaf.request).collect()
}

/// R14: splits `positions` into the results that clients may see, and those of the `private`
/// requests.
pub(super) fn split_private(
    block: &ArchivedBlock,
    private: &BTreeSet<Digest>,
    positions: Vec<usize>,
) -> (Vec<usize>, Vec<usize>) {
    if private.is_empty() {
        return (positions, Vec::new());
    }
    positions.into_iter().partition(|position| !private.contains(&block.results[*position].leaf.request))
}

/// Sends the results at `positions`, which must be ascending, split into messages that fit the size
/// limit.
pub(super) fn send_results(
    block: &ArchivedBlock,
    reply: &Signed<Reply>,
    hint: Hint,
    positions: &[usize],
    mut send: impl FnMut(ToClient),
) {
    for bundle in bundles(block, positions) {
        send(ToClient::Results { reply: reply.clone(), hint, bundle });
    }
}
