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
