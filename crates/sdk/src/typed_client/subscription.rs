//! The stream of executed commands.

use crate::block_events::BlockEvents;
use crate::codec::CodecError;
use crate::typed_client::cursor::Cursor;
use futures_core::Stream;
use outvote_client::{BlockStream, Client, ClientError, CommittedBlock};
use outvote_types::{PublicKey, Sequence, WallTime};
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

/// A command of type `C` that was executed successfully, with its output of type `O`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event<C, O> {
    /// The position just after this event. Subscribe with it to continue with the next event.
    pub cursor: Cursor,
    /// The verified public key of the command's sender.
    pub author: PublicKey,
    /// The agreed timestamp of the command's block.
    pub time: WallTime,
    /// The block that executed the command.
    pub sequence: Sequence,
    /// The command's position within its block. [`Client::receipt_at`] takes this and `sequence`.
    pub position: u32,
    /// The command.
    pub command: C,
    /// The output that `apply` returned.
    pub output: O,
}

/// An error in a [`Subscription`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SubscriptionError {
    /// The replicas no longer store the next block. The subscription ends.
    #[error(
        "the replicas have deleted the blocks at this cursor; read the current state with a query, \
         and subscribe from {oldest} or later"
    )]
    #[non_exhaustive]
    Pruned {
        /// The oldest position that is still available.
        oldest: Cursor,
    },
    /// The cursor comes from a different cluster. The subscription ends.
    #[error(
        "the cursor belongs to another cluster, perhaps the one from which this cluster was restored; \
         subscribe from `Cursor::START`"
    )]
    OtherCluster,
    /// The state machine concealed one command. The subscription continues after it.
    #[error("the application conceals a command; use `subscribe_outputs` to receive only the outputs")]
    Concealed,
    /// One command or output does not match this program's types. The subscription continues after
    /// it.
    #[error("an event cannot be decoded: {0}; check that the client and the replicas use the same types")]
    Decode(CodecError),
    /// The client failed. The subscription ends.
    #[error(transparent)]
    Client(#[from] ClientError),
}

/// A block stream, and the client that keeps its connections open.
struct Source {
    client: Client,
    blocks: BlockStream,
}

type Fetched = Result<(Source, CommittedBlock), SubscriptionError>;

/// A [`Stream`] of the commands that the cluster has executed successfully, in order, without gaps
/// or duplicates. It first replays the log from its cursor, and then waits for new commands.
///
/// Each event is confirmed by enough replicas to include an honest one. The subscription reconnects
/// by itself and follows membership changes. Rejected commands and queries are not included.
///
/// To process each event exactly once across restarts of your program, store [`Event::cursor`] in
/// the same transaction as the event's effects.
#[must_use = "a subscription does nothing unless you call `next` or poll it"]
pub struct Subscription<C, O> {
    events: BlockEvents<C, O>,
    /// The pending fetch of the next block, or `None` once the subscription has ended.
    fetch: Option<Pin<Box<dyn Future<Output = Fetched> + Send>>>,
}

impl<C, O> Subscription<C, O> {
    pub(super) fn new(
        client: Client,
        from: Cursor,
        decode_command: fn(&[u8]) -> Result<C, CodecError>,
        decode_output: fn(&[u8]) -> Result<Option<O>, CodecError>,
    ) -> Self {
        let cursor = from.in_cluster(client.committee().committee.cluster_id());
        let fetch = Box::pin(async move {
            let cursor = cursor.ok_or(SubscriptionError::OtherCluster)?;
            Source::open(client, cursor.sequence).await?.next_block().await
        });
        let events = BlockEvents::new(cursor.unwrap_or(from), decode_command, decode_output);
        Self { events, fetch: Some(fetch) }
    }

    /// Waits for the next event. Returns `None` after an error that ends the subscription. This
    /// method is cancel safe: cancelling it loses no event.
    pub async fn next(&mut self) -> Option<Result<Event<C, O>, SubscriptionError>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }

    /// Returns the position after everything that this subscription has delivered or skipped.
    #[must_use]
    pub const fn cursor(&self) -> Cursor {
        self.events.cursor()
    }
}

impl<C, O> Stream for Subscription<C, O> {
    type Item = Result<Event<C, O>, SubscriptionError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            if let Some(event) = self.events.next_event() {
                return Poll::Ready(Some(event));
            }
            let Some(fetch) = &mut self.fetch else { return Poll::Ready(None) };
            let fetched = ready!(fetch.as_mut().poll(context));
            self.fetch = None;
            let (source, block) = fetched?;
            self.fetch = Some(Box::pin(source.next_block()));
            self.events.add_block(block.header.time, block.operations);
        }
    }
}

impl<C, O> fmt::Debug for Subscription<C, O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscription").field("cursor", &self.cursor()).finish_non_exhaustive()
    }
}

impl Source {
    async fn open(client: Client, from: Sequence) -> Result<Self, ClientError> {
        match client.follow(from).await {
            // A connection carries only one block stream, so each further one needs its own.
            Err(ClientError::AlreadyFollowing) => {
                let client = client.connect_separately()?;
                Ok(Self { blocks: client.follow(from).await?, client })
            }
            blocks => Ok(Self { blocks: blocks?, client }),
        }
    }

    async fn next_block(mut self) -> Fetched {
        match self.blocks.next().await.unwrap_or(Err(ClientError::Closed)) {
            Ok(block) => Ok((self, block)),
            Err(ClientError::StreamGone { oldest }) => {
                Err(SubscriptionError::Pruned { oldest: Cursor::before_block(&self.client, oldest) })
            }
            Err(error) => Err(error.into()),
        }
    }
}
