//! Connect to a cluster, execute commands, run queries and subscribe to events.
//!
//! Connect a [`Client`] with [`Client::builder`], and then call [`typed`](ClientExt::typed) to get
//! a [`TypedClient`] for your state machine. `Client` itself works with bytes, and with the types
//! in [`untyped`]. Use an [`Outbox`] for requests that must survive a crash of the client.
//!
//! # Copy results into your own database
//!
//! Replicas have their own database, and a state machine must not access yours. Copy its results
//! instead, and write each event and its cursor in one transaction. After a crash, resume from the
//! stored cursor, so that every event is copied exactly once.
//!
//! A program that runs a replica reads them from `outvote::replica::Feed`. A client can subscribe,
//! as below, only if the application is not [private](crate::StateMachine::PRIVATE).
//!
//! ```no_run
//! # use outvote_sdk::prelude::*;
//! # use std::{error::Error, io}; struct Database; struct Transaction;
//! # impl Database {
//! #     fn cursor(&self) -> io::Result<Option<Cursor>> { Ok(None) }
//! #     fn begin(&mut self) -> io::Result<Transaction> { Ok(Transaction) } }
//! # impl Transaction { fn write<T>(&mut self, _: &T) -> io::Result<()> { Ok(()) }
//! #     fn commit(self, _: Cursor) -> io::Result<()> { Ok(()) } }
//! # async fn copy<M: StateMachine>(client: TypedClient<M>, mut database: Database)
//! # -> Result<(), Box<dyn Error>> {
//! let mut events = client.subscribe(database.cursor()?.unwrap_or(Cursor::START));
//! while let Some(event) = events.next().await {
//!     let event = event?;
//!     let mut transaction = database.begin()?;
//!     transaction.write(&event.output)?;
//!     transaction.commit(event.cursor)?;
//! }
//! # Ok(()) }
//! ```
//!
//! With bytes, use [`Client::follow`] and store each block's sequence number in the same way,
//! including the numbers of empty blocks. A query that went through consensus appears in those
//! blocks without its bytes, as a rejection with the code `withheld`.

pub use crate::typed_client::{
    CallError, ClientExt, Cursor, Event, PendingCommand, Subscription, SubscriptionError, TypedClient,
    TypedExecution, TypedWatch,
};
#[doc(hidden)]
pub use crate::{
    query_version::encode_query,
    typed_client::{decode_output, decode_response, encode_checked},
};
pub use outvote_client::{
    Client, ClientBuilder, ClientConfig, ClientError, ConnectionState, Outbox, OutboxError, OutboxEvent,
    RequestId, StoredRequest, VersionMismatch, WatchError,
};

/// The types of the [`Client`]'s own methods, which work with bytes. A program that uses a
/// [`TypedClient`] rarely needs them.
pub mod untyped {
    pub use outvote_client::{
        BlockStream, Committed, CommittedBlock, ExecuteError, Executed, Execution, OperationResult, Outcome,
        PendingExecution, QueryResponse, Rejected, Relay, RelayError, Submission, SubmitError, SubmitResult,
        Watch,
    };
}
