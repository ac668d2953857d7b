//! Tells clients what came of executed blocks.

use super::ServingState;
use super::gateway::{GatewayJob, GatewaySender};
use outvote_crypto::Scheme;
use outvote_ledger::ArchivedBlock;
use outvote_replica::ReplySigner;
use outvote_types::{Reply, Signed};
use std::sync::Arc;

/// Where word of executed blocks goes.
pub(crate) struct Replies {
    state: Arc<ServingState>,
    word: ReplySigner,
    gateway: GatewaySender,
}

impl Replies {
    pub(crate) fn new(state: &Arc<ServingState>, scheme: &Arc<dyn Scheme>, gateway: GatewaySender) -> Self {
        Self { state: Arc::clone(state), word: state.identity().word(scheme), gateway }
    }

    /// Gives clients this replica's word on an archived block.
    pub(crate) fn tell(&self, block: &Arc<ArchivedBlock>) {
        // Before that word is out: a client that repeats a request, and is too late to hear it,
        // finds the request here, and its answer in the archive. Noted later, it would count as new
        // for a moment, and its client would wait until it asks again.
        let results = block.results.iter().map(|result| (&result.leaf, &result.answer));
        self.state.recent_requests.note(results);
        self.reply(block);
    }

    /// R1: gives clients this replica's word on a block, if it may be given (C4, D17).
    pub(crate) fn reply(&self, block: &Arc<ArchivedBlock>) {
        if self.state.policy.may_reply() && self.state.listeners.is_anybody_there() {
            let reply = reply_on(block, &self.word);
            self.state.pending_replies.put(reply.body, block.bytes(), Arc::clone(block));
            // The task ends with the node.
            let _ = self.gateway.send(GatewayJob::Reply(reply));
        }
    }
}

/// R1: a replica's word on an executed block.
pub(crate) fn reply_on(block: &ArchivedBlock, word: &ReplySigner) -> Signed<Reply> {
    word.on_block(block.sequence(), block.id(), block.result_root)
}
