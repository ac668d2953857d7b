//! A client that sends a state machine's own types instead of bytes.

mod blobs;
mod cursor;
mod error;
mod execute;
mod proof;
mod results;
mod subscription;
mod watch;

pub use cursor::Cursor;
pub use error::CallError;
pub use execute::{PendingCommand, TypedExecution};
pub use proof::ProvenResponse;
pub use results::{decode_output, decode_response, encode_checked};
pub use subscription::{Event, Subscription, SubscriptionError};
pub use watch::TypedWatch;

use crate::codec::Codec;
use crate::query_version::encode_query;
use crate::state_machine::StateMachine;
use outvote_client::{Client, ClientError, Executed, Receipt};
use outvote_types::{PublicKey, Sequence};
use std::fmt;
use std::marker::PhantomData;

/// Adds the method [`typed`](Self::typed) to [`Client`]. The prelude imports it.
pub trait ClientExt {
    /// Returns a client for the state machine `M` that shares this client's key and connections.
    fn typed<M: StateMachine>(&self) -> TypedClient<M>;
}

impl ClientExt for Client {
    fn typed<M: StateMachine>(&self) -> TypedClient<M> {
        let client = if M::IDENTIFIES_CALLERS { self.as_caller() } else { self.clone() };
        TypedClient { client, machine: PhantomData }
    }
}

