//! What a client reads without a place in the order: answers, and what replicas say of themselves.

use crate::client::Client;
use crate::command::Command;
use crate::error::ClientError;
use outvote_crypto::{Keyring, Verifier};
use outvote_session::{Answered, SignedStatement};
use outvote_types::{Challenge, ReplicaId, Sequence};

impl Client {
    /// Asks the application a question. The answer is one that `f + 1` replicas give alike, not
    /// older than anything this client has seen committed, nor than an answer that it had before;
    /// if they do not agree in time, the question is ordered like an operation.
    /// [`Answered::signed`] is the answer as a third party can check it.
    ///
    /// It may lack what *another* client was told a moment ago: [`Client::query_latest`] does not.
    ///
    /// # Errors
    /// When no such answer came before the deadline.
    pub async fn query(&self, question: impl Into<Vec<u8>>) -> Result<Answered, ClientError> {
        let (via, question) = (self.session(), question.into());
        self.ask(|answer| Command::Query { via, question, min_sequence: None, answer }).await
    }

    /// The same with a demand of its own how new the answer must be.
    ///
    /// # Errors
    /// When no such answer came before the deadline.
    pub async fn query_at(
        &self,
        question: impl Into<Vec<u8>>,
        min_sequence: Sequence,
    ) -> Result<Answered, ClientError> {
        let (via, question, min_sequence) = (self.session(), question.into(), Some(min_sequence));
        self.ask(|answer| Command::Query { via, question, min_sequence, answer }).await
    }

    /// The same with an answer that shows all that anybody was told before this call: the read is
    /// linearizable. It takes one more round trip and a quorum within reach, but no block.
    ///
    /// While fewer than a quorum run a version that knows it, the question is ordered, which takes
    /// an identity.
    ///
    /// # Errors
    /// When no such answer came before the deadline.
    pub async fn query_latest(&self, question: impl Into<Vec<u8>>) -> Result<Answered, ClientError> {
        let (via, question) = (self.session(), question.into());
        self.ask(|answer| Command::QueryLatest { via, question, answer }).await
    }

    /// [`Client::query`] for an answer that is not handed on: it is as new, and checked against as
    /// many replicas' signatures, but each of these covers all answers to questions that left
    /// together. With many under way that takes a fraction of the work. [`Answered::proof`] is
    /// empty.
    ///
    /// # Errors
    /// When no such answer came before the deadline.
    pub async fn read(&self, question: impl Into<Vec<u8>>) -> Result<Answered, ClientError> {
        let (via, question) = (self.session(), question.into());
        self.ask(|answer| Command::Read { via, question, is_latest: false, answer }).await
    }

    /// [`Client::query_latest`] for an answer that is not handed on. See [`Client::read`].
    ///
    /// # Errors
    /// When no such answer came before the deadline.
    pub async fn read_latest(&self, question: impl Into<Vec<u8>>) -> Result<Answered, ClientError> {
        let (via, question) = (self.session(), question.into());
        self.ask(|answer| Command::Read { via, question, is_latest: true, answer }).await
    }

    /// What one replica says of itself now, already checked to have its signature and this
    /// challenge. It can be handed on, and tells how old an answer is.
    ///
    /// # Errors
    /// When that replica does not answer, or with no such statement, as older versions do.
    pub async fn statement(
        &self,
        replica: ReplicaId,
        challenge: Challenge,
    ) -> Result<SignedStatement, ClientError> {
        let what = challenge.report_name();
        let json =
            self.report(replica, |answer| Command::Inspect { replica, what: what.to_vec(), answer }).await?;
        let keyring = Keyring::new(self.committee().committee.clone());
        let is_its_own = |signed: &SignedStatement| {
            let statement = signed.verify_with(&keyring, &Verifier::default());
            statement.is_ok_and(|statement| (statement.replica, statement.challenge) == (replica, challenge))
        };
        SignedStatement::from_json(&json).ok().filter(is_its_own).ok_or_else(|| ClientError::Refused {
            replica,
            reason: "it signs no statement of itself; if it runs an older version, upgrade it".into(),
        })
    }
}
