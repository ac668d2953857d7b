//! Executed blocks on their way to the application's routes.

use outvote_ledger::ArchivedBlock;
use outvote_types::{Answer, Digest, Origin, PublicKey, ResultKind, Sequence, WallTime};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tokio::sync::broadcast::{self, WeakSender};

/// Bytes of executed blocks that wait for a slow route of the application at most; a first one
/// always may.
const WAITING_BYTES_MAX: usize = 64 << 20;

/// An executed block; nothing stands for one that there was no room for.
type Executed = Option<Arc<ArchivedBlock>>;

/// Where executed blocks go for the application's routes. The thread that executes them has the
/// only one: with it the streams end.
pub(crate) struct ExecutedSender {
    blocks: broadcast::Sender<Executed>,
    /// Bytes of those that wait, the latest first.
    waiting: VecDeque<usize>,
    origin: Origin,
}

impl ExecutedSender {
    /// So many blocks may wait. The application numbers them from here.
    pub(crate) fn new(blocks_max: usize, origin: Origin) -> Self {
        Self { blocks: broadcast::Sender::new(blocks_max), waiting: VecDeque::new(), origin }
    }

    /// B1: passes a block on, or word that one is missed where much waits already.
    pub(crate) fn send(&mut self, block: &Arc<ArchivedBlock>) {
        self.waiting.truncate(self.blocks.len());
        let (before, bytes) = (self.waiting.iter().sum::<usize>(), block.bytes());
        let has_room = before == 0 || before + bytes <= WAITING_BYTES_MAX;
        self.waiting.push_front(if has_room { bytes } else { 0 });
        // Nobody listening is fine: the page may not be open.
        let _ = self.blocks.send(has_room.then(|| Arc::clone(block)));
    }

    /// For handles.
    pub(super) fn source(&self) -> ExecutedSource {
        ExecutedSource(self.blocks.downgrade(), self.origin)
    }
}

/// Where executed blocks can be had. It is held weakly, so that its holder hears that the node
/// stopped.
#[derive(Clone)]
pub(super) struct ExecutedSource(WeakSender<Executed>, Origin);

impl ExecutedSource {
    pub(super) fn subscribe(&self) -> ExecutedBlocks {
        // Of a node that has stopped nothing comes, and that is said at once.
        let blocks = self.0.upgrade().unwrap_or_else(|| broadcast::Sender::new(1));
        ExecutedBlocks(blocks.subscribe(), self.1)
    }
}

/// Executed blocks as they come.
#[derive(Debug)]
pub struct ExecutedBlocks(broadcast::Receiver<Executed>, Origin);

impl ExecutedBlocks {
    /// The next block; `Some(Err(n))` if `n` were missed, `None` when the node stops.
    pub async fn next(&mut self) -> Option<Result<ExecutedBlock, u64>> {
        match self.0.recv().await {
            Ok(Some(block)) => Some(Ok(ExecutedBlock(block, self.1))),
            Ok(None) => Some(Err(1)),
            Err(broadcast::error::RecvError::Lagged(missed)) => Some(Err(missed)),
            Err(broadcast::error::RecvError::Closed) => None,
        }
    }
}

/// One executed block.
#[derive(Clone, Debug)]
pub struct ExecutedBlock(Arc<ArchivedBlock>, Origin);

/// One executed operation of it.
#[derive(Clone, Copy, Debug)]
pub struct ExecutedResult<'a> {
    /// Its place among the block's results.
    pub position: u32,
    /// Who wrote it.
    pub author: PublicKey,
    /// What became of it.
    pub kind: ResultKind,
    /// The application's answer.
    pub answer: &'a Answer,
}

/// The request that an executed operation stands in.
#[derive(Clone, Copy, Debug)]
pub struct ExecutedRequest<'a> {
    /// Its digest.
    pub digest: Digest,
    /// Its session.
    pub session: PublicKey,
    /// The operation's index in it.
    pub index: u32,
    /// What the operation says, also if it is concealed. `None` if an earlier block ordered it,
    /// which has it as [`ResultKind::Held`].
    pub payload: Option<&'a [u8]>,
    /// Whether it is known to only read.
    pub is_query: bool,
}

impl ExecutedBlock {
    /// The block's place, as the application was told it.
    #[must_use]
    pub fn sequence(&self) -> Sequence {
        self.1.number_of(self.0.sequence())
    }

    /// The agreed time, as the application was told it.
    #[must_use]
    pub fn time(&self) -> WallTime {
        self.1.time_of(self.0.sequence(), self.0.header().time)
    }

    /// What the operations that were ordered in it say, whatever came of them.
    pub fn payloads(&self) -> impl Iterator<Item = &[u8]> {
        let requests = self.0.block().batches.iter().flat_map(|batch| batch.requests.iter());
        requests.flat_map(|request| request.body.operations.iter()).map(|operation| &operation.payload[..])
    }

    /// For each of its [results](Self::results), what was asked for.
    pub fn requests(&self) -> impl Iterator<Item = ExecutedRequest<'_>> {
        let ordered = self.0.block().batches.iter().flat_map(|batch| batch.requests.iter());
        let ordered: BTreeMap<_, _> = ordered.map(|request| (request.body.digest(), request)).collect();
        self.0.results.iter().map(move |result| {
            let (digest, index) = (result.leaf.request, result.leaf.index);
            let operation =
                ordered.get(&digest).and_then(|request| request.body.operations.get(index as usize));
            let payload = operation.map(|operation| &operation.payload[..]);
            let is_query = operation.is_some_and(|operation| operation.query);
            ExecutedRequest { digest, session: result.session, index, payload, is_query }
        })
    }

    /// What came of its operations, in order.
    pub fn results(&self) -> impl Iterator<Item = ExecutedResult<'_>> {
        self.0.results.iter().zip(0u32..).map(|(result, position)| ExecutedResult {
            position,
            author: result.author,
            kind: result.leaf.kind,
            answer: &result.answer,
        })
    }
}
