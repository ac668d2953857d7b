//! Test an application with whole blocks of requests. This needs the feature `sandbox`.
//!
//! A [`Sandbox`](crate::application::Sandbox) applies one operation at a time. A [`BlockSandbox`]
//! also shows what becomes of requests that come early or twice, and which payloads the replicas
//! conceal from clients that follow the blocks.
//!
//! ```
//! use outvote_sdk::committee::Committee;
//! use outvote_sdk::protocol::Request;
//! use outvote_sdk::unstable::blocks::BlockSandbox;
//! use outvote_sdk::{Answer, Application};
//!
//! fn assert_accepted(application: impl Application, committee: &Committee, request: Request) {
//!     let mut replica = BlockSandbox::new(application, committee);
//!     let results = replica.execute(vec![request]);
//!     assert!(results.iter().all(|result| matches!(result.answer, Answer::Done(_))));
//! }
//! ```

#![allow(clippy::expect_used, reason = "a sandbox reports a problem by failing its test")]

use outvote_application::{Application, Members};
use outvote_ledger::{Executor, ExecutorConfig, MemoryBackend};
use outvote_types::{
    Batch, Block, BoundedVec, Committee, Digest, Epoch, Hashed, Header, ReplicaId, Request, Sequence,
    Signature, Signed, View, WallTime, merkle,
};
use std::fmt;

pub use outvote_ledger::ExecutedOperation;

/// The time of the block before the first. Each block is one microsecond later than its parent.
const START: WallTime = WallTime(1_000_000_000);

/// Executes blocks in memory as a replica does, but verifies no request's signature.
pub struct BlockSandbox {
    executor: Executor,
    parent: Digest,
    sequence: Sequence,
}

impl BlockSandbox {
    /// Starts `application` with an empty state. `committee` is a new cluster's first committee.
    ///
    /// # Panics
    /// Panics if a replica would refuse to start the application.
    #[must_use]
    pub fn new(application: impl Application, committee: &Committee) -> Self {
        let config = ExecutorConfig::new(committee);
        let mut executor = Executor::open(Box::new(MemoryBackend::new()), Box::new(application), config)
            .expect("the application cannot start");
        executor.set_members(Members::of(committee));
        Self { executor, parent: config.genesis, sequence: Sequence(0) }
    }

    /// Executes the next block, which consists of `requests`, and returns its results.
    ///
    /// # Panics
    /// Panics if the requests do not fit in a block, or if the block would stop a replica.
    pub fn execute(&mut self, requests: Vec<Request>) -> Vec<ExecutedOperation> {
        self.sequence = self.sequence.next();
        let requests = BoundedVec::new(requests).expect("too many requests for one block");
        let batch = Hashed::new(Batch { author: ReplicaId(0), lane_sequence: 1, requests });
        let header = Header {
            epoch: Epoch(0),
            view: View(0),
            sequence: self.sequence,
            parent: self.parent,
            time: START.plus(self.sequence.0),
            leader: ReplicaId(0),
            batches: BoundedVec::truncated(vec![batch.reference()]),
            payload_root: merkle::root(&batch.payload_leaves()),
            new_view_digest: None,
            control: None,
        };
        self.parent = header.id();
        let header = Signed { body: header, signature: Signature::default() };
        let block = Block { header, batches: BoundedVec::truncated(vec![batch]) };
        self.executor.execute(&block).expect("the block stopped the replica").results
    }
}

impl fmt::Debug for BlockSandbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BlockSandbox").field("sequence", &self.sequence).finish_non_exhaustive()
    }
}
