//! The original names of methods that have been renamed. Released programs use them, so they stay.
//!
//! The blocks are hidden instead of the methods, because the API check skips a hidden method.

use crate::builder::ClientBuilder;
use crate::client::{Client, ConnectionState};
use crate::error::ClientError;
use crate::outbox::{Outbox, OutboxError, StoredRequest};
use crate::submission::SubmitResult;
use outvote_crypto::KeyPair;
use outvote_session::{QueryResponse, Receipt, RequestId};
use outvote_types::{ReplicaId, Sequence};
use std::time::Duration;

#[doc(hidden)]
impl ClientBuilder {
    /// The original name of [`ClientBuilder::connect_timeout`].
    #[deprecated(since = "0.1.5", note = "use `connect_timeout`")]
    #[must_use]
    pub fn patience(self, timeout: Duration) -> Self {
        self.connect_timeout(timeout)
    }
}

#[allow(clippy::missing_errors_doc, reason = "the methods that these call document the errors")]
#[doc(hidden)]
impl Client {
    /// The original name of [`Client::query_stale`].
    #[deprecated(
        since = "0.1.5",
        note = "use `query_stale`, which does the same, or `query_latest` to see the writes of all clients"
    )]
    pub async fn query(&self, query: impl Into<Vec<u8>>) -> Result<QueryResponse, ClientError> {
        self.query_stale(query).await
    }

    /// The original name of [`Client::read_stale`].
    #[deprecated(
        since = "0.1.5",
        note = "use `read_stale`, which does the same, or `read_latest` to see the writes of all clients"
    )]
    pub async fn read(&self, query: impl Into<Vec<u8>>) -> Result<QueryResponse, ClientError> {
        self.read_stale(query).await
    }

    /// The original name of [`Client::retry`].
    #[deprecated(since = "0.1.5", note = "use `retry`")]
    pub async fn ask_again(&self, request_id: RequestId) -> Result<SubmitResult, ClientError> {
        self.retry(request_id).await
    }

    /// The original name of [`Client::receipt_with_payloads`].
    #[deprecated(since = "0.1.5", note = "use `receipt_with_payloads`")]
    pub async fn receipt_knowing(
        &self,
        request_id: RequestId,
        index: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Receipt, ClientError> {
        self.receipt_with_payloads(request_id, index, payloads).await
    }

    /// The original name of [`Client::receipt_at_with_payloads`].
    #[deprecated(since = "0.1.5", note = "use `receipt_at_with_payloads`")]
    pub async fn receipt_of(
        &self,
        sequence: Sequence,
        position: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Receipt, ClientError> {
        self.receipt_at_with_payloads(sequence, position, payloads).await
    }

    /// The original name of [`Client::set_behaviour`].
    #[deprecated(since = "0.1.5", note = "use `set_behaviour`")]
    pub async fn behave(&self, replica: ReplicaId, behaviour: &str) -> Result<(), ClientError> {
        self.set_behaviour(replica, behaviour).await
    }

    /// The original name of [`Client::connections`].
    #[deprecated(since = "0.1.5", note = "use `connections`")]
    pub async fn links(&self) -> Result<Vec<ConnectionState>, ClientError> {
        self.connections().await
    }
}

#[allow(clippy::missing_errors_doc, reason = "the methods that these call document the errors")]
#[doc(hidden)]
impl Outbox {
    /// The original name of [`Outbox::store`].
    #[deprecated(since = "0.1.5", note = "use `store`")]
    pub fn keep(&self, operation: impl Into<Vec<u8>>) -> Result<StoredRequest<'_>, OutboxError> {
        self.store(operation)
    }

    /// The original name of [`Outbox::store_with_author`].
    #[deprecated(since = "0.1.5", note = "use `store_with_author`")]
    pub fn keep_by(
        &self,
        author: &KeyPair,
        operation: impl Into<Vec<u8>>,
    ) -> Result<StoredRequest<'_>, OutboxError> {
        self.store_with_author(author, operation)
    }
}
