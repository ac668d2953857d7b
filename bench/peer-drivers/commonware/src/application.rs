//! Implements the engine's application interface: building, verifying and executing blocks.

use crate::block::Block;
use crate::mempool::Mempool;
use commonware_actor::Feedback;
use commonware_consensus::marshal::Update;
use commonware_consensus::marshal::ancestry::Ancestry;
use commonware_consensus::simplex::scheme::ed25519::Scheme;
use commonware_consensus::simplex::types::Context;
use commonware_consensus::{Application, Reporter};
use commonware_cryptography::Digested;
use commonware_cryptography::blake3::Digest;
use commonware_cryptography::ed25519::PublicKey;
use commonware_runtime::tokio::Context as Runtime;
use commonware_utils::Acknowledgement as _;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// The length of a key in bytes.
const KEY_BYTES: usize = 24;
/// An idle leader proposes an empty block after this long, so that it stays leader.
const IDLE: Duration = Duration::from_millis(100);
/// The number of blocks acknowledged at once. The engine syncs a record of each acknowledgement,
/// which is wasted work for a state that is replayed at startup.
pub(crate) const ACK_BATCH_SIZE: usize = 64;

/// Builds blocks from the operations in the mempool.
#[derive(Clone, Debug)]
pub(crate) struct Builder {
    pub(crate) mempool: Arc<Mempool>,
    /// The validators' keys, in index order.
    pub(crate) keys: Arc<[PublicKey]>,
}

impl Builder {
    fn note_leader(&self, context: &Context<Digest, PublicKey>) {
        if let Some((leader, _)) = (0..=u8::MAX).zip(&*self.keys).find(|(_, key)| **key == context.leader) {
            self.mempool.record_leader(leader, context.round.view().get());
        }
    }
}

impl Application<Runtime> for Builder {
    type SigningScheme = Scheme;
    type Context = Context<Digest, PublicKey>;
    type Block = Block;
    type Input = ();

    async fn propose(
        &mut self,
        (_, context): (Runtime, Self::Context),
        ancestry: impl Ancestry<Block>,
        (): (),
    ) -> Option<Digested<Block>> {
        self.note_leader(&context);
        // A block is due whether or not an operation arrived.
        let _ = tokio::time::timeout(IDLE, self.mempool.wait_for_operation()).await;
        Some(self.mempool.propose(ancestry.peek()?, context.round.view().get()))
    }

    /// The engine has checked parent and height.
    async fn verify(
        &mut self,
        (_, context): (Runtime, Self::Context),
        ancestry: impl Ancestry<Block>,
    ) -> bool {
        self.note_leader(&context);
        ancestry.peek().is_some_and(|block| block.inner().view == context.round.view().get())
    }
}

/// An in-memory map, rebuilt from the finalised blocks at startup.
#[derive(Debug, Default)]
pub(crate) struct State {
    height: u64,
    values: HashMap<Vec<u8>, Vec<u8>>,
}

impl State {
    /// The height of the next block to execute.
    pub(crate) const fn next(&self) -> u64 {
        self.height + 1
    }

    /// Executes a block. The engine delivers blocks at least once, so duplicates are ignored.
    pub(crate) fn execute(&mut self, block: &Block) {
        if block.height == self.next() {
            self.height = block.height;
            for operation in block.operations() {
                let (key, value) = operation.split_at(KEY_BYTES.min(operation.len()));
                self.values.insert(key.to_vec(), value.to_vec());
            }
        }
    }
}

/// Executes finalised blocks in a separate task, so that the engine does not wait for execution.
#[derive(Clone, Debug)]
pub(crate) struct Executor(mpsc::UnboundedSender<Update<Block>>);

impl Executor {
    pub(crate) fn start(mut state: State, mempool: Arc<Mempool>) -> Self {
        let (sender, mut updates) = mpsc::unbounded_channel::<Update<Block>>();
        tokio::spawn(async move {
            let mut unacknowledged = Vec::new();
            while let Some(update) = updates.recv().await {
                let Update::Block(block, acknowledgement) = update else { continue };
                state.execute(block.inner());
                mempool.executed(&block);
                unacknowledged.push(acknowledgement);
                if unacknowledged.len() == ACK_BATCH_SIZE {
                    for acknowledgement in unacknowledged.drain(..) {
                        acknowledgement.acknowledge();
                    }
                }
            }
        });
        Self(sender)
    }
}

impl Reporter for Executor {
    type Activity = Update<Block>;

    fn report(&mut self, update: Update<Block>) -> Feedback {
        self.0.send(update).map_or(Feedback::Closed, |()| Feedback::Ok)
    }
}
