//! The confirmed commands of a replica in this process, for the program's own database.

use crate::Health;
use outvote_node::status::LogicStatus;
use outvote_node::{BlockFeed, FeedFailure, NodeHandle};
use outvote_sdk::block_events::BlockEvents;
use outvote_sdk::client::{Cursor, Event, SubscriptionError};
use outvote_sdk::codec::{Codec, CodecError};
use outvote_sdk::{StateMachine, StateReader};
use outvote_types::{Digest, Sequence};
use std::fmt;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// How long a feed waits before it looks for a reason.
const PATIENCE: Duration = Duration::from_secs(5);

/// The reason why a [`Feed`] has no event or state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FeedError {
    /// The next events are not available. The replica has skipped or forgotten their blocks, the
    /// other replicas cannot confirm its results, or the cluster has started from a snapshot since.
    /// The cursor has not moved. Continue with [`Feed::load_state`].
    #[error(
        "the commands after this cursor are no longer available; call `Feed::load_state`, and replace your copy \
         of the data with that state"
    )]
    Gap,
    /// The cursor comes from an unrelated cluster.
    #[error(
        "the cursor belongs to another cluster; check that the database and the replica directory belong \
         together, or replace your copy of the data with `Feed::load_state`"
    )]
    OtherCluster,
    /// The replica has stopped.
    #[error("the replica has stopped; start it again, and create a new feed from the stored cursor")]
    Stopped,
    /// One command or output does not match this program's types. The feed continues after it.
    #[error("an event cannot be decoded: {0}; check that the feed uses the replica's state machine")]
    Decode(CodecError),
    /// [`Feed::load_state`] could not read the state, for this reason.
    #[error("the state cannot be read: {0}")]
    Read(String),
    /// The feed has waited for five seconds, for this reason. Call it again to keep waiting.
    #[error("the feed is waiting: {0}")]
    Waiting(Health),
    /// The feed has waited for five seconds, because its replica has left the committee or has yet
    /// to join it. Call it again to keep waiting.
    #[error("the feed is waiting, because this replica is not a member of the committee")]
    NotAMember,
}

/// The commands that the cluster has executed successfully, in order, read from your own replica.
///
/// Unlike a [subscription](crate::TypedClient::subscribe), a feed also works for a private state
/// machine, and includes concealed commands. Show your users only the parts that they may see.
///
/// The feed delivers a block's events only after the other replicas have confirmed their results.
/// While it cannot, it says why every five seconds, with an error after which you may call it
/// again. Rejected commands, queries and the commands of timers are not included.
///
/// Store each event's cursor in the same transaction as its effects. After any crash, a feed from
/// the stored cursor then misses and repeats nothing.
///
/// # Gaps
///
/// The feed reports a gap in these cases, and never skips events silently:
///
/// - The replica was offline for so long that it copied the state instead of the blocks, or it was
///   restored.
/// - The replica has erased the blocks, or fewer replicas than a quorum still store them.
/// - A request came before its predecessor, and the replica has erased the block in which it
///   waited.
/// - The other replicas have computed other results.
/// - The cluster has started from a snapshot or is a successor, and the cursor is older. That
///   includes `Cursor::START`.
///
/// Continue with [`Feed::load_state`], and replace your rows with its result. If the state does not
/// fit into memory, let your function empty and fill a temporary table, and rename that table when
/// you store the cursor. The function must finish between two rounds of erasing history.
///
/// # Confirmation
///
/// A replica whose logic differs from the others' can compute a wrong result, and may learn that
/// only at the next checkpoint. The feed therefore compares results with the other replicas first.
/// This takes one round trip, which covers up to 256 blocks when the feed is behind.
///
/// - The feed waits while fewer replicas than a quorum are online, even for blocks that its own
///   replica has executed.
/// - It also waits while its replica is not a member, or lacks the active logic. It says why it
///   waits every five seconds.
/// - In a busy cluster, `load_state` waits a few seconds for a block at which all replicas hash
///   their state.
/// - Each feed opens one connection to every other replica. It sends nothing while there is no new
///   block.
///
/// # Example
///
/// ```no_run
/// # use outvote::prelude::*;
/// # use std::{error::Error, io}; struct Database;
/// # impl Database {
/// #     fn cursor(&self) -> io::Result<Cursor> { Ok(Cursor::START) }
/// #     fn add(&self, _: String, _: Cursor) -> io::Result<()> { Ok(()) }
/// #     fn replace_all(&self, _: Vec<(u64, String)>, _: Cursor) -> io::Result<()> { Ok(()) } }
/// use outvote::replica::{Feed, FeedError, NodeHandle};
///
/// const MESSAGES: Table<u64, String> = Table::new("messages");
///
/// # async fn copy<Chat>(node: &NodeHandle, database: Database) -> Result<(), Box<dyn Error>>
/// # where Chat: StateMachine<Command = String> {
/// let mut feed = Feed::<Chat>::new(node, database.cursor()?);
/// loop {
///     match feed.next().await {
///         Ok(event) => database.add(event.command, event.cursor)?,
///         Err(FeedError::Gap) => {
///             let messages = feed.load_state(|state| MESSAGES.iter(state).collect()).await?;
///             database.replace_all(messages, feed.cursor())?;
///         }
///         Err(FeedError::Waiting(reason)) => println!("{reason}"),
///         Err(error) => return Err(error.into()),
///     }
/// }
/// # }
/// ```
pub struct Feed<M: StateMachine> {
    blocks: BlockFeed,
    wait: Wait,
    events: BlockEvents<M::Command, M::Output>,
    cluster: Digest,
    /// The first block whose state lies past the obstacle.
    first_state: Sequence,
    /// The error that `next` returns until a state is loaded.
    obstacle: Option<FeedError>,
}

