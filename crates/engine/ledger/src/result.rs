//! The results of executing a block.

use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Answer, Blob, Digest, Nonce, PublicKey, ResultLeaf, Sequence, merkle};

/// The result of one operation. There is one for each leaf of the block's result Merkle tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExecutedOperation {
    /// The key of the session that submitted the operation.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The result leaf, which holds the request's digest, the operation's index, the result kind
    /// and the result's digest.
    pub leaf: ResultLeaf,
    /// The operation's result, whose digest is in `leaf`.
    pub answer: Answer,
    /// The public key of the operation's author.
    pub author: PublicKey,
    /// Whether the operation is a read-only query.
    pub query: bool,
    /// The block that contains the request. This is an earlier block if the request was held.
    pub ordered_at: Sequence,
    /// The payload of a held request, copied here because the earlier block that contains it may be
    /// pruned first. Set to an empty payload if the application conceals the operation
    /// ([`StateWriter::conceal`](crate::StateWriter::conceal)).
    pub held_payload: Option<Blob<MAX_OPERATION_BYTES>>,
}

/// A problem with the application that operators should know about. Alarms are never part of the
/// replicated results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Alarm {
    /// The application panicked. The operation was rejected and rolled back.
    Panicked {
        /// The operation's position among the block's results.
        position: u32,
        /// The panic message.
        message: String,
    },
    /// The application behaved differently in two runs of the same operation, so replicas will
    /// diverge.
    NotDeterministic {
        /// The operation's position among the block's results.
        position: u32,
        /// A description of what differed between the runs.
        what: String,
    },
    /// A timer's operation was rejected. No client learns of that.
    TimerRejected {
        /// The timer's ID.
        id: u64,
        /// The rejection's code.
        code: String,
    },
}

/// The result of executing one block, with everything needed to reply to clients and build
/// receipts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockResult {
    /// The block's sequence number.
    pub sequence: Sequence,
    /// The block's ID.
    pub id: Digest,
    /// The Merkle root of the result leaves, which the REPLY signs.
    pub result_root: Digest,
    /// The results, in the order of the leaves.
    pub results: Vec<ExecutedOperation>,
    /// The Merkle tree of the result leaves, for building proofs.
    pub tree: merkle::Tree,
    /// The state root, if a checkpoint is due. It must not be sent to other replicas until
    /// [`Executor::new_checkpoints`](crate::Executor::new_checkpoints) reports the checkpoint (D5).
    pub state_root: Option<Digest>,
    /// The problems to report to operators.
    pub alarms: Vec<Alarm>,
}

impl BlockResult {
    /// Returns the block's requests that were deferred without changing their session (E6, E9).
    #[must_use]
    pub fn put_off(&self) -> Vec<(PublicKey, Nonce)> {
        let put_off = self.results.iter().filter(|result| result.leaf.kind.is_put_off(&result.answer));
        let mut names: Vec<_> = put_off.map(|result| (result.session, result.nonce)).collect();
        // A request's operations are adjacent, so `dedup` removes all repeats.
        names.dedup();
        names
    }

    /// Returns the Merkle proof for the result at `position`.
    #[must_use]
    pub fn path(&self, position: usize) -> Option<merkle::Path> {
        self.tree.path(position)
    }
}