/// A client for the state machine `M`. Create it with [`client.typed::<M>()`](ClientExt::typed).
///
/// It trusts no single replica: a result is returned only when enough replicas agree on it that one
/// of them must be honest. Cloning is cheap, so share one client between all of your tasks.
pub struct TypedClient<M> {
    client: Client,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> TypedClient<M> {
    /// Returns the key that identifies this client. The state machine sees it as `context.author`.
    ///
    /// # Errors
    /// Fails if the client was built without an identity, and can therefore only read.
    pub fn public_key(&self) -> Result<PublicKey, ClientError> {
        self.client.session().ok_or(ClientError::NoIdentity)
    }

    /// Executes a command exactly once. Await the result to get its output or a [`CallError`].
    ///
    /// The client retries by itself until the timeout, which is 30 seconds by default. Commands are
    /// executed in the order of the calls, and those that wait at the same moment share one
    /// signature.
    ///
    /// ```
    /// # use outvote_sdk::prelude::*;
    /// # async fn run<M: StateMachine>(client: TypedClient<M>, command: M::Command) {
    /// let mut result = client.execute(command).await;
    /// // After a timeout, resume the command. Executing it again could apply it twice.
    /// while let Err(CallError::TimedOut(pending)) = result {
    ///     result = pending.resume().await;
    /// }
    /// # }
    /// ```
    pub fn execute(&self, command: M::Command) -> TypedExecution<M> {
        TypedExecution::new(encode_checked(&command).map(|bytes| self.client.execute(bytes)))
    }

    /// Runs a query that sees every command that completed, on any client, before this call.
    ///
    /// # Errors
    /// Fails if the state machine returns an error, or if too few replicas respond in time.
    pub async fn query_latest(&self, query: M::Query) -> Result<M::Response, CallError<M>> {
        let bytes = encode_query::<M>(&query).map_err(CallError::Encode)?;
        decode_response(&self.client.read_latest(bytes).await?.answer)
    }

    /// Like [`query_latest`](Self::query_latest), but one round trip faster. It sees this client's
    /// own completed commands, but may miss the most recent commands of other clients.
    ///
    /// # Errors
    /// Fails if the state machine returns an error, or if too few replicas respond in time.
    pub async fn query_stale(&self, query: M::Query) -> Result<M::Response, CallError<M>> {
        Ok(self.query_stale_with_block(query).await?.0)
    }

    /// Like [`query_stale`](Self::query_stale), but also returns a block whose commands the
    /// response reflects.
    ///
    /// # Errors
    /// Fails like `query_stale`.
    #[doc(hidden)]
    pub async fn query_stale_with_block(
        &self,
        query: M::Query,
    ) -> Result<(M::Response, Sequence), CallError<M>> {
        let bytes = encode_query::<M>(&query).map_err(CallError::Encode)?;
        let answered = self.client.read_stale(bytes).await?;
        Ok((decode_response(&answered.answer)?, answered.sequence))
    }

    /// Like [`query_latest`](Self::query_latest), but also returns a proof that anyone can check
    /// with [`ProvenResponse::verify`], or with [`ProvenResponse::verify_as`] if it names a caller.
    ///
    /// # Errors
    /// Fails like [`query_latest`](Self::query_latest), or with [`CallError::NoProof`].
    pub async fn query_with_proof(
        &self,
        query: M::Query,
    ) -> Result<ProvenResponse<M::Response>, CallError<M>> {
        let bytes = encode_query::<M>(&query).map_err(CallError::Encode)?;
        let answered = self.client.query_latest(bytes).await?;
        let response = decode_response(&answered.answer)?;
        let proof = answered.signed().ok_or(CallError::NoProof)?;
        Ok(ProvenResponse { response, sequence: answered.sequence, proof })
    }

    /// Fetches a receipt, which proves to anyone that a command was executed with its output. Get
    /// `executed` from [`TypedExecution::with_details`].
    ///
    /// # Errors
    /// Fails if too few replicas return matching parts of the receipt in time.
    pub async fn receipt(&self, executed: &Executed) -> Result<Receipt, ClientError> {
        self.client.receipt_for(executed).await
    }

    /// Streams the successful commands of all clients, starting at `from`. Use [`Cursor::START`]
    /// for the whole history, or [`latest_cursor`](Self::latest_cursor) for new commands only.
    ///
    /// This compiles only if [`StateMachine::PRIVATE`] is false. In a private application, use
    /// [`watch`](Self::watch), or a `Feed` in a program that runs a replica.
    ///
    /// A subscription continues after the errors `Concealed` and `Decode`, which affect a single
    /// command. Every other error ends it. For example, `Pruned` means that the replicas have
    /// deleted the blocks at the cursor. Commands that a timer runs do not appear in the stream.
    ///
    /// A client can have several subscriptions. Each one after the first opens its own connections.
    ///
    /// ```
    /// # use outvote_sdk::client::SubscriptionError;
    /// # use outvote_sdk::prelude::*;
    /// # async fn run<M>(client: TypedClient<M>) -> Result<(), SubscriptionError>
    /// # where M: StateMachine<Command = String> {
    /// let mut events = client.subscribe(Cursor::START);
    /// while let Some(event) = events.next().await {
    ///     let event = event?;
    ///     println!("{}: {}", event.author.to_hex(), event.command);
    /// }
    /// # Ok(()) }
    /// ```
    pub fn subscribe(&self, from: Cursor) -> Subscription<M::Command, M::Output> {
        const { Self::assert_public() };
        Subscription::new(self.client.clone(), from, Codec::from_bytes, M::decode_output)
    }

    /// Like [`subscribe`](Self::subscribe), but without the commands. Use this if the state machine
    /// hides commands with [`StateWriter::conceal`](crate::StateWriter::conceal).
    pub fn subscribe_outputs(&self, from: Cursor) -> Subscription<(), M::Output> {
        const { Self::assert_public() };
        Subscription::new(self.client.clone(), from, |_| Ok(()), M::decode_output)
    }

    const fn assert_public() {
        assert!(
            !M::PRIVATE,
            "a private application has no subscriptions. Use `watch` instead, or add \
             `const PRIVATE: bool = false;` to the state machine to let anybody read all commands"
        );
    }

    /// Returns a cursor after every command that has completed so far.
    ///
    /// To show the current state and then keep it up to date, get the cursor first, then run your
    /// query, and then subscribe. No command is missed, but the first events may already be part of
    /// the query's response.
    ///
    /// # Errors
    /// Fails if too few replicas respond in time.
    pub async fn latest_cursor(&self) -> Result<Cursor, ClientError> {
        // Any response reports the replicas' latest block, even a rejection of this empty query.
        let latest = self.client.read_latest([]).await?.sequence;
        Ok(Cursor::before_block(&self.client, latest.next()))
    }

    /// Returns the underlying client, which works with bytes.
    #[must_use]
    pub const fn untyped(&self) -> &Client {
        &self.client
    }
}

impl<M> Clone for TypedClient<M> {
    fn clone(&self) -> Self {
        Self { client: self.client.clone(), machine: PhantomData }
    }
}

impl<M> fmt::Debug for TypedClient<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TypedClient").field(&self.client).finish()
    }
}
