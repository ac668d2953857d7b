//! Transferable proofs of query responses and status statements, which anyone who knows the
//! committee can verify. `docs/reference/answers.md` specifies both formats byte by byte.

use crate::output::QueryResponse;
use crate::receipt::{Hex, HexBytes};
use outvote_crypto::{Keyring, Verifier, Verify, check_committee, check_outcome};
use outvote_types::{
    Answer, Committee, Digest, ReplicaId, ResponseStatement, Sequence, Signature, Signed, StatusStatement,
    decode, encode,
};
use serde::{Deserialize, Serialize};

/// The format name and version, which is the first field of every signed response.
pub const ANSWER_FORMAT: &str = "outvote-answer/1";

/// A query response with the signatures of `f + 1` replicas, which can be verified offline (R7).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignedResponse {
    /// The format version, which must be [`ANSWER_FORMAT`].
    pub format: String,
    /// The SHA-256 digest of the query. The query itself is omitted because it may contain a
    /// secret.
    pub question: Hex<32>,
    /// The canonical encoding of the [`Answer`].
    pub answer: HexBytes,
    /// Signatures from distinct members, in ascending order of replica ID.
    pub signatures: Vec<AnswerSignature>,
}

/// One replica's signature on a query response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnswerSignature {
    /// The signer's replica ID.
    pub replica: u16,
    /// The last block that the signer had executed when it responded.
    pub sequence: u64,
    /// The signature on the replica's [`ResponseStatement`].
    pub signature: Hex<64>,
}

/// A replica's signed report of its own state (R9).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignedStatement {
    /// The canonical encoding of the [`StatusStatement`].
    pub body: HexBytes,
    /// The signature of the replica that the body names.
    pub signature: Hex<64>,
}

/// The reason why a signed response or status statement is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SignedResponseError {
    /// The text is not JSON, has the wrong fields, or contains a non-canonical encoding.
    #[error("this is not a valid signed response or status statement: {0}")]
    Malformed(String),
    /// The response has an unsupported format version.
    #[error(
        "the response has format {0:?}, but this program only reads {ANSWER_FORMAT:?}. Use a newer \
         version"
    )]
    OtherFormat(String),
    /// The committee given for verification is invalid.
    #[error("the committee is invalid: {0}")]
    Committee(String),
    /// The response is for a different query.
    #[error(
        "this is the response to a different query. Verify it with exactly the bytes of the original \
         query"
    )]
    OtherQuestion,
    /// The signatures are invalid, out of order, or wrong in number.
    #[error(
        "the response is not proven: this requires valid signatures from exactly {needed} of this \
         committee's replicas, in ascending order"
    )]
    NotSigned {
        /// The number of signatures required.
        needed: usize,
    },
}

impl QueryResponse {
    /// Returns the response as a proof that third parties can verify. Returns `None` for a batched
    /// read.
    #[must_use]
    pub fn signed(&self) -> Option<SignedResponse> {
        let mut signatures: Vec<AnswerSignature> = self.proof.iter().map(AnswerSignature::from).collect();
        signatures.sort_by_key(|signature| signature.replica);
        Some(SignedResponse {
            format: ANSWER_FORMAT.into(),
            question: Hex(self.proof.first()?.body.question.0),
            answer: HexBytes(encode(&self.answer)),
            signatures,
        })
    }
}

impl From<&Signed<ResponseStatement>> for AnswerSignature {
    fn from(Signed { body, signature }: &Signed<ResponseStatement>) -> Self {
        Self { replica: body.replica.0, sequence: body.sequence.0, signature: Hex(signature.0) }
    }
}

impl SignedResponse {
    /// Serialises the response as one line of JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Parses a signed response from JSON without verifying it.
    ///
    /// # Errors
    /// Fails if `text` is not a signed response.
    pub fn from_json(text: &str) -> Result<Self, SignedResponseError> {
        serde_json::from_str(text).map_err(malformed)
    }

