//! Signs replies for executed blocks and passes them to the dispatcher.

use super::{DispatcherJob, DispatcherSender};
use crate::serving::ServingState;
use outvote_admission::Executed;
use outvote_crypto::Scheme;
use outvote_ledger::ArchivedBlock;
use outvote_replica::ReplySigner;
use outvote_types::{Reply, Signed, WallTime};
use std::sync::Arc;

/// The execution thread's channel for sending blocks' results to clients.
pub(crate) struct Replies {
    state: Arc<ServingState>,
    reply_signer: ReplySigner,
    dispatcher: DispatcherSender,
}

impl Replies {
    pub(crate) fn new(
        state: &Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        dispatcher: DispatcherSender,
    ) -> Self {
        Self { state: Arc::clone(state), reply_signer: state.identity().reply_signer(scheme), dispatcher }
    }

    /// P17: tells admission control what became of a block's requests.
    pub(crate) fn note_charges(&self, time: WallTime, requests: &[Executed]) {
        self.state.admission.note_executed(time, requests);
    }

    /// Records a newly archived block's requests as executed, and sends the signed reply.
    pub(crate) fn publish(&self, block: &Arc<ArchivedBlock>) {
        // Record the requests before sending the reply. A client that resends a request and misses
        // the reply then finds it recorded, and gets its result from the archive. In the other
        // order, the request would briefly count as new, and the client would wait until its next
        // retry.
        let results = block.results.iter().map(|result| (&result.leaf, &result.answer));
        self.state.recent_requests.note(results);
        self.reply(block);
    }

    /// R1: signs and sends the reply for a block, if this replica may reply (C4, D17) and any
    /// client is subscribed.
    pub(crate) fn reply(&self, block: &Arc<ArchivedBlock>) {
        if self.state.policy.may_reply() && self.state.listeners.has_subscribers() {
            let reply = reply_on(block, &self.reply_signer);
            self.state.pending_replies.put(reply.body, block.bytes(), Arc::clone(block));
            // Sending fails only if the node is stopping.
            let _ = self.dispatcher.send(DispatcherJob::Reply(reply));
        }
    }
}

/// R1: signs this replica's reply for an executed block.
pub(crate) fn reply_on(block: &ArchivedBlock, reply_signer: &ReplySigner) -> Signed<Reply> {
    reply_signer.on_block(block.sequence(), block.id(), block.result_root)
}
