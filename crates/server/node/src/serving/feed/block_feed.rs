//! Waits for this replica's blocks and state, and then for their confirmation.

use super::blocks::{FeedBlock, LocalBlock};
use super::confirmation_report::Topic;
use super::peers::Peers;
use super::verdict::Verdict;
use crate::execution::{ExecutionJob, LendAt, with_ledger};
use crate::serving::NodeHandle;
use outvote_ledger::{ReadView, StateReader};
use outvote_types::{Digest, Sequence};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

/// How long the remaining members get to confirm a block that most of the others no longer store.
const GRACE: Duration = Duration::from_secs(5);
/// The interval at which a waiting feed looks for changes that no response announces, such as a new
/// committee or the end of a state transfer.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The time for confirming one state. It doubles with each attempt, for the sake of slow networks.
const FIRST_ATTEMPT: Duration = Duration::from_secs(1);
const LONGEST_ATTEMPT: Duration = Duration::from_secs(16);

/// The reason why a [`BlockFeed`] has no result.
#[derive(Debug)]
#[non_exhaustive]
pub enum FeedFailure {
    /// This replica lacks the block, or the other members cannot confirm it.
    Gap,
    /// The replica has stopped.
    Stopped,
    /// A read of the state has failed with this message.
    Read(String),
}

/// Reads confirmed blocks and states from a running replica. Its methods are cancel safe.
pub struct BlockFeed {
    node: NodeHandle,
    /// The blocks that have been read ahead, without gaps.
    unconfirmed: VecDeque<LocalBlock>,
    peers: Option<Peers>,
    /// The block whose verdict is [`Verdict::Doubtful`], and the time at which that began.
    doubted: Option<(Sequence, Instant)>,
}

impl BlockFeed {
    /// Creates a feed. It contacts no member until it has something to confirm.
    #[must_use]
    pub fn new(node: &NodeHandle) -> Self {
        Self { node: node.clone(), unconfirmed: VecDeque::new(), peers: None, doubted: None }
    }

    /// Waits until block `at` is executed and confirmed.
    ///
    /// # Errors
    /// Fails if that will never happen.
    pub async fn block(&mut self, at: Sequence) -> Result<FeedBlock, FeedFailure> {
        // Blocks that were read ahead need no waiting, and there may be many without an event.
        tokio::task::coop::consume_budget().await;
        unless_stopped(&self.node.clone(), self.confirmed_block(at)).await
    }

    /// Calls `read` on a confirmed state from block `first` on, and returns that state's block.
    ///
    /// # Errors
    /// Fails if the replica stops, or if a read fails.
    pub async fn read_state<T: Send + 'static>(
        &mut self,
        first: Sequence,
        read: impl Fn(&StateReader<'_>) -> T + Send + Sync + 'static,
    ) -> Result<(Sequence, T), FeedFailure> {
        let read = Arc::new(read);
        loop {
            let view = unless_stopped(&self.node.clone(), self.confirmed_state(first)).await?;
            let at = view.sequence();
            let read = Arc::clone(&read);
            match tokio::task::spawn_blocking(move || view.with_reader(&*read)).await {
                Ok(Ok(Some(value))) => return Ok((at, value)),
                // The replica has closed the view, because it had to replace its database.
                Ok(Ok(None)) => {}
                Ok(Err(message)) => return Err(FeedFailure::Read(message)),
                Err(error) => {
                    std::panic::resume_unwind(error.try_into_panic().map_err(|_| FeedFailure::Stopped)?)
                }
            }
        }
    }

    async fn confirmed_block(&mut self, at: Sequence) -> Result<FeedBlock, FeedFailure> {
        loop {
            let Some(local) = self.unconfirmed.front().filter(|local| local.block.sequence() == at) else {
                self.unconfirmed = self.read_ahead(at).await?;
                continue;
            };
            // No logic gives an empty block a result.
            let root = (!local.block.results.is_empty()).then_some(local.block.result_root);
            let is_confirmed = match root {
                Some(root) => self.confirm(Topic::Results(at), at, root).await,
                None => true,
            };
            let local = self.unconfirmed.pop_front().filter(|_| is_confirmed);
            return local.map(|local| local.commands()).ok_or(FeedFailure::Gap);
        }
    }