impl<M: StateMachine> Feed<M> {
    /// Creates a feed that starts at `from`. Use [`Cursor::START`] for an empty database.
    #[must_use]
    pub fn new(node: &NodeHandle, from: Cursor) -> Self {
        let cluster = node.committee().committee.cluster_id();
        let mut predecessors = node.handovers().iter().map(|handover| handover.record.committee.cluster_id());
        // `Cursor::START` lies before the snapshot from which this cluster has started.
        let is_before_snapshot = predecessors.any(|earlier| from.in_cluster(earlier).is_some());
        let (cursor, obstacle) = match from.in_cluster(cluster) {
            _ if is_before_snapshot => (from, Some(FeedError::Gap)),
            Some(cursor) => (cursor, None),
            None => (from, Some(FeedError::OtherCluster)),
        };
        let events = Self::events_from(cursor);
        let wait = Wait { node: node.clone(), since: None };
        Self { blocks: BlockFeed::new(node), wait, events, cluster, first_state: Sequence(0), obstacle }
    }

    fn events_from(cursor: Cursor) -> BlockEvents<M::Command, M::Output> {
        BlockEvents::new(cursor, Codec::from_bytes, M::decode_output)
    }

    /// Waits for the next event. This method is cancel safe: cancelling it loses no event.
    ///
    /// # Errors
    /// See [`FeedError`]. Only [`FeedError::Decode`] moves the cursor.
    pub async fn next(&mut self) -> Result<Event<M::Command, M::Output>, FeedError> {
        // A backlog is always ready, so a loop over it would keep the other tasks from running.
        tokio::task::yield_now().await;
        loop {
            if let Some(obstacle) = &self.obstacle {
                return Err(obstacle.clone());
            }
            if let Some(event) = self.events.next_event() {
                return event.map_err(|error| match error {
                    SubscriptionError::Decode(error) => FeedError::Decode(error),
                    _ => FeedError::Decode(CodecError::Truncated),
                });
            }
            let at = self.cursor().block();
            match self.wait.explain(at, self.blocks.block(at)).await {
                Ok(block) => self.events.add_block(block.time, block.operations),
                Err(FeedError::Gap) => {
                    self.first_state = at;
                    self.obstacle = Some(FeedError::Gap);
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Returns the position after everything that this feed has delivered, skipped or loaded.
    #[must_use]
    pub const fn cursor(&self) -> Cursor {
        self.events.cursor()
    }

    /// Calls `read` with the state after one recent block, which the other replicas have confirmed,
    /// and moves the feed to the end of that block. Store the result and [`Feed::cursor`] in one
    /// transaction.
    ///
    /// `read` runs on a thread for blocking work, while the replica executes further blocks. It is
    /// called again with a later state if the replica has to replace its database in the meantime,
    /// so rely only on the call whose result is returned. This method is cancel safe.
    ///
    /// # Errors
    /// Fails if the replica stops, if the state cannot be read, or with the reason for a long wait.
    /// The feed is then unchanged.
    pub async fn load_state<T: Send + 'static>(
        &mut self,
        read: impl Fn(&StateReader<'_>) -> T + Send + Sync + 'static,
    ) -> Result<T, FeedError> {
        let at = self.cursor().block();
        let first = match self.obstacle {
            Some(_) => self.first_state,
            None if self.cursor() == Cursor::before(self.cluster, at) => Sequence(at.0.saturating_sub(1)),
            None => at,
        };
        let (block, loaded) = self.wait.explain(first, self.blocks.read_state(first, read)).await?;
        self.events = Self::events_from(Cursor::before(self.cluster, block.next()));
        self.obstacle = None;
        Ok(loaded)
    }
}

impl<M: StateMachine> fmt::Debug for Feed<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Feed").field("cursor", &self.cursor()).finish_non_exhaustive()
    }
}

/// Ends a feed's long wait with its reason.
struct Wait {
    node: NodeHandle,
    /// When the wait began. It outlasts a cancelled call.
    since: Option<Instant>,
}

impl Wait {
    /// Awaits `work`, which needs the confirmation of `block`.
    async fn explain<T>(
        &mut self,
        block: Sequence,
        work: impl Future<Output = Result<T, FeedFailure>>,
    ) -> Result<T, FeedError> {
        let result = tokio::select! {
            biased;
            result = work => result.map_err(error_of),
            reason = self.reason(block) => Err(reason),
        };
        self.since = None;
        result
    }

    /// Never returns in a healthy cluster, which may be idle or slow.
    async fn reason(&mut self, block: Sequence) -> FeedError {
        loop {
            sleep_until(*self.since.get_or_insert_with(Instant::now) + PATIENCE).await;
            if let Some(reason) = self.obstacle(block).await {
                return reason;
            }
            self.since = None;
        }
    }

    async fn obstacle(&self, block: Sequence) -> Option<FeedError> {
        let Some(me) = self.node.place() else { return Some(FeedError::NotAMember) };
        let status = self.node.status();
        let is_waiting = status.logic.as_ref().is_some_and(LogicStatus::is_waiting);
        let reached = status.replicas.iter().filter(|one| one.reachable || one.id == me.0).count();
        if !is_waiting && reached >= status.quorum && *self.node.last_executed().borrow() < block {
            return None;
        }
        match Health::of(&self.node.client_builder().connect_lazy().ok()?).await.ok()? {
            Health::Writable => is_waiting.then(|| Health::NeedsUpdate { who: Vec::new(), needed: 0 }),
            obstacle => Some(obstacle),
        }
        .map(FeedError::Waiting)
    }
}

fn error_of(failure: FeedFailure) -> FeedError {
    match failure {
        FeedFailure::Gap => FeedError::Gap,
        FeedFailure::Read(message) => FeedError::Read(message),
        _ => FeedError::Stopped,
    }
}