    /// Verifies offline, against the committee's keys, that this is a response to `query`.
    ///
    /// A signed response stays valid forever, so it may be outdated. Compare the returned
    /// `sequence` with what you know about the cluster's progress.
    ///
    /// # Errors
    /// Returns the first check that fails.
    pub fn verify(&self, committee: &Committee, query: &[u8]) -> Result<QueryResponse, SignedResponseError> {
        if self.format != ANSWER_FORMAT {
            return Err(SignedResponseError::OtherFormat(self.format.chars().take(64).collect()));
        }
        let keyring = keyring_of(committee)?;
        let query = Digest::of(query);
        if self.question.0 != query.0 {
            return Err(SignedResponseError::OtherQuestion);
        }
        let answer: Answer = decode(&self.answer.0).map_err(malformed)?;
        let needed = keyring.quorum().weak();
        let is_ascending = self.signatures.is_sorted_by(|a, b| a.replica < b.replica);
        if self.signatures.len() != needed || !is_ascending {
            return Err(SignedResponseError::NotSigned { needed });
        }
        let digest = answer.digest();
        let verifier = Verifier::default();
        let outcome_of = |signed: &AnswerSignature| {
            let sequence = Sequence(signed.sequence);
            let replica = ReplicaId(signed.replica);
            let body = ResponseStatement { question: query, sequence, answer: digest, replica };
            Signed { body, signature: Signature(signed.signature.0) }
        };
        let proof: Vec<Signed<ResponseStatement>> = self.signatures.iter().map(outcome_of).collect();
        if !proof.iter().all(|outcome| check_outcome(&verifier, &keyring, outcome)) {
            return Err(SignedResponseError::NotSigned { needed });
        }
        // R7: report the lowest sequence number, because the only honest signer may be the one that
        // is furthest behind.
        let sequence = proof.iter().map(|outcome| outcome.body.sequence).min().unwrap_or_default();
        Ok(QueryResponse { answer, sequence, proof })
    }
}

impl From<&Signed<StatusStatement>> for SignedStatement {
    fn from(Signed { body, signature }: &Signed<StatusStatement>) -> Self {
        Self { body: HexBytes(encode(body)), signature: Hex(signature.0) }
    }
}

impl SignedStatement {
    /// Serialises the statement as one line of JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Parses a signed statement from JSON without verifying it.
    ///
    /// # Errors
    /// Fails if `text` is not a signed statement.
    pub fn from_json(text: &str) -> Result<Self, SignedResponseError> {
        serde_json::from_str(text).map_err(malformed)
    }

    /// Verifies that the member named in the statement signed it, and returns the statement. Its
    /// contents are only that one replica's claim.
    ///
    /// # Errors
    /// Returns the first check that fails.
    pub fn verify(&self, committee: &Committee) -> Result<StatusStatement, SignedResponseError> {
        self.verify_with(&keyring_of(committee)?, &Verifier::default())
    }

    /// Like `verify`, but with an already validated committee and a custom signature verifier.
    ///
    /// # Errors
    /// Returns the first check that fails.
    pub fn verify_with<V: Verify + ?Sized>(
        &self,
        keyring: &Keyring,
        verifier: &V,
    ) -> Result<StatusStatement, SignedResponseError> {
        let body: StatusStatement = decode(&self.body.0).map_err(malformed)?;
        let signed = Signed { body, signature: Signature(self.signature.0) };
        let holds = keyring.check_signed(&signed).is_some_and(|check| verifier.verify_one(&check));
        if holds { Ok(signed.body) } else { Err(SignedResponseError::NotSigned { needed: 1 }) }
    }
}

fn keyring_of(committee: &Committee) -> Result<Keyring, SignedResponseError> {
    check_committee(committee).map_err(|error| SignedResponseError::Committee(error.to_string()))?;
    Ok(Keyring::new(committee.clone()))
}

fn malformed(error: impl ToString) -> SignedResponseError {
    SignedResponseError::Malformed(error.to_string())
}
