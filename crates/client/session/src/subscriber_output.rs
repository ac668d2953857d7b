//! The outputs of a `BlockSubscriber`.

use outvote_types::client::{StreamedOperation, ToReplica};
use outvote_types::{Header, ReplicaId, Reply, ResultKind, Sequence, Signed};

/// A committed block with its operations and their results.
#[derive(Clone, Debug, PartialEq)]
pub struct CommittedBlock {
    /// The block's header.
    pub header: Header,
    /// The operations that the block executed, in order. This may be empty, because each new leader
    /// starts with an empty block.
    pub operations: Vec<StreamedOperation>,
    /// Matching signed replies from `f + 1` replicas, which prove the results in `operations`.
    pub proof: Vec<Signed<Reply>>,
}

impl CommittedBlock {
    /// Returns the operations that the application applied, in order. Skips those that were
    /// rejected, duplicated or ordered too early.
    ///
    /// Replicas stream a query that went through consensus as rejected with the code `withheld`.
    pub fn applied(&self) -> impl Iterator<Item = &StreamedOperation> {
        self.operations.iter().filter(|operation| operation.leaf.kind == ResultKind::Applied)
    }
}

/// An action that a `BlockSubscriber` requests, or an event that it reports.
#[derive(Clone, Debug, PartialEq)]
pub enum SubscriberOutput {
    /// Send a message to a replica.
    Send {
        /// The recipient.
        to: ReplicaId,
        /// The message to send.
        message: ToReplica,
    },
    /// The next committed block. Each block is delivered exactly once, in order and without gaps.
    Block(Box<CommittedBlock>),
    /// Fewer than `f + 1` replicas still have the next block. Contains the lowest sequence number
    /// that the replicas which pruned it claim to have.
    Gone(Sequence),
    /// A replica sent a message that no honest replica would send.
    Misbehaviour {
        /// The misbehaving replica.
        replica: ReplicaId,
        /// A description of the misbehaviour.
        why: &'static str,
    },
}
