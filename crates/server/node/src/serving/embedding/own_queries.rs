//! Lets the program that embeds the node query its replica in a user's name.

use super::NodeHandle;
use crate::execution::ExecutionJob;
use outvote_ledger::Reading;
use outvote_types::{Answer, PublicKey, Sequence};
use tokio::sync::oneshot;

impl NodeHandle {
    /// Like [`query`](Self::query), for this caller. The replica takes the program's word for the
    /// key, so never pass a stranger's claim. Run only a few of these queries at once.
    #[doc(hidden)]
    pub async fn query_as(&self, caller: PublicKey, query: Vec<u8>) -> Option<Answer> {
        let (sender, receiver) = oneshot::channel();
        let job = ExecutionJob::query(None, query, Sequence(0), move |_, answer| drop(sender.send(answer)));
        self.execution.send(job.read_as(Reading::Caller(caller))).ok()?;
        // C4: a state that has diverged from the quorum's is not used.
        receiver.await.ok().filter(|_| !self.state.policy.is_diverged())
    }
}
