//! Query responses that a third party can verify.

use crate::query_version::encode_query;
use crate::state_machine::StateMachine;
use crate::typed_client::error::CallError;
use crate::typed_client::results::decode_response;
use outvote_client::{Client, ClientError, SignedResponse};
use outvote_types::{Committee, PublicKey, Sequence};

/// A query's response with the signatures of enough replicas to include an honest one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProvenResponse<R> {
    /// The state machine's response.
    pub response: R,
    /// The response reflects the state after this block or a later one.
    pub sequence: Sequence,
    /// The proof, which [`SignedResponse::to_json`] turns into text that you can hand on.
    pub proof: SignedResponse,
}

impl<R> ProvenResponse<R> {
    /// Verifies offline that `proof` is the committee's response to `query`, and decodes it. Call
    /// it as `ProvenResponse::verify::<Shop>(&committee, &query, proof)`.
    ///
    /// A proof stays valid forever, so check `sequence` if the response must be recent.
    ///
    /// # Errors
    /// Fails if the proof is invalid, belongs to another query, or proves a rejection.
    pub fn verify<M: StateMachine<Response = R>>(
        committee: &Committee,
        query: &M::Query,
        proof: SignedResponse,
    ) -> Result<Self, CallError<M>> {
        Self::verify_bytes(committee, &encode_query::<M>(query).map_err(CallError::Encode)?, proof)
    }

    /// Like [`verify`](Self::verify), for the response that `caller` got from an application that
    /// [identifies its callers](StateMachine::IDENTIFIES_CALLERS).
    ///
    /// # Errors
    /// Fails like `verify`, and also if the response was for another caller.
    pub fn verify_as<M: StateMachine<Response = R>>(
        committee: &Committee,
        caller: PublicKey,
        query: &M::Query,
        proof: SignedResponse,
    ) -> Result<Self, CallError<M>> {
        let query = Client::caller_query(caller, encode_query::<M>(query).map_err(CallError::Encode)?);
        Self::verify_bytes(committee, &query.ok_or(ClientError::QuestionTooLong)?, proof)
    }

    fn verify_bytes<M: StateMachine<Response = R>>(
        committee: &Committee,
        query: &[u8],
        proof: SignedResponse,
    ) -> Result<Self, CallError<M>> {
        let answered = proof.verify(committee, query).map_err(CallError::InvalidProof)?;
        Ok(Self { response: decode_response(&answered.answer)?, sequence: answered.sequence, proof })
    }
}