    /// Waits until block `first` is executed, and reads it and the following ones.
    async fn read_ahead(&self, first: Sequence) -> Result<VecDeque<LocalBlock>, FeedFailure> {
        self.until_executed(first).await;
        let reading = with_ledger(&self.node.execution, move |ledger| {
            let executor = ledger.executor();
            if executor.interrupted_transfer().is_some() {
                return Ok(Some(VecDeque::new()));
            }
            LocalBlock::read_from(ledger.archive(), first, executor.executed())
        });
        let blocks = reading.await.ok_or(FeedFailure::Stopped)?.ok_or(FeedFailure::Gap)?;
        if blocks.is_empty() {
            sleep(CHECK_INTERVAL).await;
        }
        Ok(blocks)
    }

    async fn until_executed(&self, block: Sequence) {
        // This cannot fail, because the handle itself keeps the sender alive.
        drop(self.node.last_executed().wait_for(|executed| *executed >= block).await);
    }

    /// An idle cluster agrees on its current state. A busy one hashes only sampled blocks, so the
    /// attempts alternate between the two.
    async fn confirmed_state(&mut self, first: Sequence) -> Result<Arc<ReadView>, FeedFailure> {
        let mut patience = FIRST_ATTEMPT;
        loop {
            for at in [LendAt::Now, LendAt::NextSample] {
                self.until_executed(first).await;
                let (to, lent) = oneshot::channel();
                self.node
                    .execution
                    .send(ExecutionJob::LendView { at, to })
                    .map_err(|_| FeedFailure::Stopped)?;
                if let Ok(Ok((view, digest))) = timeout(patience, lent).await
                    && view.sequence() >= first
                    && timeout(patience, self.confirm(Topic::States, view.sequence(), digest)).await
                        == Ok(true)
                {
                    return Ok(view);
                }
                sleep(CHECK_INTERVAL).await;
            }
            patience = LONGEST_ATTEMPT.min(2 * patience);
        }
    }

    /// Asks the members until they have confirmed this replica's digest for a block. Returns false
    /// if they never will.
    async fn confirm(&mut self, topic: Topic, block: Sequence, own: Digest) -> bool {
        let Self { node, peers, doubted, .. } = self;
        let epoch = || node.committee().committee.epoch();
        loop {
            peers.take_if(|peers| peers.epoch != epoch());
            let peers = peers.get_or_insert_with(|| Peers::of(node));
            let mut responses = peers.responses();
            let mut asking = None;
            while peers.epoch == epoch() {
                match peers.verdict(topic, block, own) {
                    Verdict::Confirmed => return true,
                    Verdict::Unconfirmable => return false,
                    Verdict::Doubtful => {
                        doubted.take_if(|(other, _)| *other != block);
                        if doubted.get_or_insert((block, Instant::now())).1.elapsed() >= GRACE {
                            return false;
                        }
                    }
                    Verdict::Open => {}
                }
                asking.get_or_insert_with(|| peers.ask(topic));
                drop(timeout(CHECK_INTERVAL, responses.changed()).await);
            }
        }
    }
}

impl std::fmt::Debug for BlockFeed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BlockFeed").field("node", &self.node).finish_non_exhaustive()
    }
}

async fn unless_stopped<T>(
    node: &NodeHandle,
    work: impl Future<Output = Result<T, FeedFailure>>,
) -> Result<T, FeedFailure> {
    let stopped = async {
        let mut blocks = node.executed();
        while blocks.next().await.is_some() {}
    };
    tokio::select! {
        biased;
        done = work => done,
        () = stopped => Err(FeedFailure::Stopped),
    }
}
