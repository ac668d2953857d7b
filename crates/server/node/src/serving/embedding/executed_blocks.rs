//! Broadcasts executed blocks to in-process subscribers, such as the application's HTTP routes.

use outvote_ledger::ArchivedBlock;
use outvote_types::{Answer, Digest, PublicKey, ResultKind, Sequence, SequenceOffset, WallTime};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tokio::sync::broadcast::{self, WeakSender};

/// The maximum bytes of executed blocks that are buffered for a slow subscriber. A block is always
/// accepted if the buffer is empty.
const WAITING_BYTES_MAX: usize = 64 << 20;

/// An executed block, or `None` in place of a block that was dropped because the buffer was full.
type Executed = Option<Arc<ArchivedBlock>>;

/// The sending end of the broadcast. The execution thread owns the only sender, so the streams end
/// when that thread exits.
pub(crate) struct ExecutedSender {
    blocks: broadcast::Sender<Executed>,
    /// The sizes of the buffered blocks in bytes, newest first.
    waiting: VecDeque<usize>,
    origin: SequenceOffset,
}

impl ExecutedSender {
    /// Creates a sender that buffers up to `blocks_max` blocks. The application's block numbers
    /// continue from `origin`.
    pub(crate) fn new(blocks_max: usize, origin: SequenceOffset) -> Self {
        Self { blocks: broadcast::Sender::new(blocks_max), waiting: VecDeque::new(), origin }
    }

    /// B1: broadcasts a block, or a marker for a missed block if the buffer's byte limit is
    /// reached.
    pub(crate) fn send(&mut self, block: &Arc<ArchivedBlock>) {
        self.waiting.truncate(self.blocks.len());
        let before = self.waiting.iter().sum::<usize>();
        let bytes = block.bytes();
        let has_room = before == 0 || before + bytes <= WAITING_BYTES_MAX;
        self.waiting.push_front(if has_room { bytes } else { 0 });
        // It is not an error if there is no subscriber, for example because no web app is open.
        let _ = self.blocks.send(has_room.then(|| Arc::clone(block)));
    }

    /// Returns a source from which a `NodeHandle` can subscribe.
    pub(super) fn source(&self) -> ExecutedSource {
        ExecutedSource(self.blocks.downgrade(), self.origin)
    }
}

/// Creates subscriptions to executed blocks. It holds the sender weakly, so that streams still end
/// when the node stops.
#[derive(Clone)]
pub(super) struct ExecutedSource(WeakSender<Executed>, SequenceOffset);

impl ExecutedSource {
    pub(super) fn subscribe(&self) -> ExecutedBlocks {
        // If the node has stopped, return a stream that ends immediately.
        let blocks = self.0.upgrade().unwrap_or_else(|| broadcast::Sender::new(1));
        ExecutedBlocks(blocks.subscribe(), self.1)
    }
}

/// A stream of blocks as this replica executes them.
#[derive(Debug)]
pub struct ExecutedBlocks(broadcast::Receiver<Executed>, SequenceOffset);

impl ExecutedBlocks {
    /// Waits for the next block. Returns `Some(Err(n))` if the subscriber was too slow and missed
    /// `n` blocks, and `None` once the node has stopped.
    pub async fn next(&mut self) -> Option<Result<ExecutedBlock, u64>> {
        match self.0.recv().await {
            Ok(Some(block)) => Some(Ok(ExecutedBlock(block, self.1))),
            Ok(None) => Some(Err(1)),
            Err(broadcast::error::RecvError::Lagged(missed)) => Some(Err(missed)),
            Err(broadcast::error::RecvError::Closed) => None,
        }
    }
}

/// A block that this replica has executed, with its results.
#[derive(Clone, Debug)]
pub struct ExecutedBlock(Arc<ArchivedBlock>, SequenceOffset);

/// The result of one operation in an executed block.
#[derive(Clone, Copy, Debug)]
pub struct ExecutedResult<'a> {
    /// The index of this result in the block's results.
    pub position: u32,
    /// The key of the operation's author.
    pub author: PublicKey,
    /// Whether the operation was executed, and if not, why.
    pub kind: ResultKind,
    /// The application's result.
    pub answer: &'a Answer,
}

/// The request that an executed operation belongs to.
#[derive(Clone, Copy, Debug)]
pub struct ExecutedRequest<'a> {
    /// The request's digest.
    pub digest: Digest,
    /// The session key that signed the request.
    pub session: PublicKey,
    /// The operation's index within the request.
    pub index: u32,
    /// The operation's bytes, even if the application conceals them from clients. `None` if the
    /// operation was ordered in an earlier block, where its result was [`ResultKind::Held`].
    pub payload: Option<&'a [u8]>,
    /// True if the operation is known to be a read-only query.
    pub is_query: bool,
}

impl ExecutedBlock {
    /// Returns the block's sequence number as the application sees it.
    #[must_use]
    pub fn sequence(&self) -> Sequence {
        self.1.number_of(self.0.sequence())
    }

    /// Returns the block's agreed timestamp as the application sees it.
    #[must_use]
    pub fn time(&self) -> WallTime {
        self.1.time_of(self.0.sequence(), self.0.header().time)
    }

    /// Returns the bytes of all operations that were ordered in this block, regardless of their
    /// results.
    pub fn payloads(&self) -> impl Iterator<Item = &[u8]> {
        let requests = self.0.block().batches.iter().flat_map(|batch| batch.requests.iter());
        requests.flat_map(|request| request.body.operations.iter()).map(|operation| &operation.payload[..])
    }

    /// Returns the request and operation for each of the block's [results](Self::results), in the
    /// same order.
    pub fn requests(&self) -> impl Iterator<Item = ExecutedRequest<'_>> {
        let ordered = self.0.block().batches.iter().flat_map(|batch| batch.requests.iter());
        let ordered: BTreeMap<_, _> = ordered.map(|request| (request.body.digest(), request)).collect();
        self.0.results.iter().map(move |result| {
            let digest = result.leaf.request;
            let index = result.leaf.index;
            let operation =
                ordered.get(&digest).and_then(|request| request.body.operations.get(index as usize));
            let payload = operation.map(|operation| &operation.payload[..]);
            let is_query = operation.is_some_and(|operation| operation.query);
            ExecutedRequest { digest, session: result.session, index, payload, is_query }
        })
    }

    /// Returns the results of the block's operations, in order.
    pub fn results(&self) -> impl Iterator<Item = ExecutedResult<'_>> {
        self.0.results.iter().zip(0u32..).map(|(result, position)| ExecutedResult {
            position,
            author: result.author,
            kind: result.leaf.kind,
            answer: &result.answer,
        })
    }
}
