//! Reads that bypass consensus: application queries and replicas' signed status statements.

use crate::client::Client;
use crate::command::Command;
use crate::error::ClientError;
use outvote_crypto::{Keyring, Verifier};
use outvote_session::{QueryResponse, SignedStatement};
use outvote_types::{Challenge, ReplicaId, Sequence};

impl Client {
    /// Sends a query to the application and returns a response on which `f + 1` replicas agree. The
    /// response is at least as recent as every commit and every response that this client has seen.
    /// No other client sees the query or its response. [`QueryResponse::signed`] returns the
    /// response in a form that a third party can verify.
    ///
    /// The response may miss *another* client's most recent writes. Use [`Client::query_latest`] if
    /// you need to see them.
    ///
    /// # Errors
    /// Fails if no such response arrives before the deadline.
    pub async fn query_stale(&self, query: impl Into<Vec<u8>>) -> Result<QueryResponse, ClientError> {
        let query = self.wire_query(query.into())?;
        self.ask(|responder| Command::Query { query, min_sequence: None, responder }).await
    }

    /// Like `query_stale`, but requires a response from block `min_sequence` or later.
    ///
    /// # Errors
    /// Fails if no such response arrives before the deadline.
    pub async fn query_at(
        &self,
        query: impl Into<Vec<u8>>,
        min_sequence: Sequence,
    ) -> Result<QueryResponse, ClientError> {
        let query = self.wire_query(query.into())?;
        let min_sequence = Some(min_sequence);
        self.ask(|responder| Command::Query { query, min_sequence, responder }).await
    }

    /// Like `query_stale`, but linearizable: the response reflects every result that any client
    /// received before this call. It needs one more round trip and a reachable quorum, but no
    /// block.
    ///
    /// # Errors
    /// Fails if no such response arrives before the deadline.
    pub async fn query_latest(&self, query: impl Into<Vec<u8>>) -> Result<QueryResponse, ClientError> {
        let query = self.wire_query(query.into())?;
        self.ask(|responder| Command::QueryLatest { query, is_eager: false, responder }).await
    }

    /// A cheaper [`Client::query_stale`] for responses that you do not need to prove to a third
    /// party. The response is equally recent and is verified against as many replicas, but each
    /// replica signs once for all queries that were sent together. This saves most of the work when
    /// many queries are in flight. [`QueryResponse::proof`] is empty.
    ///
    /// # Errors
    /// Fails if no such response arrives before the deadline.
    pub async fn read_stale(&self, query: impl Into<Vec<u8>>) -> Result<QueryResponse, ClientError> {
        let query = self.wire_query(query.into())?;
        self.ask(|responder| Command::Read { query, is_latest: false, responder }).await
    }

    /// A cheaper [`Client::query_latest`] for responses that you do not need to prove to a third
    /// party. See [`Client::read_stale`].
    ///
    /// # Errors
    /// Fails if no such response arrives before the deadline.
    pub async fn read_latest(&self, query: impl Into<Vec<u8>>) -> Result<QueryResponse, ClientError> {
        let query = self.wire_query(query.into())?;
        self.ask(|responder| Command::Read { query, is_latest: true, responder }).await
    }

    /// Fetches a replica's signed status statement and verifies its signature and challenge. A
    /// third party can use the statement to determine how old a query response is.
    ///
    /// # Errors
    /// Fails if the replica does not respond, or does not return a valid statement.
    pub async fn statement(
        &self,
        replica: ReplicaId,
        challenge: Challenge,
    ) -> Result<SignedStatement, ClientError> {
        let what = challenge.report_name();
        let json = self
            .report(replica, |responder| Command::Inspect { replica, what: what.to_vec(), responder })
            .await?;
        let keyring = Keyring::new(self.committee().committee.clone());
        let is_valid = |signed: &SignedStatement| {
            let statement = signed.verify_with(&keyring, &Verifier::default());
            statement.is_ok_and(|statement| (statement.replica, statement.challenge) == (replica, challenge))
        };
        SignedStatement::from_json(&json).ok().filter(is_valid).ok_or_else(|| ClientError::Refused {
            replica,
            reason: "it returned no valid signed status statement".into(),
        })
    }
}
