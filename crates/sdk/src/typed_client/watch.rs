//! The stream of a query's responses.

use super::{CallError, TypedClient, decode_response};
use crate::codec::CodecError;
use crate::query_version::encode_query;
use crate::state_machine::StateMachine;
use futures_core::Stream;
use outvote_client::{Watch, WatchError};
use std::fmt;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

/// A [`Stream`] of the responses to one query. Create it with [`TypedClient::watch`].
///
/// # Replicas that hang or lie
///
/// The client registers a watch at one more replica than the cluster can lose: two of four, or two
/// of three in crash-tolerant mode. A single replica that hangs or lies therefore cannot hide a
/// change. The client also sends those replicas a heartbeat every 10 seconds, and moves its watches
/// away from a replica that has not responded by the next one.
///
/// With too few replicas left, the client polls every second instead. Each poll that times out
/// yields `ClientError::Deadline`, which means that the last response may be stale. With the
/// default timeout, the first such error comes 20 to 30 seconds after all replicas hang. The errors
/// stop when the replicas return, and the watch continues.
///
/// Every replica also reports its last executed block every 10 seconds. The client moves its
/// watches away from a replica that has not reached the block that `f + 1` replicas reported the
/// time before, where `f` is the number of tolerated liars. A liar therefore hides a change for at
/// most about 30 seconds while a watch's other replica is cut off from its peers.
#[must_use = "a watch does nothing unless you call `next` or poll it"]
pub struct TypedWatch<M> {
    /// The watch, or the encoding error until that has been reported.
    watch: Result<Watch, Option<CodecError>>,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> TypedClient<M> {
    /// Watches a query: yields its current response, and then each changed one. Every response is
    /// verified, and none is older than the one before. See [`Client::watch`](crate::Client::watch)
    /// for the limits.
    ///
    /// The watch continues after an error of your state machine, which is a response like any
    /// other, and after a timeout.
    ///
    /// ```
    /// # use outvote_sdk::prelude::*;
    /// # async fn run<M>(shop: TypedClient<M>) -> Result<(), CallError<M>>
    /// # where M: StateMachine<Query = String, Response = Vec<String>> {
    /// let mut orders = shop.watch("orders".into());
    /// while let Some(names) = orders.next().await {
    ///     println!("{:?}", names?);
    /// }
    /// # Ok(()) }
    /// ```
    pub fn watch(&self, query: M::Query) -> TypedWatch<M> {
        let watch = encode_query::<M>(&query).map(|bytes| self.untyped().watch(bytes));
        TypedWatch { watch: watch.map_err(Some), machine: PhantomData }
    }
}

impl<M: StateMachine> TypedWatch<M> {
    /// Waits for the next response. Returns `None` after an error that ends the watch. This method
    /// is cancel safe: cancelling it loses no response.
    pub async fn next(&mut self) -> Option<Result<M::Response, CallError<M>>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }
}

impl<M: StateMachine> Stream for TypedWatch<M> {
    type Item = Result<M::Response, CallError<M>>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        Poll::Ready(match &mut self.watch {
            Err(error) => error.take().map(|error| Err(CallError::Encode(error))),
            Ok(watch) => ready!(watch.poll_next(context)).map(|next| match next {
                Ok(answered) => decode_response(&answered.answer),
                Err(WatchError::Client(error)) => Err(CallError::Client(error)),
                Err(error) => Err(CallError::Watch(error)),
            }),
        })
    }
}

impl<M> fmt::Debug for TypedWatch<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TypedWatch").finish_non_exhaustive()
    }
}
